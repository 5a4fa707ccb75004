// Helpers for ownerReferences and the garbage collector's finalizers.
import type { KubeObject, ObjectMeta } from '../../apiserver/apimachinery/kube-object.js';
import { policyFinalizers } from '../../apiserver/apimachinery/policy-finalizers.js';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.js';
import type { DeleteOptions } from '../../apiserver/apimachinery/local-client-types.js';
import { UnreadableValue } from '../../apiserver/storage/decryption-state.js';
import { deletionMarker } from '../framework/bulk-delete.js';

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

export const isInForegroundDeletion = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (metadata.finalizers ?? []).includes(policyFinalizers.Foreground);

export function propagationPolicyOf({
  finalizers = [],
}: ObjectMeta): NonNullable<DeleteOptions['propagationPolicy']> {
  if (finalizers.includes(policyFinalizers.Orphan)) return 'Orphan';
  return finalizers.includes(policyFinalizers.Foreground) ? 'Foreground' : 'Background';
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

export function unblockOwners({ metadata }: KubeObject): boolean {
  const { ownerReferences = [] } = metadata;
  if (!ownerReferences.some(({ blockOwnerDeletion }) => blockOwnerDeletion === true)) return false;
  metadata.ownerReferences = ownerReferences.map((reference) =>
    reference.blockOwnerDeletion === true ? { ...reference, blockOwnerDeletion: false } : reference,
  );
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
