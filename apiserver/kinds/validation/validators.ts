// A DSL for API validation. Each type is a table that maps field names to their validators:
//
//   const containerPort = objectValidator({
//     name: ifNonEmpty(portName),
//     containerPort: mustBeNonEmpty(portNumber),
//   });
//   const container = objectValidator(
//     {
//       name: mustBeNonEmpty(dnsLabel),
//       ports: list(containerPort),          // A named type.
//       securityContext: { runAsUser: uid }, // An inline type.
//     },
//     checkMounts, // A cross-field check: (object, at) => void.
//   );
//
// An array applies several validators to one field. Errors are reported in table order, in
// kube-apiserver's wording. An unset field is validated as its Go zero value ('' or 0), unless its
// validator is wrapped in `ifNonEmpty`, `ifSet`, `mustBeNonEmpty` or `mustBeSet`.
//
// See value-validators.ts for scalars (`dnsLabel`, `oneOf`) and union-validators.ts for fields that
// require or exclude each other.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.js';
import { isZero, sameMeaning, valueAt } from './field-accessors.js';
import { Place } from './validation-context.js';

/** Validates one value and reports errors to `at`, which points at that value. */
export interface Fact<Scope = unknown> {
  (value: Json | undefined, at: Place<Scope>): void;
  /** If true, the validator is not called for unset fields. Most fields are unset. */
  readonly skipsAbsent?: boolean;
}
/** Validates several fields of an object together. */
export type Rule<Scope = unknown> = (object: JsonObject, at: Place<Scope>) => void;
/** A validator, an array of specs that all apply, or a table of nested fields. */
export type Row<Scope = unknown> = Fact<Scope> | readonly Row<Scope>[] | Fields<Scope>;
export interface Fields<Scope = unknown> {
  readonly [field: string]: Row<Scope>;
}

/**
 * Builds the validator of a type from field tables and cross-field checks, which run in order. An
 * unset object is valid.
 */
export function facts<Scope = unknown>(
  ...parts: readonly (Fields<Scope> | Rule<Scope>)[]
): Fact<Scope> {
  const steps = parts.flatMap(stepsOf);
  return skipsAbsent((object, at) => {
    if (!isJsonObject(object)) return;
    for (const { field, check } of steps) {
      if (field === undefined) check(object, at);
      else {
        const value = object[field];
        if (value !== undefined || check.skipsAbsent !== true) at.check(field, value, check);
      }
    }
  });
}

interface Step<Scope> {
  /** Undefined for a cross-field check. */
  readonly field: string | undefined;
  readonly check: Fact<Scope>;
}

const stepsOf = <Scope>(part: Fields<Scope> | Rule<Scope>): Step<Scope>[] =>
  typeof part === 'function'
    ? // Safe because it is only called with objects.
      [{ field: undefined, check: part as Fact<Scope> }]
    : Object.entries(part).map(([field, row]) => ({ field, check: factOf(row) }));

/** Marks a validator that accepts unset fields, so that it can be skipped for them. */
export const skipsAbsent = <Scope>(fact: Fact<Scope>): Fact<Scope> =>
  Object.assign(fact, { skipsAbsent: true });

export function factOf<Scope>(row: Row<Scope>): Fact<Scope> {
  if (typeof row === 'function') return row;
  return isSeveral(row) ? all(...row) : facts(row);
}

const isSeveral = <Scope>(row: Row<Scope>): row is readonly Row<Scope>[] => Array.isArray(row);

/** Runs every validator, like an array in a field table. */
export function all<Scope>(...rows: readonly Row<Scope>[]): Fact<Scope> {
  const parts = rows.map(factOf);
  const [only] = parts;
  if (only !== undefined && parts.length === 1) return only;
  const fact: Fact<Scope> = (value, at) => {
    for (const part of parts) part(value, at);
  };
  return parts.every((part) => part.skipsAbsent === true) ? skipsAbsent(fact) : fact;
}

/** Runs the validators in order and stops after the first one that reports an error. */
export function inTurn<Scope>(...rows: readonly Row<Scope>[]): Fact<Scope> {
  const parts = rows.map(factOf);
  return (value, at) => {
    const before = at.errors.length;
    for (const fact of parts) {
      fact(value, at);
      if (at.errors.length > before) return;
    }
  };
}

const isAbsent = (value: Json | undefined): value is undefined | null =>
  value === undefined || value === null;

/**
 * Reports a Required error if the field is unset or a zero value, and otherwise runs the
 * validators. A string argument becomes the error detail.
 */
export function required<Scope = unknown>(...parts: readonly (string | Row<Scope>)[]): Fact<Scope> {
  const why = parts.find((part) => typeof part === 'string');
  const then = all(...parts.filter((part) => typeof part !== 'string'));
  return (value, at) => {
    if (isZero(value)) at.required('', why);
    else then(value, at);
  };
}

/** Runs the validators unless the field is unset or a zero value. */
export function optional<Scope>(...parts: readonly Row<Scope>[]): Fact<Scope> {
  const then = all(...parts);
  return skipsAbsent((value, at) => {
    if (!isZero(value)) then(value, at);
  });
}

/** Runs the validators if the field is set, even to a zero value. Use it for Go pointer fields. */
export function given<Scope>(...parts: readonly Row<Scope>[]): Fact<Scope> {
  const then = all(...parts);
  return skipsAbsent((value, at) => {
    if (!isAbsent(value)) then(value, at);
  });
}

/** Like `mustBeNonEmpty`, but a zero value counts as set. */
export function present<Scope = unknown>(...parts: readonly (string | Row<Scope>)[]): Fact<Scope> {
  const why = parts.find((part) => typeof part === 'string');
  const then = all(...parts.filter((part) => typeof part !== 'string'));
  return (value, at) => {
    if (isAbsent(value)) at.required('', why);
    else then(value, at);
  };
}

/** Validates an unset object as an empty one. Use it for non-pointer Go structs. */
export function struct<Scope>(row: Row<Scope>): Fact<Scope> {
  const type = factOf(row);
  return (value, at) => {
    type(isJsonObject(value) ? value : {}, at);
  };
}

/** Validates every item of a list. */
export function list<Scope>(row: Row<Scope>): Fact<Scope> {
  const item = factOf(row);
  return skipsAbsent((value, at) => {
    if (Array.isArray(value) && value.length > 0) at.items(value, item);
  });
}

/** Validates every key of a map. Errors are reported on the entry, such as `data[key]`. */
export const keys = <Scope>(key: Fact<Scope>): Fact<Scope> =>
  skipsAbsent((value, at) => {
    if (!isJsonObject(value)) return;
    for (const name of Object.keys(value)) {
      if (at.isFull) return;
      at.check(`[${name}]`, name, key);
    }
  });

/**
 * Records the value and returns true if an earlier item of the enclosing list had it in this field.
 */
export function isRepeated(value: Json = '', at: Place): boolean {
  const step = typeof at.step === 'number' ? '' : at.step;
  at.seen ??= new Map<string, Set<Json | undefined>>();
  const seen = at.seen.get(step) ?? new Set();
  at.seen.set(step, seen);
  return seen.size === seen.add(value).size;
}

/** Requires the value to be unique among the items of the enclosing list. */
export const unique: Fact = (value, at) => {
  if (isRepeated(value, at)) at.duplicate('', value ?? '');
};

/** Requires a field to be unique among list items, and reports the error on the whole item. */
export const uniqueBy =
  (field: string): Rule =>
  (item, at) => {
    unique(item[field], at);
  };

/** Reports errors under another field name, to match kube-apiserver's spelling (or typo). */
export const shownAs =
  <Value, Scope>(step: string | number, check: (value: Value, at: Place<Scope>) => void) =>
  (value: Value, at: Place<Scope>): void => {
    const own = at.step;
    at.leave();
    at.enter(step);
    check(value, at);
    at.leave();
    at.enter(own);
  };

/** Reports errors `steps` levels above the value, as kube-apiserver does for some fields. */
export const above =
  <Value, Scope>(steps: number, check: (value: Value, at: Place<Scope>) => void) =>
  (value: Value, at: Place<Scope>): void => {
    const below = at.leaveAll(steps);
    check(value, at);
    for (const step of below) at.enter(step);
  };

/** Reports the errors of a list item on the list itself. */
export const atList = <Value, Scope>(check: (value: Value, at: Place<Scope>) => void) =>
  above(1, check);

/** Builds a strategy's `validate` function from field tables and cross-field checks. */
export function against(
  ...parts: readonly (Fields | Rule)[]
): (object: KubeObject) => FieldError[] {
  const type = facts(...parts);
  return (object) => {
    const at = new Place(undefined);
    type(object, at);
    return at.errors;
  };
}

/**
 * Builds a strategy's `validateUpdate` or `validateStatusUpdate` function. The validators receive
 * the old object as `at.scope`.
 */
export const againstOld =
  (...rules: readonly Rule<KubeObject>[]) =>
  (object: KubeObject, old: KubeObject): FieldError[] => {
    const at = new Place(old);
    for (const rule of rules) rule(object, at);
    return at.errors;
  };

/** A field path, optionally paired with the path that kube-apiserver reports for it. */
type Shown = string | readonly [path: string, shown: string];

/** Rejects changes to the fields at these paths, such as `spec.selector`. */
export function unchanged(...fields: readonly Shown[]): Rule<KubeObject> {
  const rows = fields.map((field) => {
    const [path, shown] = typeof field === 'string' ? [field, field] : field;
    return { keys: path.split('.'), shown };
  });
  return (object, at) => {
    for (const { keys, shown } of rows) {
      const value = valueAt(object, keys);
      if (!sameMeaning(value, valueAt(at.scope, keys)))
        at.invalid(shown, value ?? null, 'field is immutable');
    }
  };
}

/** Builds a `validateUpdate` function that only checks for changes to immutable fields. */
export const immutable = (...fields: readonly Shown[]) => againstOld(unchanged(...fields));
