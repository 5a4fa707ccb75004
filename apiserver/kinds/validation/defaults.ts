// A DSL for API defaulting. Each type is a table that maps field names to their defaults:
//
//   const probe = defaults({
//     periodSeconds: whenEmpty(10),      // Applies if unset or 0: a non-pointer field in Go.
//     terminationGracePeriodSeconds: 30, // Applies only if unset: a pointer in Go.
//     grpc: defaults({ service: '' }),   // Applies only if the nested object is set.
//   });
//   const container = defaults({
//     resources: defaultObject({ limits }), // A struct in Go, created if unset.
//     env: itemDefaults(variable),          // Applies to every list item.
//     livenessProbe: probe,
//     imagePullPolicy: whenEmpty(({ image }) => policyOf(image)), // Reads sibling fields.
//   });
//
// A default that reads sibling fields sees the defaults of earlier entries. Defaulting must be
// idempotent, because it runs again on every update.
import assert from 'node:assert/strict';
import { entityTooLarge } from '../../apimachinery/api-error.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { isZero } from '../../apimachinery/field-accessors.ts';

/**
 * Returns the defaulted value of a field, or undefined to delete the field. May mutate objects and
 * lists in place.
 */
export interface FieldDefaulter {
  (value: Json | undefined, parent: JsonObject): Json | undefined;
  /** If true, the defaulter is not called for unset fields. Most fields are unset. */
  readonly skipsAbsent?: boolean;
}
/** A defaulter that does not read sibling fields, so it can be applied to a value on its own. */
export interface Defaulter extends FieldDefaulter {
  (value: Json | undefined): Json | undefined;
}
type FieldDefaults = Readonly<Record<string, Json | FieldDefaulter>>;
type DefaultsSpec = FieldDefaults | ((object: JsonObject) => unknown);

/**
 * Builds the defaulter of a type from field tables and custom functions. An unset object stays
 * unset.
 */
export const defaults = (...specs: readonly DefaultsSpec[]): Defaulter =>
  skipsAbsent(compileDefaults(specs));

/** Like `defaults`, but creates the object if it is unset. */
export function defaultObject(...specs: readonly DefaultsSpec[]): Defaulter {
  const fill = compileDefaults(specs);
  return (value) => fill(isJsonObject(value) ? value : {});
}

/** Applies the defaults to every item of a list. */
export function itemDefaults(...specs: readonly DefaultsSpec[]): Defaulter {
  const fill = compileDefaults(specs);
  return skipsAbsent((value) => {
    if (Array.isArray(value)) for (const item of value) fill(item);
    return value;
  });
}

/** At about 150 bytes per defaulted item, a longer list exceeds the store's size limit. */
const maxLargeItems = 10_000;

/**
 * Like `itemDefaults`, for items that grow a lot when defaulted. Limits the list length first,
 * because a request body can hold half a million `{}` items and every pass over them is expensive.
 */
export function largeItemDefaults(...specs: readonly DefaultsSpec[]): Defaulter {
  const fill = itemDefaults(...specs);
  return skipsAbsent((value) => {
    if (Array.isArray(value)) throwIfTooManyItems(value.length, maxLargeItems);
    return fill(value);
  });
}

/** @throws ApiError (413) if `count` exceeds `max`. */
export function throwIfTooManyItems(count: number, max: number): void {
  if (count > max)
    throw entityTooLarge(`Request entity too large: a list of ${count} items, limit is ${max}`);
}

function compileDefaults(specs: readonly DefaultsSpec[]): Defaulter {
  const steps = specs.map(compileSpec);
  return (object) => {
    if (isJsonObject(object)) for (const step of steps) step(object);
    return object;
  };
}

interface FieldEntry {
  readonly field: string;
  readonly fill: FieldDefaulter;
  /** The field's bit in the mask that records which fields an object has. Unique per table. */
  readonly bit: number;
}

/**
 * Compiles one field table. An object omits most fields of its type, and looking up a missing
 * property is slower than listing the existing ones. So `skipsAbsent` defaulters are found through
 * the object's keys and run first. The others then run in table order.
 */
function compileSpec(spec: DefaultsSpec): (object: JsonObject) => unknown {
  if (typeof spec === 'function') return spec;
  const entries = Object.entries(spec).map(([field, entry], index): FieldEntry => ({
    field,
    fill: toDefaulter(entry),
    bit: 1 << index,
  }));
  assert(entries.length <= 32, 'a defaults table has at most 32 fields');
  const byField = new Map(entries.map((entry) => [entry.field, entry]));
  const unconditional = entries.filter(({ fill }) => fill.skipsAbsent !== true);
  return (object) => {
    let present = 0;
    for (const field in object) {
      const entry = byField.get(field);
      if (entry === undefined) continue;
      present |= entry.bit;
      if (entry.fill.skipsAbsent === true) fillField(object, entry);
    }
    for (const entry of unconditional) {
      if ((present & entry.bit) !== 0) fillField(object, entry);
      else {
        const defaulted = entry.fill(undefined, object);
        if (defaulted !== undefined) object[entry.field] = defaulted;
      }
    }
  };
}

function fillField(object: JsonObject, { field, fill }: FieldEntry): void {
  const value = object[field];
  const filled = fill(value, object);
  if (filled === value) return;
  if (filled === undefined) Reflect.deleteProperty(object, field);
  else object[field] = filled;
}

const skipsAbsent = <F extends FieldDefaulter>(fill: F): F =>
  Object.assign(fill, { skipsAbsent: true });

function toDefaulter(spec: Json | FieldDefaulter): FieldDefaulter {
  if (typeof spec === 'function') return spec;
  return typeof spec === 'object' ? (value) => value ?? cloneJson(spec) : (value) => value ?? spec;
}

/**
 * Sets the default if the field is unset, '', 0 or an empty list. A function computes the default
 * from sibling fields.
 */
export function whenEmpty(spec: Json | ((parent: JsonObject) => Json | undefined)): FieldDefaulter {
  if (typeof spec === 'function')
    return (value, parent) => (isZero(value) ? (spec(parent) ?? value) : value);
  return (value) => (isZero(value) ? cloneJson(spec) : value);
}

/** Applies the default only if the predicate is true for the parent object. */
export function defaultIf(
  predicate: (parent: JsonObject) => boolean,
  spec: Json | FieldDefaulter,
): FieldDefaulter {
  const fill = toDefaulter(spec);
  return (value, parent) => (predicate(parent) ? fill(value, parent) : value);
}

/** Deletes the field if it is false, '' or 0, like Go's `omitempty`. */
export const omitEmpty: FieldDefaulter = skipsAbsent((value) =>
  value === false || value === '' || value === 0 ? undefined : value,
);
