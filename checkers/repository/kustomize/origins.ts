// Renders a kustomization, and finds the file of each object. Kustomize gives that in an annotation:
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/buildmetadata/
import { realpathSync } from 'node:fs';
import { mkdtemp, realpath, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { contentLineOf } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  readDocuments,
  type FilePosition,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { selectFields, SourceFiles, type SourceField } from '../source-files.js';
import { findKustomization, findKustomizationFile, renderKustomization } from './program.js';
import { portablePath } from '../root.js';
import type { Tree } from './tree.js';

export const originAnnotation = 'config.kubernetes.io/origin';

const resourceIdOf = ({ apiVersion, kind, metadata }: KubeObject): string =>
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
  return manifests.map((it) => ({
    ...it,
    position: positions?.get(resourceIdOf(it.object)) ?? fallback,
  }));
}

async function findPositions(
  path: string,
  temporaryDirectory: string,
  signal: AbortSignal | undefined,
): Promise<Map<string, FilePosition>> {
  const wrapper = await writeWrapper(findKustomization(path) ?? path, temporaryDirectory);
  const positions = new Map<string, FilePosition>();
  const sources = new SourceFiles();
  for (const { object } of await renderKustomization(wrapper, signal)) {
    const file = readOriginFile(object, wrapper);
    if (file === undefined) continue;
    const origin = findOrigin(object, [file], sources);
    positions.set(
      resourceIdOf(object),
      origin === undefined ? { file } : positionOf(object, origin, sources),
    );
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

/** An annotation can be overwritten, so its file is used only if the tree has it. */
export function findFileInTree(named: string | undefined, { roles }: Tree): string | undefined {
  if (named === undefined || roles.has(named)) return named;
  const file = fallBackOnError('', () => realpathSync.native(named));
  return roles.has(file) ? file : undefined;
}

/** The name of a written object, or of a generator's entry. */
export const writtenNameOf = ({ value }: Pick<SourceField, 'value'>): string =>
  getString(value, 'metadata', 'name') || getString(value, 'name');

/** Returns the object in one of the files, or the generator's entry, that a built object comes from. */
export function findOrigin(
  object: JsonObject,
  files: readonly string[],
  sources: SourceFiles,
): SourceField | undefined {
  const kind = getString(object, 'kind');
  const generator = `${kind}Generator`;
  const all = files.flatMap((file) => sources.objectsOf(file));
  const sameKind = all.flatMap((it) =>
    [kind, generator].includes(getString(it.value, 'kind')) ? it : selectFields(it, generator),
  );
  // A patch may have changed the kind.
  return findClosestName(object, sameKind.length === 0 && files.length === 1 ? all : sameKind);
}

/** Overlays add prefixes and suffixes, so the longest name within the object's own is the best. */
function findClosestName(
  object: JsonObject,
  candidates: readonly SourceField[],
): SourceField | undefined {
  const name = getString(object, 'metadata', 'name');
  const namespace = getString(object, 'metadata', 'namespace');
  const scoreOf = (candidate: SourceField): number => {
    const written = writtenNameOf(candidate);
    const isInNamespace = getString(candidate.value, 'metadata', 'namespace') === namespace;
    return (name.includes(written) ? written.length : 0) + (isInNamespace ? 0.5 : 0);
  };
  return candidates.reduce<SourceField | undefined>(
    (best, next) => (best === undefined || scoreOf(next) > scoreOf(best) ? next : best),
    undefined,
  );
}

/** The line is given only if no other document of the file could be the object's own. */
export function positionOf(
  object: JsonObject,
  origin: SourceField,
  sources: SourceFiles,
): FilePosition {
  const { file, document } = origin;
  const name = getString(object, 'metadata', 'name');
  const fitting = sources
    .documentsOf(file)
    .filter(
      (it) => getString(it.value, 'kind') === object['kind'] && name.includes(writtenNameOf(it)),
    );
  return { file, line: fitting.length === 1 ? contentLineOf(document) : undefined };
}
