// Some controllers record the resourceVersion of one object in another, as in an annotation that
// says which version was copied. The number differs between two runs of a test, so it is
// compared by what it refers to, such as "the current version of Secret default/db". This file
// finds that target.
import { randomInt } from 'node:crypto';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ObjectRecord } from '../../live/recorder.ts';
import { isMetadataPath, isOwnLabel, isStatusPath, type FieldPath } from '../model/field-path.ts';
import type { VersionTarget } from '../model/snapshot.ts';
import { changedPaths, flatten } from './flatten.ts';
import { secretTextsOf } from './secret-data.ts';

/**
 * The cluster of each run starts at its own revision with seven digits. A resourceVersion is then
 * not mistaken for a port or a size, and a value that is derived from one does not agree between
 * runs by chance.
 */
export const randomInitialRevision = (): number => randomInt(1_000_000, 9_000_000);

/** Matches a number of exactly seven digits. */
export const versionPattern = /(?<!\d)\d{7}(?!\d)/g;

/**
 * Returns the target of each resourceVersion that occurs in `objects`. The targets are looked up in
 * `records`, which has the recorded writes of each object in the cluster.
 */
export function findRecordedVersions(
  objects: readonly KubeObject[],
  records: readonly ObjectRecord[],
): Map<string, VersionTarget> {
  const texts = objects.flatMap((object) => [stringifyJson(object), ...secretTextsOf(object)]);
  const mentionedVersions = new Set(texts.join(' ').match(versionPattern));
  const targets = new Map<string, VersionTarget>();
  for (const { uid, writes, latest, isGone } of records) {
    for (const version of [...writes.map(({ object }) => object), latest]) {
      const { resourceVersion } = version.metadata;
      if (!mentionedVersions.has(resourceVersion)) continue;
      targets.set(resourceVersion, { uid, isCurrent: !isGone && hasSameContent(version, latest) });
    }
  }
  return targets;
}

/**
 * An object's content is its labels and everything outside `metadata` and `status`. A controller
 * need not record a new version when only the status, a finalizer or an annotation has changed.
 */
const isContent = (path: FieldPath): boolean =>
  isOwnLabel(path) || (!isMetadataPath(path) && !isStatusPath(path));

const hasSameContent = (a: KubeObject, b: KubeObject): boolean =>
  a.metadata.resourceVersion === b.metadata.resourceVersion ||
  !changedPaths(flatten([a]), flatten([b])).some(isContent);
