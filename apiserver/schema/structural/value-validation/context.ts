// The state and helpers shared by custom resource value validation: errors, work budget and paths.
import {
  invalid,
  maxFieldErrors,
  type FieldError,
} from '../../../apimachinery/validation/field-error.js';
import type { Json } from '../../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apimachinery/schema-node.js';
import type { MatchBudget } from '../../regex/re2.js';

/** One validation pass. Each junctor branch collects its own errors, and all share the budget. */
export interface Walk {
  readonly errors: FieldError[];
  readonly budget: MatchBudget;
  /**
   * In a branch, every visit is charged to the budget, because a value is revisited once per
   * branch.
   */
  readonly isBranch: boolean;
  /** The number of checks run, which identifies the branch that the value matches most closely. */
  checkCount: number;
  /** The number of values found changed. Their ancestors are then known to be changed too. */
  changedCount: number;
  /** Validates a nested value, or the same value against another schema. */
  readonly check: (value: Json, node: SchemaNode, path: string, walk: Walk, old?: Json) => void;
}

/** Returns true once the error limit is reached or the budget is exhausted. */
export const isOver = ({ errors, budget }: Walk): boolean =>
  errors.length >= maxFieldErrors || budget.remaining < 0;

/**
 * The cost of a value, of a field lookup, and of one in a large object, which has poor locality.
 */
const stepsPerValue = 30;
const stepsPerField = 10;
const stepsPerLargeMapField = 100;
const largeMapSize = 1_000;
const stepsPerCharacter = 3;
/**
 * Formats other than `byte` cost extra per character, except for short strings such as addresses.
 */
const stepsPerFormatCharacter = 60;
const maxShortTextLength = 64;

export function chargeValue({ isBranch, budget }: Walk): void {
  if (isBranch) budget.remaining -= stepsPerValue;
}

export function chargeString({ isBranch, budget }: Walk, length: number, format = 'byte'): void {
  if (!isBranch) return;
  budget.remaining -= length * stepsPerCharacter;
  if (format !== 'byte' && length > maxShortTextLength)
    budget.remaining -= length * stepsPerFormatCharacter;
}

export function chargeFields({ isBranch, budget }: Walk, count: number): void {
  if (isBranch)
    budget.remaining -= count * (count < largeMapSize ? stepsPerField : stepsPerLargeMapField);
}

export const typeInvalid = (path: string, value: Json, detail: string): FieldError => ({
  ...invalidValue(path, value, detail),
  reason: 'FieldValueTypeInvalid',
});

export const invalidValue = (path: string, value: Json, detail: string): FieldError =>
  invalid(path === '' ? '<nil>' : path, value, detail);

/** Junctor errors have no field, and give the path only in their message. */
export const pathlessError = (detail: string): FieldError => invalid('<nil>', '', detail);

export const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** Returns the full path of an error in a value that was validated separately at `field`. */
export function fieldOf(field: string, { field: inner }: FieldError): string {
  if (inner === '<nil>' || inner === '') return field;
  return inner.startsWith('.') ? field + inner : `${field}.${inner}`;
}
