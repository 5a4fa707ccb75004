// Helpers for ownerReferences and the garbage collector's finalizers.
import { isSet } from '../../apiserver/apimachinery/field-accessors.ts';
import { createMemberReader } from '../../apiserver/apimachinery/json/member-reader.ts';
import type { KubeObject, ObjectMeta } from '../../apiserver/apimachinery/kube-object.ts';
import { policyFinalizers } from '../../apiserver/apimachinery/policy-finalizers.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { DeleteOptions } from '../../apiserver/apimachinery/local-client-types.ts';
import { UnreadableValue } from '../../apiserver/storage/decryption-state.ts';

const readGcMembers = createMemberReader({
  metadata: { ownerReferences: {}, deletionTimestamp: 'value' },
});

/**
 * Returns true if the object may have ownerReferences or is being deleted, without parsing
 * it. Unless the object is large, the bytes stay cached for later list requests.
 */
export function mayHaveGcMetadata({ text, decoded }: StoredEntry): boolean {
  try {
    const object = decoded ?? readGcMembers(text);
    return (
      isSet(object, 'metadata', 'ownerReferences') || isSet(object, 'metadata', 'deletionTimestamp')
    );
  } catch {
    // The caller reads the metadata, which reports the invalid JSON with its key.
    return true;
  }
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
