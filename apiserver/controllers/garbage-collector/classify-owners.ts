// Which owners still keep an object. One is enough, if it is not itself on its way out and waiting for the object to go first.
import type { OwnerReference } from '../../apimachinery/kube-object.js';

/** As it is now. */
export interface Owner {
  readonly uid: string | undefined;
  /** It waits for its dependents to go. */
  readonly isGoing: boolean;
}

export interface Judgement {
  /** References to owners that do not keep the object. */
  readonly useless: readonly OwnerReference[];
  /** One of them waits for it. */
  readonly isAwaited: boolean;
}

/** `read`: what has the name that a reference says; 'unknown': nobody can say, and nothing is deleted on such ground. */
export async function judgeOwners(
  references: readonly OwnerReference[],
  read: (reference: OwnerReference) => Promise<Owner | 'unknown' | undefined>,
): Promise<Judgement> {
  /** Each is read once, however many references name it. */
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
  // References are taken away by uid: one to an owner that keeps the object stays, whatever name it has.
  return { useless: useless.filter(({ uid }) => !keeping.has(uid)), isAwaited };
}
