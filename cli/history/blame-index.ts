// Records, for each value in an object, the change that last set it. The tree is built by replaying
// the object's changes from the oldest. An unchanged value keeps its entry.
import { membersOf } from '../../apiserver/apimachinery/json/diff.ts';
import {
  fieldOwners,
  earliestOwner,
  indexOwners,
  latestOwner,
  type FieldOwner,
  type KubernetesObject,
} from './managers.ts';

export interface BlameEntry {
  readonly revision: number;
  /** The revision is only an upper bound, because older changes have been compacted. */
  readonly isUpperBound: boolean;
  readonly time: string | undefined;
  readonly manager: string;
}

export interface BlameNode {
  readonly lastChange: BlameEntry;
  /** The entries of the nested fields or list items, keyed as in the field diff. */
  readonly members: ReadonlyMap<string, BlameNode>;
}

const noMembers: ReadonlyMap<string, BlameNode> = new Map();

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
  const createEntry = (owners: readonly FieldOwner[]): BlameEntry => {
    const manager = latestOwner(owners)?.manager ?? managers.join(',');
    return { revision, isUpperBound: false, time, manager };
  };
  const owners = fieldOwners(after);
  if (node === undefined) return blameAll(after, owners, createEntry);
  return blameChanged(node, before, after, owners, createEntry);
}

type CreateEntry = (owners: readonly FieldOwner[]) => BlameEntry;

function blameAll(
  value: unknown,
  owners: readonly FieldOwner[],
  createEntry: CreateEntry,
): BlameNode {
  const current = membersOf(value);
  if (current === undefined) return { lastChange: createEntry(owners), members: noMembers };
  const members = new Map<string, BlameNode>();
  const findOwners = indexOwners(owners, current.isList);
  for (const [name, member] of current.values) {
    const memberOwners = findOwners(name, member);
    members.set(name, blameAll(member, memberOwners, createEntry));
  }
  return { lastChange: createEntry(members.size > 0 ? earliestOwner(owners) : owners), members };
}

function blameChanged(
  node: BlameNode,
  before: unknown,
  after: unknown,
  owners: readonly FieldOwner[],
  createEntry: CreateEntry,
): BlameNode {
  const old = membersOf(before);
  const current = membersOf(after);
  if (old === undefined && current === undefined && before === after) return node;
  if (old === undefined || current === undefined || old.isList !== current.isList)
    return blameAll(after, owners, createEntry);
  const members = new Map<string, BlameNode>();
  const findOwners = indexOwners(owners, current.isList);
  for (const [name, member] of current.values) {
    const memberOwners = findOwners(name, member);
    const previous = node.members.get(name);
    members.set(
      name,
      previous === undefined
        ? blameAll(member, memberOwners, createEntry)
        : blameChanged(previous, old.values.get(name), member, memberOwners, createEntry),
    );
  }
  return { lastChange: node.lastChange, members };
}
