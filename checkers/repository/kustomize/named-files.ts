// Lists every path that a kustomization may name. It errs towards too many, because the callers use
// the paths to confine a build and to notice a change.
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { ManifestError, readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { portableNameOf } from '../working-directory.js';
import {
  builtInPluginPaths,
  foldKey,
  kustomizationPaths,
  mayBeDirectory,
  type PathRole,
} from './fields.js';

/** Returns the last keys of the paths with such a role, as `path` for `patches.path`. */
const listKeys = (hasRole: (role: PathRole) => boolean): string[] =>
  Object.entries({ ...kustomizationPaths, ...builtInPluginPaths })
    .filter(([, role]) => hasRole(role))
    .map(([member]) => foldKey(member.replace(/.*\./, '')));

/**
 * The fields of a kustomization that can name another directory, such as `../../base`. Kustomize
 * requires every other path to be inside the kustomization's own directory.
 */
export const baseFields = listKeys(mayBeDirectory);
export const pluginFields = listKeys((role) => role === 'plugin');
/** The fields of a kustomization, at any depth, that name a file by its path or its URL. */
const fileFields = listKeys((role) => !mayBeDirectory(role));

/**
 * Collects the strings of the fields, whose case kustomize ignores. For `path`,
 * `{ patches: [{ path: 'a.yaml' }] }` gives `a.yaml`. `key` is the one under which `value` stands.
 */
export function listStrings(
  value: Json | undefined,
  fields: readonly string[],
  key = '',
): string[] {
  if (typeof value === 'string') return fields.includes(foldKey(key)) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listStrings(item, fields, key));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => listStrings(member, fields, name));
}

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
  const name = portableNameOf(file);
  const value = readDocuments(readFileSync(file), name)[0]?.value ?? {};
  if (!isJsonObject(value)) throw new ManifestError(`${name} is not a map`);
  return value;
}

/** A directory or a URL has no objects. */
export const readObjects = (file: string): JsonObject[] =>
  fallBackOnError([], () => (statSync(file).isFile() ? readDocuments(readFileSync(file)) : []))
    .map(({ value }) => value)
    .filter(isJsonObject);
