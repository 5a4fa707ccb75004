// What an object says of its owners, and of how its dependents go when it does: the garbage collector's vocabulary.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { Propagation } from '../../rest/delete-options.js';
import type { StoredEntry } from '../../storage/cache/entry.js';

/** Finalizers: dependents are let go first; blocking dependents go first. */
export const orphan = 'orphan';
export const foreground = 'foregroundDeletion';

const marks = ['"ownerReferences"', `"${orphan}"`, `"${foreground}"`].map((text) =>
  Buffer.from(text),
);

/** Looks at the finished bytes, unless they are many: made here, once, they are ready when somebody lists. */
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
