// The conditions on the cluster that several lessons have in common.
import type { DeletionField } from '../events.ts';
import type { ClusterFault, ClusterState, ObjectName, StoredObject } from './cluster-state.ts';
import type { Condition } from './lesson.ts';

/** @param difference Tells the learner what differs if the condition does not hold. */
export const condition =
  (holds: (cluster: ClusterState) => boolean, difference: string): Condition =>
  (cluster) =>
    holds(cluster) ? [] : [difference];

function describeFaults(faults: readonly ClusterFault[]): string {
  const counted = [...new Set(faults.toSorted())].map((fault) => {
    const count = faults.filter((each) => each === fault).length;
    return count === 1 ? `a ${fault}` : `${count} ${fault}s`;
  });
  return counted.join(' and ') || 'no fault';
}

export const hasFaults =
  (...faults: readonly ClusterFault[]): Condition =>
  (cluster) => {
    const [needed, actual] = [describeFaults(faults), describeFaults(cluster.faults)];
    const goal = faults.length === 0 ? 'a healthy cluster' : needed;
    return needed === actual ? [] : [`The cluster has ${actual}, but this step needs ${goal}.`];
  };

/** The properties of an object that a step relies on. Omitted ones match anything. */
export interface Content {
  readonly version?: number;
  /** The description next to the key, such as `color: red`. */
  readonly summary?: string;
  readonly field?: DeletionField;
}

export function findDifference(object: StoredObject, content: Content): string | undefined {
  const { version = object.version, summary = object.summary, field } = content;
  if (field && object.deletionFields?.includes(field) !== true) return `has no \`${field}\``;
  if (summary !== object.summary) return `shows “${object.summary}” instead of “${summary}”`;
  return version === object.version ? undefined : `has version ${object.version}, not ${version}`;
}

export const exists =
  (name: ObjectName, content: Content = {}): Condition =>
  (cluster) => {
    const object = cluster.objectOf(name);
    const difference = object.version === 0 ? 'does not exist' : findDifference(object, content);
    return difference === undefined ? [] : [`\`${name}\` ${difference}.`];
  };

export const isAbsent =
  (...names: readonly ObjectName[]): Condition =>
  (cluster) => {
    const found = names.find((name) => cluster.objectOf(name).version > 0);
    return found === undefined ? [] : [`\`${found}\` already exists.`];
  };

export const hasHistory = (name: ObjectName): Condition =>
  condition(
    (cluster) => cluster.compactedRevision < (cluster.objectOf(name).createRevision || Infinity),
    `The history of \`${name}\` has been compacted.`,
  );

export const isCompacted = (name: ObjectName): Condition =>
  condition(
    (cluster) => cluster.compactedRevision >= cluster.objectOf(name).modRevision,
    `The history of \`${name}\` has not been compacted.`,
  );

/** The latest snapshot was saved after the object's creation, and before or after its last change. */
export const isInSnapshot = (name: ObjectName, when: 'before' | 'after'): Condition =>
  condition((cluster) => {
    const { createRevision, modRevision } = cluster.objectOf(name);
    const savedAt = cluster.snapshotRevision;
    return when === 'after'
      ? modRevision <= savedAt
      : createRevision <= savedAt && savedAt < modRevision;
  }, `This step needs the latest snapshot to be from ${when} the last change of \`${name}\`.`);

export const isWatched = (plural: string): Condition =>
  condition((cluster) => cluster.isWatching(plural), `No watch on \`${plural}\` is open.`);

export const isDefragmented = condition(
  ({ members, defragmentedMembers }) => members.every(({ name }) => defragmentedMembers.has(name)),
  'A member has not been defragmented since the compaction.',
);

export const hasThreeMembers = condition(
  ({ members }) => members.length <= 3,
  'The cluster has more than three members.',
);

export const controllersRun = condition(
  ({ settings }) => settings.runsControllers,
  'The controllers are stopped.',
);

export const controllersAreStopped = condition(
  ({ settings }) => !settings.runsControllers,
  'The controllers are running.',
);

export const encryptionIsOff = condition(({ settings }) => !settings.encrypts, 'Encryption is on.');
