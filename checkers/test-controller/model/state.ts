// The state after one step, and the questions that comparisons ask about it.
import type { Subject } from './difference.ts';
import type { FieldPath } from './field-path.ts';
import type { ObjectKey } from './object-key.ts';
import type { ObjectHistory } from './snapshot.ts';

/** The objects that have the same kind and name, once generated names are reduced to a prefix. */
export interface ObjectGroup {
  /** One history for each object that has existed so far, including the deleted ones. */
  readonly histories: readonly ObjectHistory[];
  /** The UIDs of the objects that exist. */
  readonly uids: readonly string[];
  /** Whether the controller or a step has written one of them. Only such objects are compared. */
  readonly isTouched: boolean;
  /** Whether the names hold the current time, as those of a CronJob's Jobs do. */
  readonly isScheduled: boolean;
  /** The fields of all existing objects together. They are computed on first use. */
  fields(): Fields;
  /** How often the controller has changed each field. */
  changes(): ReadonlyMap<FieldPath, number>;
}

export interface State {
  readonly objects: ReadonlyMap<ObjectKey, ObjectGroup>;
  /** The commands that the controller ran in Pods during the step. */
  readonly commands: ReadonlySet<ObjectKey>;
}

const emptyGroup: ObjectGroup = {
  histories: [],
  uids: [],
  isTouched: false,
  isScheduled: false,
  fields: () => new Map(),
  changes: () => new Map(),
};

/** Returns an empty group if the state has never had such an object. */
export const groupOf = (state: State | undefined, key: ObjectKey): ObjectGroup =>
  state?.objects.get(key) ?? emptyGroup;

/** Returns the sorted keys whose group is selected in at least one of the states. */
export function selectKeys(
  states: readonly State[],
  isSelected: (group: ObjectGroup) => boolean,
): ObjectKey[] {
  const entries = states.flatMap(({ objects }) => [...objects]);
  const keys = entries.filter(([, group]) => isSelected(group)).map(([key]) => key);
  return [...new Set(keys)].sort();
}

const hasCoreKind = ({ histories: [first] }: ObjectGroup, kind: string): boolean =>
  first?.group === '' && first.kind === kind;

export const isPod = (group: ObjectGroup): boolean => hasCoreKind(group, 'Pod');
export const isSecret = (group: ObjectGroup): boolean => hasCoreKind(group, 'Secret');

export const pathsOf = (group: ObjectGroup): FieldPath[] => [...group.fields().keys()];

export const countExisting = ({ uids }: ObjectGroup): number => uids.length;

/**
 * Counts the objects that have ever existed. It leaves out those that were created after the
 * deletion of their owner, and have been garbage-collected: a controller whose cache still has the
 * owner may create them, and they do not last.
 */
export const countCreated = ({ histories }: ObjectGroup): number =>
  histories.filter(({ exists, hadDeletedOwner }) => exists || !hadDeletedOwner).length;

/**
 * Maps a path such as `status.conditions[Ready].reason` to its JSON values, sorted. The items of a
 * list without names or types share the path `list[*]`, which therefore has several values.
 */
export type Fields = ReadonlyMap<FieldPath, readonly string[]>;

/** Returns undefined if the field is unset. */
const valueIn = (state: State | undefined, { object, field }: Subject): string | undefined =>
  field && valueAt(groupOf(state, object).fields(), field);

export const valueAt = (fields: Fields, path: FieldPath): string | undefined =>
  fields.get(path)?.join(', ');

/** Whether the field has the same value in both states. This is true for a subject without a field. */
export const hasSameValue = (subject: Subject, a?: State, b?: State): boolean =>
  valueIn(a, subject) === valueIn(b, subject);
