// Classifies an object's owner references. One live owner keeps the object. An unknown owner counts
// as live, and an owner in foreground deletion does not.
import type { KubeObject, OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import { present, type Lookup } from '../framework/lookup.ts';
import { isInForegroundDeletion } from './owner-references.ts';

export interface OwnerClassification {
  readonly hasLiveOwner: boolean;
  readonly absentUids: readonly string[];
  /** The owners in foreground deletion. */
  readonly waitingUids: readonly string[];
}

/**
 * @param lookUp finds the object that has a reference's name, whatever its UID is.
 * @param earlierAbsentUids are still absent if their lookup is now unknown.
 */
export async function classifyOwners(
  references: readonly OwnerReference[],
  lookUp: (reference: OwnerReference) => Promise<Lookup<KubeObject>>,
  earlierAbsentUids: readonly string[] = [],
): Promise<OwnerClassification> {
  /** Each owner is read once, however many references name it. */
  const owners = new Map<string, Lookup<Owner>>();
  const live = new Set<string>();
  const absent = new Set<string>();
  const waiting = new Set<string>();
  for (const reference of references) {
    const { apiVersion, kind, name, uid } = reference;
    const key = `${apiVersion}/${kind}/${name}`;
    const owner = owners.get(key) ?? summarize(await lookUp(reference));
    owners.set(key, owner);
    if (owner.state === 'unknown' && earlierAbsentUids.includes(uid)) absent.add(uid);
    else if (owner.state === 'unknown') live.add(uid);
    else if (owner.state === 'absent' || owner.value.uid !== uid) absent.add(uid);
    else if (owner.value.isDeletingDependents) waiting.add(uid);
    else live.add(uid);
  }
  // References are removed by UID, so every reference with the UID of a live owner must stay.
  const isStale = (uid: string): boolean => !live.has(uid);
  return {
    hasLiveOwner: live.size > 0,
    absentUids: [...absent].filter(isStale),
    waitingUids: [...waiting].filter(isStale),
  };
}

interface Owner {
  readonly uid: string | undefined;
  readonly isDeletingDependents: boolean;
}

/** An object can have thousands of owners, which must not all stay in memory. */
function summarize(found: Lookup<KubeObject>): Lookup<Owner> {
  if (found.state !== 'present') return found;
  const { uid } = found.value.metadata;
  return present({ uid, isDeletingDependents: isInForegroundDeletion(found.value) });
}
