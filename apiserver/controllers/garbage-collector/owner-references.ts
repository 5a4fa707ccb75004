// Helpers for ownerReferences and the garbage collector's finalizers.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { Propagation } from '../../rest/delete-options.js';
import type { StoredEntry } from '../../storage/cache/entry.js';

/** The finalizers for the Orphan and Foreground propagation policies. */
export const orphan = 'orphan';
export const foreground = 'foregroundDeletion';

const marks = ['"ownerReferences"', `"${orphan}"`, `"${foreground}"`].map((text) =>
  Buffer.from(text),
);

/**
 * Returns true if the object may have ownerReferences or a GC finalizer, by searching its
 * serialized JSON. Unless the object is large, the bytes stay cached for later list requests.
 */
export const isMarked = ({ text: bytes }: StoredEntry): boolean => {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return marks.some((mark) => text.includes(mark));
};

export const isWaiting = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(foreground);

export function policyOf({ metadata }: KubeObject): Propagation {
  const { finalizers = [] } = metadata;
  if (finalizers.includes(orphan)) return 'Orphan';
  return finalizers.includes(foreground) ? 'Foreground' : 'Background';
}

export function removeReferences({ metadata }: KubeObject, uids: readonly string[]): boolean {
  const { ownerReferences = [] } = metadata;
  const removed = new Set(uids);
  const kept = ownerReferences.filter(({ uid }) => !removed.has(uid));
  if (kept.length === ownerReferences.length) return false;
  if (kept.length === 0) delete metadata.ownerReferences;
  else metadata.ownerReferences = kept;
  return true;
}
