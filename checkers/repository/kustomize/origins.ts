// Finds where each object of a build is written. Kustomize gives that in an annotation:
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/buildmetadata/
import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { contentLineOf } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  readDocuments,
  type FilePosition,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { selectFields, type SourceFiles, type SourceField } from '../files/source-files.ts';
import type { Tree } from './tree.ts';

export const originAnnotation = 'config.kubernetes.io/origin';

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
