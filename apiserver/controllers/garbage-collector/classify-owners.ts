// Classifies an object's owner references. One live owner keeps the object; an owner in foreground
// deletion does not count as live.
import type { OwnerReference } from '../../apimachinery/kube-object.js';

/** The current state of an owner. */
export interface Owner {
  readonly uid: string | undefined;
  /** True if the owner is in foreground deletion. */
  readonly isGoing: boolean;
}

export interface Judgement {
  /** The references to owners that are absent or in foreground deletion. */
  readonly useless: readonly OwnerReference[];
  /** True if an owner in foreground deletion is waiting for the object. */
  readonly isAwaited: boolean;
}

/**
 * Classifies the references. `read` returns the object that a reference names, undefined if there
 * is none, or 'unknown' if that cannot be determined. An unknown owner counts as live.
 */
export async function judgeOwners(
  references: readonly OwnerReference[],
  read: (reference: OwnerReference) => Promise<Owner | 'unknown' | undefined>,
): Promise<Judgement> {
  /** Each owner is read once, however many references name it. */
  const owners = new Map<string, Owner | 'unknown' | undefined>();
  const useless: OwnerReference[] = [];
  const keeping = new Set<string>();
  let isAwaited = false;
  for (const reference of references) {
    const { apiVersion, kind, name, uid } = reference;
    const key = `${apiVersion}/${kind}/${name}`;
    if (!owners.has(key)) owners.set(key, await read(reference));
    const owner = owners.get(key);
    if (owner === 'unknown' || (owner?.uid === uid && !owner.isGoing)) keeping.add(uid);
    else {
      useless.push(reference);
      isAwaited ||= owner?.uid === uid;
    }
  }
  // References are removed by UID, so every reference with the UID of a live owner must stay.
  return { useless: useless.filter(({ uid }) => !keeping.has(uid)), isAwaited };
}
