// Validators for unions and for fields that require or exclude each other.
import { isSet } from '../../apimachinery/field-accessors.ts';
import { isJsonObject, stringOrEmpty } from '../../apimachinery/kube-object.ts';
import {
  toValidator,
  objectValidator,
  type ValidatorTable,
  type ObjectValidator,
} from './validators.ts';
import type { ErrorNotes } from '../../apimachinery/validation/field-error.ts';

/** Requires at least one of the fields. The error is reported on the first one. */
export const atLeastOneOf =
  (fields: readonly [string, ...string[]], detail: string): ObjectValidator =>
  (object, ctx) => {
    if (!fields.some((field) => isSet(object, field)))
      ctx.required(fields[0], detail, { reads: fields });
  };

/** Forbids setting both fields. The error is reported on the first one. */
export const notBoth =
  (fields: readonly [string, string], detail: string): ObjectValidator =>
  (object, ctx) => {
    if (fields.every((field) => isSet(object, field))) ctx.forbidden(fields[0], detail);
  };

export const noneOf =
  (fields: readonly string[], detail: string, notes?: ErrorNotes): ObjectValidator =>
  (object, ctx) => {
    for (const field of fields) if (isSet(object, field)) ctx.forbidden(field, detail, notes);
  };

/**
 * Selects a validator by the value of a discriminator field, for example `{ Recreate: noneOf(…),
 * otherwise: { rollingUpdate } }`. A value without a case is checked by `otherwise`, if that is
 * provided. The fields that a case forbids depend on the discriminator.
 */
export function dependingOn<Scope>(
  field: string,
  cases: Readonly<Record<string, ValidatorTable<Scope> | ObjectValidator<Scope>>>,
): ObjectValidator<Scope> {
  const validators = new Map(
    Object.entries(cases).map(([value, spec]) => [value, objectValidator(spec)]),
  );
  return (object, ctx) => {
    const before = ctx.errors.length;
    (validators.get(stringOrEmpty(object[field])) ?? validators.get('otherwise'))?.(object, ctx);
    if (ctx.errors.length > before)
      ctx.annotateSince(before, ({ reason, reads = [] }) =>
        reason === 'FieldValueForbidden' ? { reads: [...reads, field] } : undefined,
      );
  };
}

/** Error messages for a union with no member set (`none`) or more than one (`more`). */
export interface UnionMessages {
  readonly none: string;
  readonly more: string;
  /**
   * Field names to use in the error for an extra member, where kube-apiserver's spelling differs.
   */
  readonly reportedAs?: Readonly<Record<string, string>>;
}

/** Names the members of a union that are set, which kube-apiserver's message does not. */
export const describeConflict = (fields: readonly string[]): ErrorNotes => ({
  hint: `keep only one of ${fields.map((it) => `"${it}"`).join(' and ')}`,
});

/** Requires exactly one of the fields. Validates the first that is set and forbids the rest. */
export function exactlyOneOf<Scope>(
  fields: ValidatorTable<Scope>,
  { none, more, reportedAs = {} }: UnionMessages,
): ObjectValidator<Scope> {
  const members = new Map(
    Object.entries(fields).map(([field, spec], rank) => [
      field,
      { field, rank, validator: toValidator(spec) },
    ]),
  );
  return (object, ctx) => {
    const present = [];
    for (const field in object) {
      const member = members.get(field);
      if (member !== undefined && isJsonObject(object[field])) present.push(member);
    }
    if (present.length === 0) ctx.required('', none);
    if (present.length > 1) present.sort((a, b) => a.rank - b.rank);
    present.forEach(({ field, validator }, index, all) => {
      if (index === 0) ctx.check(field, object[field], validator);
      else
        ctx.forbidden(reportedAs[field] ?? field, more, {
          manifestField: ctx.path(field),
          ...describeConflict(all.map((it) => it.field)),
        });
    });
  };
}
