// Classifies an object's owner references. One live owner keeps the object; an owner in foreground
// deletion does not count as live.
import type { OwnerReference } from '../../apiserver/apimachinery/kube-object.js';

export interface Owner {
  readonly uid: string | undefined;
  /** True if the owner is in foreground deletion. */
  readonly isDeletingDependents: boolean;
}

export interface OwnerClassification {
  /** The references to owners that are absent or in foreground deletion. */
  readonly stale: readonly OwnerReference[];
  /** True if an owner in foreground deletion is waiting for the object. */
  readonly hasWaitingOwner: boolean;
}

/**
 * Classifies the references. `read` returns the object that a reference names, undefined if there
 * is none, or 'unknown' if that cannot be determined. An unknown owner counts as live.
 */
export async function classifyOwners(
  references: readonly OwnerReference[],
  read: (reference: OwnerReference) => Promise<Owner | 'unknown' | undefined>,
): Promise<OwnerClassification> {
  /** Each owner is read once, however many references name it. */
  const owners = new Map<string, Owner | 'unknown' | undefined>();
  const stale: OwnerReference[] = [];
  const liveUids = new Set<string>();
  let hasWaitingOwner = false;
  for (const reference of references) {
    const { apiVersion, kind, name, uid } = reference;
    const key = `${apiVersion}/${kind}/${name}`;
    if (!owners.has(key)) owners.set(key, await read(reference));
    const owner = owners.get(key);
    if (owner === 'unknown' || (owner?.uid === uid && !owner.isDeletingDependents))
      liveUids.add(uid);
    else {
      stale.push(reference);
      hasWaitingOwner ||= owner?.uid === uid;
    }
  }
  // References are removed by UID, so every reference with the UID of a live owner must stay.
  return { stale: stale.filter(({ uid }) => !liveUids.has(uid)), hasWaitingOwner };
}
