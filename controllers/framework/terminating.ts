// Recognizes terminating objects in the watch cache.
import type { ObjectMeta } from '../../apiserver/apimachinery/kube-object.js';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.js';

/** Most objects are not terminating, and a search of their bytes saves parsing them. */
export const deletionMarker = Buffer.from('"deletionTimestamp"');

/** Returns the metadata of an object that has a deletionTimestamp. */
export function terminatingMetadata(entry: StoredEntry): ObjectMeta | undefined {
  if (entry.decoded === undefined) {
    const { buffer, byteOffset, length } = entry.text;
    if (!Buffer.from(buffer, byteOffset, length).includes(deletionMarker)) return undefined;
  }
  const { metadata } = entry;
  return metadata.deletionTimestamp === undefined ? undefined : metadata;
}

/** Returns true if neither a finalizer nor a grace period holds a terminating object. */
export const awaitsRemoval = ({
  deletionGracePeriodSeconds,
  finalizers = [],
}: ObjectMeta): boolean => deletionGracePeriodSeconds === 0 && finalizers.length === 0;
