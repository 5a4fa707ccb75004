// Records, for each value in an object, the change that last set it. The tree is built by replaying
// the object's changes from the oldest. An unchanged value keeps its entry.
import { membersOf } from '../../apiserver/apimachinery/json/diff.js';
import {
  claimsBelow,
  claimsOn,
  founderOf,
  ownerOf,
  type Claim,
  type KubernetesObject,
} from './managers.js';

export interface Mark {
  readonly revision: number;
  /** The revision is only an upper bound, because older changes have been compacted. */
  readonly isBound: boolean;
  readonly time: string | undefined;
  readonly manager: string;
}

export interface Marked {
  readonly mark: Mark;
  /** The entries of the nested fields or list items, keyed as in the field diff. */
  readonly members: ReadonlyMap<string, Marked>;
}

const none: ReadonlyMap<string, Marked> = new Map();

/**
 * Builds the tree for an object that predates the retained history. managedFields supply the
 * manager and an upper bound for the time.
 */
export const marksOfFirst = (object: KubernetesObject, revision: number): Marked =>
  markAll(object, claimsOn(object), (claims) => {
    const owner = ownerOf(claims);
    return { revision, isBound: true, time: owner?.time, manager: owner?.manager ?? '' };
  });

export interface Written {
  readonly revision: number;
  readonly time: string | undefined;
  readonly managers: readonly string[];
}

export function marksAfter(
  marked: Marked | undefined,
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  { revision, time, managers }: Written,
): Marked {
  const make = (claims: readonly Claim[]): Mark => {
    const manager = ownerOf(claims)?.manager ?? managers.join(',');
    return { revision, isBound: false, time, manager };
  };
  const claims = claimsOn(after);
  if (marked === undefined) return markAll(after, claims, make);
  return markChanged(marked, before, after, claims, make);
}

type MakeMark = (claims: readonly Claim[]) => Mark;

function markAll(value: unknown, claims: readonly Claim[], make: MakeMark): Marked {
  const found = membersOf(value);
  if (found === undefined) return { mark: make(claims), members: none };
  const members = new Map<string, Marked>();
  for (const [name, member] of found.values) {
    const own = claimsBelow(claims, name, member, found.isList);
    members.set(name, markAll(member, own, make));
  }
  return { mark: make(members.size > 0 ? founderOf(claims) : claims), members };
}

function markChanged(
  marked: Marked,
  before: unknown,
  after: unknown,
  claims: readonly Claim[],
  make: MakeMark,
): Marked {
  const old = membersOf(before);
  const found = membersOf(after);
  if (old === undefined && found === undefined && before === after) return marked;
  if (old === undefined || found === undefined || old.isList !== found.isList)
    return markAll(after, claims, make);
  const members = new Map<string, Marked>();
  for (const [name, member] of found.values) {
    const own = claimsBelow(claims, name, member, found.isList);
    const known = marked.members.get(name);
    members.set(
      name,
      known === undefined
        ? markAll(member, own, make)
        : markChanged(known, old.values.get(name), member, own, make),
    );
  }
  return { mark: marked.mark, members };
}
