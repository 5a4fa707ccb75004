// Reads a kustomization and its local bases and components, for the rules that compare what it asks
// for with what it has rendered. A file that cannot be read counts as empty, because kustomize
// reports it.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { getStrings } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../command.js';
import { findKustomization, findKustomizationFile } from '../../kustomize.js';
import type { KustomizationFile } from '../rules/moments.js';
import { readYamlOrEmpty } from './chart-dependencies.js';
import { portablePath } from './repository-root.js';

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

/** A directory or a URL has no objects. */
const readObjects = (file: string): JsonObject[] =>
  fallBackOnError([], () => readDocuments(readFileSync(file)))
    .map(({ value }) => value)
    .filter(isJsonObject);
