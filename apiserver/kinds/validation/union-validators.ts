// Validators for unions and for fields that require or exclude each other.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { factOf, facts, type Fields, type Rule } from './validators.js';
import { asText } from './field-accessors.js';

const isThere = (object: JsonObject, field: string): boolean =>
  object[field] !== undefined && object[field] !== null;

/** Requires at least one of the fields. The error is reported on the first one. */
export const anyField =
  (fields: readonly [string, ...string[]], why: string): Rule =>
  (object, at) => {
    if (!fields.some((field) => isThere(object, field))) at.required(fields[0], why);
  };

/** Forbids setting both fields. The error is reported on the first one. */
export const notBoth =
  (fields: readonly [string, string], why: string): Rule =>
  (object, at) => {
    if (fields.every((field) => isThere(object, field))) at.forbidden(fields[0], why);
  };

/** Forbids each of the fields. */
export const noneOf =
  (fields: readonly string[], why: string): Rule =>
  (object, at) => {
    for (const field of fields) if (isThere(object, field)) at.forbidden(field, why);
  };

/**
 * Selects a validator by the value of a discriminator field, for example `{ Recreate: noneOf(…),
 * otherwise: { rollingUpdate } }`. A value without a case is checked by `otherwise`, if that is
 * provided.
 */
export function dependingOn<Scope>(
  field: string,
  cases: Readonly<Record<string, Fields<Scope> | Rule<Scope>>>,
): Rule<Scope> {
  const rules = new Map(Object.entries(cases).map(([text, part]) => [text, facts(part)]));
  return (object, at) => {
    (rules.get(asText(object[field])) ?? rules.get('otherwise'))?.(object, at);
  };
}

/** Error messages for a union with no member set (`none`) or more than one (`more`). */
export interface Choice {
  readonly none: string;
  readonly more: string;
  /**
   * Field names to use in the error for an extra member, where kube-apiserver's spelling differs.
   */
  readonly refusedAs?: Readonly<Record<string, string>>;
}

/** Requires exactly one of the fields. Validates the first that is set and forbids the rest. */
export function oneField<Scope>(
  fields: Fields<Scope>,
  { none, more, refusedAs = {} }: Choice,
): Rule<Scope> {
  const rows = Object.entries(fields).map(([field, row]) => ({ field, fact: factOf(row) }));
  return (object, at) => {
    let isFound = false;
    for (const { field, fact } of rows) {
      if (!isJsonObject(object[field])) continue;
      if (isFound) at.forbidden(refusedAs[field] ?? field, more);
      else at.check(field, object[field], fact);
      isFound = true;
    }
    if (!isFound) at.required('', none);
  };
}
