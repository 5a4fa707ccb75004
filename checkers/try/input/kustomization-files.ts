// Reads a kustomization and its local bases and components.
import { resolve } from 'node:path';
import { getStrings } from '../../../apiserver/apimachinery/field-accessors.js';
import { readObjects } from '../../repository/kustomize/named-files.js';
import { findKustomization, findKustomizationFile } from '../../repository/kustomize/program.js';
import { portablePath } from '../../repository/root.js';
import type { KustomizationFile } from '../rules/moments.js';
import { readYamlOrEmpty } from '../../repository/helm/chart-dependencies.js';

/** The rules compare these files with what was rendered. An invalid one counts as empty. */
export function readKustomizationFiles(path: string): KustomizationFile[] {
  const files: KustomizationFile[] = [];
  // The loop also visits the directories that it adds.
  const directories = new Set([resolve(findKustomization(path) ?? path)]);
  for (const directory of directories) {
    const file = findKustomizationFile(directory);
    if (file === undefined) continue;
    const content = readYamlOrEmpty(file);
    const paths = ['resources', 'bases', 'components']
      .flatMap((field) => getStrings(content, field))
      .map((it) => resolve(directory, it));
    for (const base of paths.filter((it) => findKustomization(it) === it)) directories.add(base);
    files.push({
      source: { file: portablePath('.', file) },
      content,
      resources: paths.flatMap(readObjects),
    });
  }
  return files;
}
