// The ways in which a run can differ from the clean runs after a step.
import { isMetadataPath, isStatusPath, type FieldPath } from './field-path.ts';
import type { ObjectKey } from './object-key.ts';

/** The object and the field that differ, without the values. */
export interface Subject {
  readonly object: ObjectKey;
  /** Undefined for the whole object. */
  readonly field?: FieldPath | undefined;
}

/** Whether this run lacks what the clean runs have, or has it in addition. */
export type Side = 'missing' | 'extra';

/** These describe the present state, which the controller can still correct. */
type Correctable =
  /** The number of existing objects differs. `expected` may be a range, such as `1 to 3`. */
  | Readonly<{ type: 'count'; side: Side; actual: string; expected: string }>
  /** A field has another value, or is set on only one side. */
  | Readonly<{
      type: 'field';
      field: FieldPath;
      side: Side | undefined;
      /** The values as a report may show them, which is shortened or hidden. */
      actual: string;
      expected: string;
      /** The normalized values. Undefined means unset. */
      values: Readonly<{ actual: string | undefined; expected: string | undefined }>;
    }>
  /** A wait condition of the scenario does not hold. */
  | Readonly<{ type: 'condition'; mismatch: string }>
  /** Every clean run did some work that this run did not do. */
  | Readonly<{ type: 'skipped'; work: 'replacement' | 'deletion' | 'creation' | 'command' }>
  /** The last write to an object was rejected. `reason` is the API server's. */
  | Readonly<{ type: 'rejected'; verb: string; reason: string }>;

/** These describe what the controller has done, and cannot undo. */
type Irreversible =
  /**
   * More objects have been created. `excess` is their number, without those that were created after
   * the deletion of their owner, and were therefore garbage-collected. `usualTotal` is the most
   * that a clean run has created.
   */
  | Readonly<{
      type: 'surplus';
      created: number;
      deleted: number;
      excess: number;
      usualTotal: number;
    }>
  /** A field with a random value, such as a password, has been generated more often. */
  | Readonly<{ type: 'changes'; field: FieldPath; count: number }>
  /** The controller wrote an object merely because it was restarted. */
  | Readonly<{ type: 'write'; effect: 'created' | 'deleted' | 'changed' }>
  /** An upgrade replaced an object, or generated a random value again. */
  | Readonly<{ type: 'replaced' }>
  /** The controller ran a command in a Pod that it ran in no clean run. */
  | Readonly<{ type: 'command' }>;

/** `message` is a sentence that starts with the object. It is only shown, and decides nothing. */
export type Difference = Subject & { readonly message: string } & (Correctable | Irreversible);

const correctableTypes: Record<Correctable['type'], true> = {
  count: true,
  field: true,
  condition: true,
  skipped: true,
  rejected: true,
};

export const isCorrectable = ({ type }: Difference): boolean => type in correctableTypes;

export const isIrreversible = (difference: Difference): boolean => !isCorrectable(difference);

/**
 * Orders differences by their likely harm, from 0 for the worst: an object that was deleted or is
 * missing, another difference in a whole object, and then a field of the spec, metadata or status.
 */
export function harmRankOf(difference: Difference): number {
  const { type, field } = difference;
  const isLost =
    (type === 'count' && difference.side === 'missing') ||
    (type === 'surplus' && difference.deleted > 0) ||
    (type === 'write' && difference.effect === 'deleted');
  if (isLost) return 0;
  if (field === undefined) return 1;
  if (isStatusPath(field)) return 4;
  return isMetadataPath(field) ? 3 : 2;
}

export const messagesOf = (differences: readonly Difference[]): string[] =>
  differences.map(({ message }) => message);

/**
 * Returns a text that is equal for the same difference in two runs. It leaves out the normalized
 * values, because a hidden one, such as a password, differs between any two runs.
 */
export const identityOf = (difference: Difference): string =>
  JSON.stringify({ ...difference, message: undefined, values: undefined });

/** Whether the run lacks an object or a field, or has it in addition. */
export const isOnSide = (difference: Difference, side: Side): boolean =>
  'side' in difference && difference.side === side;

/** Whether one side of a field is unset, and the other an empty map or list. */
export const isEmptyAgainstUnset = (difference: Difference): boolean =>
  difference.type === 'field' && Object.values(difference.values).every(isEmptyOrUnset);

const isEmptyOrUnset = (value: string | undefined): boolean =>
  value === undefined || value === '{}' || value === '[]';
