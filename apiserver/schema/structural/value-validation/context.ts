// What the checks of a custom resource's values share on their way through it: the errors so far, what the walk may still cost, and the
// words that errors begin with. validate.ts begins a walk.
import { invalid, violationsMax, type FieldError } from '../../../apimachinery/validation/field-error.js';
import type { Json } from '../../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apimachinery/schema-node.js';
import type { MatchSteps } from '../../regex/re2.js';

/** One walk. A branch of a combination collects errors of its own; all share the steps. */
export interface Walk {
  readonly errors: FieldError[];
  readonly steps: MatchSteps;
  /** The value was looked at before, and may be as often as a schema has branches: from now on each look costs steps. */
  readonly isBranch: boolean;
  /** How much has been looked at, whatever came of it: tells which branch of a combination the value is closest to. */
  checks: number;
  /** Values that are not as they were: nor is what is around them. */
  changed: number;
  /** Of a value inside the one at hand, or of the same by another schema. */
  readonly check: (value: Json, node: SchemaNode, path: string, walk: Walk, old?: Json) => void;
}

/** Nothing that is found later would be told, or there is no time to find it. */
export const isOver = ({ errors, steps }: Walk): boolean =>
  errors.length >= violationsMax || steps.left < 0;

/** Of each value that is looked at; of a member, whose name is looked up; and of one among many, which are nowhere near each other. */
const stepsOfValue = 30;
const stepsOfMember = 10;
const stepsOfOneOfMany = 100;
const manyMembers = 1_000;
const stepsOfCharacter = 3;
/** `byte` is looked through in one go; others take texts apart, and are for short ones: thousands of addresses cost little. */
const stepsOfFormatted = 60;
const shortText = 64;

export function payForValue({ isBranch, steps }: Walk): void {
  if (isBranch) steps.left -= stepsOfValue;
}

export function payForText({ isBranch, steps }: Walk, length: number, format = 'byte'): void {
  if (!isBranch) return;
  steps.left -= length * stepsOfCharacter;
  if (format !== 'byte' && length > shortText) steps.left -= length * stepsOfFormatted;
}

export function payForMembers({ isBranch, steps }: Walk, count: number): void {
  if (isBranch) steps.left -= count * (count < manyMembers ? stepsOfMember : stepsOfOneOfMany);
}

export const misfit = (path: string, value: Json, detail: string): FieldError => ({
  ...wrong(path, value, detail),
  reason: 'FieldValueTypeInvalid',
});

export const wrong = (path: string, value: Json, detail: string): FieldError =>
  invalid(path === '' ? '<nil>' : path, value, detail);

/** Faults of a whole combination name their place in the text only. */
export const general = (detail: string): FieldError => invalid('<nil>', '', detail);

export const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** The place of an error in a value that was checked on its own, and stands in `field`. */
export function fieldOf(field: string, { field: inner }: FieldError): string {
  if (inner === '<nil>' || inner === '') return field;
  return inner.startsWith('.') ? field + inner : `${field}.${inner}`;
}
