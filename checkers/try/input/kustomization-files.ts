// Reads a kustomization and its local bases and components.
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { getStrings } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { ManifestError, readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../command.js';
import { findKustomization, findKustomizationFile } from '../../kustomize.js';
import type { KustomizationFile } from '../rules/moments.js';
import { readYamlOrEmpty } from './chart-dependencies.js';
import { portablePath } from './repository-root.js';

/**
 * The fields of a kustomization that can name another directory, such as `../../base`. Kustomize
 * requires every other path to be inside the kustomization's own directory.
 */
export const baseFields = [
  'resources',
  'bases',
  'components',
  'generators',
  'transformers',
  'validators',
];

/**
 * Collects the strings of the fields, whose case kustomize ignores. For `path`,
 * `{ patches: [{ path: 'a.yaml' }] }` gives `a.yaml`. `key` is the one under which `value` stands.
 */
export function listStrings(
  value: Json | undefined,
  fields: readonly string[],
  key = '',
): string[] {
  if (typeof value === 'string')
    return fields.includes(key.normalize('NFKC').toLowerCase()) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listStrings(item, fields, key));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => listStrings(member, fields, name));
}

/** The fields of a kustomization, at any depth, that name a file by its path or its URL. */
const fileFields = [
  'path',
  'paths',
  'files',
  'envs',
  'env',
  'crds',
  'configurations',
  'patchesstrategicmerge',
];
export const pluginFields = ['generators', 'transformers', 'validators'];

export const listNames = (kustomization: JsonObject) => ({
  bases: listStrings(kustomization, baseFields),
  // A generator's file may be given as KEY=PATH.
  files: listStrings(kustomization, fileFields).flatMap((it) => [it, it.replace(/^[^=]+=/, '')]),
});

/** Returns the absolute paths that a kustomization names, itself or in the configuration of a plugin. */
export function listNamedFiles(directory: string, kustomization: JsonObject): string[] {
  // A plugin's entry is either a path or the configuration itself.
  const configurations = listStrings(kustomization, pluginFields).flatMap((entry) => [
    ...readObjects(resolve(directory, entry)),
    ...fallBackOnError([], () => readDocuments(Buffer.from(entry)))
      .map(({ value }) => value)
      .filter(isJsonObject),
  ]);
  return [kustomization, ...configurations]
    .map(listNames)
    .flatMap(({ bases, files }) => [...bases, ...files])
    .map((name) => resolve(directory, name));
}

/**
 * Kustomize accepts some files that are not valid YAML, such as one with a broken second document.
 * The paths in such a file cannot be checked, so it must not reach kustomize.
 * @throws ManifestError
 */
export function readKustomization(file: string): JsonObject {
  const name = portablePath('.', file);
  const value = readDocuments(readFileSync(file), name)[0]?.value ?? {};
  if (!isJsonObject(value)) throw new ManifestError(`${name} is not a map`);
  return value;
}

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

/** A directory or a URL has no objects. */
const readObjects = (file: string): JsonObject[] =>
  fallBackOnError([], () => (statSync(file).isFile() ? readDocuments(readFileSync(file)) : []))
    .map(({ value }) => value)
    .filter(isJsonObject);
