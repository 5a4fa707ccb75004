// The ways in which a run with a fault can differ from the clean runs, which perform the same steps
// without one. An example is the `field` difference `Deployment default/web: spec.replicas is 1,
// expected 3`. A run waits for the controller to repair a correctable difference, but not for an
// irreversible one.

/** These describe the present state, which the controller can still correct. */
const correctableTypes = [
  /** The number of existing objects differs. */
  'count',
  /** A field has another value, or is set on only one side. */
  'field',
  /** A wait condition of the scenario does not hold. */
  'condition',
  /** The clean runs replaced, deleted or created an object, or ran a command, but this run did not. */
  'skipped',
  /** The last write to an object was rejected. */
  'rejected',
] as const;

/** These describe what the controller has done, and cannot undo. */
type IrreversibleType =
  /** More objects have been created. */
  | 'surplus'
  /** A field with a random value, such as a password, has been generated more often. */
  | 'changes'
  /** The controller changed an object merely because it was restarted. */
  | 'write'
  /** An upgrade replaced an object. */
  | 'replaced'
  /** The controller ran a command in a Pod that it ran in no clean run. */
  | 'command';

export type DifferenceType = (typeof correctableTypes)[number] | IrreversibleType;

/** The object and the field that differ, without the values. */
export interface Subject {
  /** The object's key in a State, such as `Secret default/db`, or a command. */
  readonly object: string;
  /** A path such as `status.conditions[Ready].reason`. Undefined for the whole object. */
  readonly field?: string | undefined;
}

export interface Difference extends Subject {
  readonly type: DifferenceType;
  /** A sentence that starts with the object. */
  readonly message: string;
  /** For `count` and `field`, whether this run lacks what the clean runs have, or has it in addition. */
  readonly side?: 'missing' | 'extra' | undefined;
  /** For `count` and `field`, the texts that the message shows. */
  readonly actual?: string;
  readonly expected?: string;
  /** For `field`, the normalized values of this run and of the clean runs. Undefined means unset. */
  readonly values?: Readonly<{ actual: string | undefined; expected: string | undefined }>;
  /**
   * For `surplus`, the number of additional objects. It leaves out those that were created after
   * the deletion of their owner, and were therefore garbage-collected.
   */
  readonly excess?: number;
}

export const messagesOf = (differences: readonly Difference[]): string[] =>
  differences.map(({ message }) => message);

export const isCorrectable = ({ type }: Difference): boolean =>
  correctableTypes.some((correctable) => correctable === type);

export const isIrreversible = (difference: Difference): boolean => !isCorrectable(difference);

/** Whether one side of a field is unset, and the other an empty map or list. */
export const isEmptyAgainstUnset = ({ values }: Difference): boolean =>
  values !== undefined && isEmptyOrUnset(values.actual) && isEmptyOrUnset(values.expected);

const isEmptyOrUnset = (value: string | undefined): boolean =>
  value === undefined || value === '{}' || value === '[]';
