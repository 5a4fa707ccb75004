// Records, for each value in an object, the change that last set it. The tree is built by replaying
// the object's changes from the oldest. An unchanged value keeps its entry.
import { membersOf } from '../../apiserver/apimachinery/json/diff.js';
import {
  childOwners,
  fieldOwners,
  earliestOwner,
  latestOwner,
  type FieldOwner,
  type KubernetesObject,
} from './managers.js';

export interface BlameEntry {
  readonly revision: number;
  /** The revision is only an upper bound, because older changes have been compacted. */
  readonly isUpperBound: boolean;
  readonly time: string | undefined;
  readonly manager: string;
}

export interface BlameNode {
  readonly mark: BlameEntry;
  /** The entries of the nested fields or list items, keyed as in the field diff. */
  readonly members: ReadonlyMap<string, BlameNode>;
}

const none: ReadonlyMap<string, BlameNode> = new Map();

/**
 * Builds the tree for an object that predates the retained history. managedFields supply the
 * manager and an upper bound for the time.
 */
export const initialBlame = (object: KubernetesObject, revision: number): BlameNode =>
  blameAll(object, fieldOwners(object), (owners) => {
    const owner = latestOwner(owners);
    return { revision, isUpperBound: true, time: owner?.time, manager: owner?.manager ?? '' };
  });

export interface WriteInfo {
  readonly revision: number;
  readonly time: string | undefined;
  readonly managers: readonly string[];
}

export function updateBlame(
  node: BlameNode | undefined,
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  { revision, time, managers }: WriteInfo,
): BlameNode {
  const make = (owners: readonly FieldOwner[]): BlameEntry => {
    const manager = latestOwner(owners)?.manager ?? managers.join(',');
    return { revision, isUpperBound: false, time, manager };
  };
  const owners = fieldOwners(after);
  if (node === undefined) return blameAll(after, owners, make);
  return blameChanged(node, before, after, owners, make);
}

type CreateEntry = (owners: readonly FieldOwner[]) => BlameEntry;

function blameAll(value: unknown, owners: readonly FieldOwner[], make: CreateEntry): BlameNode {
  const found = membersOf(value);
  if (found === undefined) return { mark: make(owners), members: none };
  const members = new Map<string, BlameNode>();
  for (const [name, member] of found.values) {
    const own = childOwners(owners, name, member, found.isList);
    members.set(name, blameAll(member, own, make));
  }
  return { mark: make(members.size > 0 ? earliestOwner(owners) : owners), members };
}

function blameChanged(
  node: BlameNode,
  before: unknown,
  after: unknown,
  owners: readonly FieldOwner[],
  make: CreateEntry,
): BlameNode {
  const old = membersOf(before);
  const found = membersOf(after);
  if (old === undefined && found === undefined && before === after) return node;
  if (old === undefined || found === undefined || old.isList !== found.isList)
    return blameAll(after, owners, make);
  const members = new Map<string, BlameNode>();
  for (const [name, member] of found.values) {
    const own = childOwners(owners, name, member, found.isList);
    const known = node.members.get(name);
    members.set(
      name,
      known === undefined
        ? blameAll(member, own, make)
        : blameChanged(known, old.values.get(name), member, own, make),
    );
  }
  return { mark: node.mark, members };
}
