// Loads the `crds` and `objects` options of startCluster: files, directories, globs and objects.
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ObjectLike } from '../../../apiserver/apimachinery/local-client-types.ts';
import { ManifestBudget } from '../../../apiserver/apimachinery/manifest-budget.ts';
import {
  describeSource,
  readDocuments,
  toManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { formatOptionValue } from '../../../runtime/options/option-validation.ts';
import { expandGlob, findManifestFiles } from '../../../runtime/files/glob.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';

/** A path, a glob (`test/**\/*.yaml`), the URL of a file or directory, or an object. */
export type ManifestSource =
  | string
  | URL
  | ObjectLike
  | (ObjectLike & { readonly [field: string]: unknown });

export async function loadSources(sources: readonly ManifestSource[]): Promise<SourceManifest[]> {
  const budget = new ManifestBudget();
  const loaded = sources.map(async (source, index) => {
    const path = pathOf(source);
    return path === undefined
      ? manifestsIn(toJson(source), nameOf(source, index))
      : loadPath(path, budget);
  });
  return (await Promise.all(loaded)).flat();
}

/** Returns undefined for an object. Throws if the value is not a ManifestSource. */
function pathOf(source: ManifestSource): string | undefined {
  if (typeof source === 'string') return source;
  const value: unknown = source;
  if (typeof value !== 'object' || value === null)
    throw new Error(
      `expected a path, the URL of a file, or an object, not ${formatOptionValue(value)}`,
    );
  if (!isUrl(source)) return undefined;
  if (source.protocol === 'file:') return fileURLToPath(source);
  throw new Error(`expected the URL of a file, not ${source.href}`);
}

/** Avoids `instanceof`, because test frameworks have their own URL class. */
const isUrl = (source: object): source is URL => 'href' in source && 'protocol' in source;

/** Names a source in error messages. */
export const nameOf = (source: ManifestSource, index: number): string =>
  pathOf(source) ?? `object ${index + 1}`;

async function loadPath(pattern: string, budget: ManifestBudget): Promise<SourceManifest[]> {
  // An empty string, such as an unset variable's, would load the whole working directory.
  if (pattern === '') throw new Error('a path may not be empty');
  const paths = await expandGlob(pattern);
  if (paths.length === 0)
    throw new Error(`no file or directory matches ${pattern} (${resolve(pattern)})`);
  const files = await findManifestFiles(paths, { recursive: true });
  if (files.length === 0) throw new Error(`no .yaml, .yml or .json file in ${pattern}`);
  // All files are measured before the first is parsed, so that too many are refused at once.
  const contents = files.map((path) => {
    const bytes = readInputFile(path);
    budget.addFile(path, bytes);
    return { path, bytes };
  });
  return contents.flatMap(({ path, bytes }) => parseFile(path, bytes, budget));
}

function warn(message: string): void {
  process.emitWarning(message, { type: 'FrontdeskWarning', code: 'FRONTDESK_INVALID_ENCODING' });
}

const parseFile = (path: string, bytes: Uint8Array, budget: ManifestBudget): SourceManifest[] =>
  readDocuments(bytes, path, warn, budget).flatMap((document) =>
    manifestsIn(document.value, describeSource(path, document)),
  );

/** Skips kustomize's own files, which kubebuilder projects keep next to their manifests. */
const manifestsIn = (value: Json, source: string): SourceManifest[] =>
  isJsonPatch(value) || isKustomization(value) ? [] : toManifests(value, source, isListKind);

/** Unlike kubectl, the library accepts a custom resource that has a field named `items`. */
const isListKind = (kind: string): boolean => kind.endsWith('List');

const isJsonPatch = (value: Json): boolean =>
  Array.isArray(value) &&
  value.length > 0 &&
  value.every((step) => isJsonObject(step) && 'op' in step && 'path' in step);

function isKustomization(value: Json): boolean {
  if (!isJsonObject(value)) return false;
  const { kind, apiVersion, nameReference, resources } = value;
  if (kind === undefined) return nameReference !== undefined || resources !== undefined;
  return typeof apiVersion === 'string' && apiVersion.startsWith('kustomize.config.k8s.io/');
}
