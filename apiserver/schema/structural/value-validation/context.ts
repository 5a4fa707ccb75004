// The state and helpers shared by custom resource value validation: errors, work budget and paths.
import { quote } from '../../../apimachinery/api-error.ts';
import {
  invalid,
  maxFieldErrors,
  type ErrorNotes,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';
import type { Json } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import type { Release } from '../../../releases/release.ts';
import type { MatchBudget } from '../../regex/re2.ts';

/** One validation pass. Each junctor branch collects its own errors, and all share the budget. */
export interface Walk {
  readonly errors: FieldError[];
  readonly budget: MatchBudget;
  /** The release decides which formats are enforced. */
  readonly release: Release;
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

/**
 * @param detail Follows `PATH in body`, as in kube-openapi.
 * @param value What the message quotes, which may be the length or the type of the real value.
 */
export const invalidValue = (
  path: string,
  value: Json,
  detail: string,
  notes?: ErrorNotes,
): FieldError =>
  invalid(path === '' ? '<nil>' : path, value, `${path} in body ${detail}`, {
    manifestField: path,
    ...notes,
  });

/** `type` is a JSON type or a format. */
export const typeInvalid = (path: string, value: string, type: string): FieldError => ({
  ...invalidValue(path, value, `must be of type ${type}: ${quote(value)}`, {
    predicate: `must be a valid ${type}`,
  }),
  reason: 'FieldValueTypeInvalid',
});

/** Junctor errors have no field, and give the path only in their message. */
export const pathlessError = (detail: string, notes?: ErrorNotes): FieldError =>
  invalid('<nil>', '', detail, notes);

export const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** Gives its full path to an error in a value that was validated separately at `field`. */
export function nestError(field: string, error: FieldError): FieldError {
  const nest = (inner: string): string => {
    if (inner === '<nil>' || inner === '') return field;
    return inner.startsWith('.') ? field + inner : `${field}.${inner}`;
  };
  return {
    ...error,
    field: nest(error.field),
    manifestField: nest(error.manifestField ?? error.field),
  };
}
