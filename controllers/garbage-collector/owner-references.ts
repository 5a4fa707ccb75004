// Helpers for ownerReferences and the garbage collector's finalizers.
import type { KubeObject, ObjectMeta } from '../../apiserver/apimachinery/kube-object.js';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.js';
import type { DeleteOptions } from '../../apiserver/apimachinery/local-client-types.js';
import { UnreadableValue } from '../../apiserver/storage/decryption-state.js';
import { deletionMarker } from '../framework/bulk-delete.js';

/** The finalizers for the Orphan and Foreground propagation policies. */
export const orphanFinalizer = 'orphan';
export const foregroundFinalizer = 'foregroundDeletion';

const ownersMarker = Buffer.from('"ownerReferences"');

/**
 * Returns true if the object may have ownerReferences or is being deleted, without parsing
 * it. Unless the object is large, the bytes stay cached for later list requests.
 */
export function mayHaveGcMetadata({ text: bytes, decoded }: StoredEntry): boolean {
  if (decoded !== undefined) {
    const { ownerReferences, deletionTimestamp } = decoded.metadata;
    return ownerReferences !== undefined || deletionTimestamp !== undefined;
  }
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return text.includes(ownersMarker) || text.includes(deletionMarker);
}

export const isInForegroundDeletion = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (metadata.finalizers ?? []).includes(foregroundFinalizer);

export function propagationPolicyOf({
  finalizers = [],
}: ObjectMeta): NonNullable<DeleteOptions['propagationPolicy']> {
  if (finalizers.includes(orphanFinalizer)) return 'Orphan';
  return finalizers.includes(foregroundFinalizer) ? 'Foreground' : 'Background';
}

export function removeOwnerReferences({ metadata }: KubeObject, uids: readonly string[]): boolean {
  const { ownerReferences = [] } = metadata;
  const removed = new Set(uids);
  const remaining = ownerReferences.filter(({ uid }) => !removed.has(uid));
  if (remaining.length === ownerReferences.length) return false;
  if (remaining.length === 0) delete metadata.ownerReferences;
  else metadata.ownerReferences = remaining;
  return true;
}

export function tryReadMetadata(entry: StoredEntry): ObjectMeta | undefined {
  try {
    return entry.metadata;
  } catch (error) {
    if (error instanceof UnreadableValue) return undefined;
    throw error;
  }
}
