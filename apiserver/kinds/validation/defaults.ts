// A DSL for API defaulting. Each type is a table that maps field names to their defaults:
//
//   const probe = defaults({
//     periodSeconds: whenEmpty(10),      // Applies if unset or 0: a non-pointer field in Go.
//     terminationGracePeriodSeconds: 30, // Applies only if unset: a pointer in Go.
//     grpc: defaults({ service: '' }),   // Applies only if the nested object is set.
//   });
//   const container = defaults({
//     resources: defaultObject({ limits }), // A struct in Go, created if unset.
//     env: each(variable),                  // Applies to every list item.
//     livenessProbe: probe,
//     imagePullPolicy: whenEmpty(({ image }) => policyOf(image)), // Reads sibling fields.
//   });
//
// A default that reads sibling fields sees the defaults of earlier entries. Defaulting must be
// idempotent, because it runs again on every update.
import assert from 'node:assert/strict';
import { entityTooLarge } from '../../apimachinery/api-error.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import { isZero } from './field-accessors.js';

/**
 * Returns the defaulted value of a field, or undefined to delete the field. May mutate objects and
 * lists in place.
 */
export interface Fill {
  (value: Json | undefined, beside: JsonObject): Json | undefined;
  /** If true, the defaulter is not called for unset fields. Most fields are unset. */
  readonly skipsAbsent?: boolean;
}
/** A defaulter that does not read sibling fields, so it can be applied to a value on its own. */
export interface Defaults extends Fill {
  (value: Json | undefined): Json | undefined;
}
type Fields = Readonly<Record<string, Json | Fill>>;
type Part = Fields | ((object: JsonObject) => unknown);

/**
 * Builds the defaulter of a type from field tables and custom functions. An unset object stays
 * unset.
 */
export const defaults = (...parts: readonly Part[]): Defaults => skipsAbsent(fillerOf(parts));

/** Like `defaults`, but creates the object if it is unset. */
export function always(...parts: readonly Part[]): Defaults {
  const fill = fillerOf(parts);
  return (value) => fill(isJsonObject(value) ? value : {});
}

/** Applies the defaults to every item of a list. */
export function each(...parts: readonly Part[]): Defaults {
  const fill = fillerOf(parts);
  return skipsAbsent((value) => {
    if (Array.isArray(value)) for (const item of value) fill(item);
    return value;
  });
}

/** At about 150 bytes per defaulted item, a longer list exceeds the store's size limit. */
const longItemsMax = 10_000;

/**
 * Like `each`, for items that grow a lot when defaulted. Limits the list length first, because a
 * request body can hold half a million `{}` items and every pass over them is expensive.
 */
export function eachLong(...parts: readonly Part[]): Defaults {
  const fill = each(...parts);
  return skipsAbsent((value) => {
    if (Array.isArray(value)) refuseMany(value.length, longItemsMax);
    return fill(value);
  });
}

/** @throws ApiError (413) if `count` exceeds `max`. */
export function refuseMany(count: number, max: number): void {
  if (count > max)
    throw entityTooLarge(`Request entity too large: a list of ${count} items, limit is ${max}`);
}

function fillerOf(parts: readonly Part[]): Defaults {
  const steps = parts.map(stepOf);
  return (object) => {
    if (isJsonObject(object)) for (const step of steps) step(object);
    return object;
  };
}

interface Row {
  readonly field: string;
  readonly fill: Fill;
  /** The field's bit in the mask that records which fields an object has. Unique per table. */
  readonly bit: number;
}

/**
 * Compiles one field table. An object omits most fields of its type, and looking up a missing
 * property is slower than listing the existing ones. So `skipsAbsent` defaulters are found through
 * the object's keys and run first. The others then run in table order.
 */
function stepOf(part: Part): (object: JsonObject) => unknown {
  if (typeof part === 'function') return part;
  const rows = Object.entries(part).map(([field, row], index): Row => ({
    field,
    fill: fillOf(row),
    bit: 1 << index,
  }));
  assert(rows.length <= 32, 'a defaults table has at most 32 fields');
  const byField = new Map(rows.map((row) => [row.field, row]));
  const alwaysAsked = rows.filter(({ fill }) => fill.skipsAbsent !== true);
  return (object) => {
    let present = 0;
    for (const field of Object.keys(object)) {
      const row = byField.get(field);
      if (row === undefined) continue;
      present |= row.bit;
      if (row.fill.skipsAbsent === true) fillField(object, row);
    }
    for (const row of alwaysAsked) {
      if ((present & row.bit) !== 0) fillField(object, row);
      else {
        const made = row.fill(undefined, object);
        if (made !== undefined) object[row.field] = made;
      }
    }
  };
}

function fillField(object: JsonObject, { field, fill }: Row): void {
  const value = object[field];
  const filled = fill(value, object);
  if (filled === value) return;
  if (filled === undefined) Reflect.deleteProperty(object, field);
  else object[field] = filled;
}

const skipsAbsent = <F extends Fill>(fill: F): F => Object.assign(fill, { skipsAbsent: true });

function fillOf(row: Json | Fill): Fill {
  if (typeof row === 'function') return row;
  return typeof row === 'object' ? (value) => value ?? cloneJson(row) : (value) => value ?? row;
}

/**
 * Sets the default if the field is unset, '', 0 or an empty list. A function computes the default
 * from sibling fields.
 */
export function whenEmpty(row: Json | ((beside: JsonObject) => Json | undefined)): Fill {
  if (typeof row === 'function')
    return (value, beside) => (isZero(value) ? (row(beside) ?? value) : value);
  return (value) => (isZero(value) ? cloneJson(row) : value);
}

/** Applies the default only if the predicate is true for the parent object. */
export function when(holds: (beside: JsonObject) => boolean, row: Json | Fill): Fill {
  const fill = fillOf(row);
  return (value, beside) => (holds(beside) ? fill(value, beside) : value);
}

/** Deletes the field if it is false, '' or 0, like Go's `omitempty`. */
export const omitEmpty: Fill = skipsAbsent((value) =>
  value === false || value === '' || value === 0 ? undefined : value,
);
