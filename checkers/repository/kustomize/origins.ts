// Renders a kustomization, and finds the file of each object. Kustomize gives that in an annotation:
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/buildmetadata/
import { readFileSync } from 'node:fs';
import { mkdtemp, realpath, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  readDocuments,
  type FilePosition,
  type SourceDocument,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { findKustomization, findKustomizationFile, renderKustomization } from './program.js';
import { portablePath } from '../root.js';

export const originAnnotation = 'config.kubernetes.io/origin';

const keyOf = ({ apiVersion, kind, metadata }: KubeObject): string =>
  JSON.stringify([apiVersion, kind, metadata.namespace, metadata.name]);

/**
 * Renders the kustomization twice: as it is, for the objects, and through a wrapper kustomization
 * that turns on the origin annotation, for their files. That way the cluster never sees the
 * annotation, and fields that apply only in a top-level kustomization keep their effect.
 */
export async function renderWithPositions(
  path: string,
  temporaryDirectory: string,
  signal: AbortSignal | undefined,
): Promise<SourceManifest[]> {
  // An error is ignored here, because the plain rendering reports what is wrong with a kustomization.
  const pendingPositions = findPositions(path, temporaryDirectory, signal).catch(() => undefined);
  // The two run in parallel. `finally` waits for the other process even if this rendering fails.
  const manifests = await renderKustomization(path, signal).finally(() => pendingPositions);
  const positions = await pendingPositions;
  const fallback = { file: findKustomizationFile(path) ?? path };
  return manifests.map((it) => ({ ...it, position: positions?.get(keyOf(it.object)) ?? fallback }));
}

async function findPositions(
  path: string,
  temporaryDirectory: string,
  signal: AbortSignal | undefined,
): Promise<Map<string, FilePosition>> {
  const wrapper = await writeWrapper(findKustomization(path) ?? path, temporaryDirectory);
  const positions = new Map<string, FilePosition>();
  const positionOf = createOriginReader(wrapper);
  for (const { object } of await renderKustomization(wrapper, signal)) {
    const position = positionOf(object);
    if (position !== undefined) positions.set(keyOf(object), position);
  }
  return positions;
}

/** Writes a kustomization around `directory` that turns on the annotation. Returns its directory. */
export async function writeWrapper(
  directory: string,
  temporaryDirectory: string,
  field: 'resources' | 'components' = 'resources',
): Promise<string> {
  // Kustomize resolves symbolic links, and takes only a relative path as a base.
  const wrapper = await realpath(await mkdtemp(join(temporaryDirectory, 'origins-')));
  const base = portablePath(wrapper, await realpath(directory));
  const kustomization = { [field]: [base], buildMetadata: ['originAnnotations'] };
  await writeFile(join(wrapper, 'kustomization.yaml'), JSON.stringify(kustomization));
  return wrapper;
}

/** Returns the absolute path of an object's file, from a build of `directory`. */
export function readOriginFile(object: JsonObject, directory: string): string | undefined {
  const text = getString(object, 'metadata', 'annotations', originAnnotation);
  const origin = fallBackOnError([], () => readDocuments(Buffer.from(text)))[0]?.value;
  // An origin with `repo` is in a remote base, so there is no local file to name.
  if (!isJsonObject(origin) || 'repo' in origin) return undefined;
  // A generated object has no `path`. `configuredIn` names the file that declares its generator.
  return resolve(directory, getString(origin, 'path') || getString(origin, 'configuredIn'));
}

/** Returns a function that reads the origin annotations of a build of `directory`. */
export function createOriginReader(
  directory: string,
): (object: KubeObject) => FilePosition | undefined {
  const documentsByFile = new Map<string, SourceDocument[]>();
  return (object) => {
    const file = readOriginFile(object, directory);
    if (file === undefined) return undefined;
    const documents =
      documentsByFile.get(file) ?? fallBackOnError([], () => readDocuments(readFileSync(file)));
    documentsByFile.set(file, documents);
    return { file, line: findLine(object, documents) };
  };
}

/**
 * Returns the line of the object's document, if exactly one matches. Names are matched as
 * substrings, because overlays add prefixes and suffixes.
 */
function findLine(object: KubeObject, documents: readonly SourceDocument[]): number | undefined {
  const [only, ...others] = documents.filter(
    ({ value }) =>
      isJsonObject(value) &&
      value['kind'] === object.kind &&
      getString(object, 'metadata', 'name').includes(getString(value, 'metadata', 'name')),
  );
  return others.length === 0 ? only?.line : undefined;
}
