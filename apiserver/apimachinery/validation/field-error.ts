// Field validation errors, worded like apimachinery's field.Error, and the 422 that lists them.
import { ApiError, maxErrorCharacters, quote } from '../api-error.js';
import type { Json } from '../kube-object.js';

export interface FieldError {
  readonly reason:
    | 'FieldValueRequired'
    | 'FieldValueInvalid'
    | 'FieldValueNotSupported'
    | 'FieldValueDuplicate'
    | 'FieldValueForbidden'
    | 'FieldValueNotFound'
    | 'FieldValueTooLong'
    | 'FieldValueTooMany'
    | 'FieldValueTypeInvalid'
    | 'InternalError';
  readonly field: string;
  /** Everything after "field: ", e.g. `Invalid value: "A": must be lower case`. */
  readonly message: string;
}

/** The maximum number of errors reported for one object. Validators may stop at this count. */
export const maxFieldErrors = 1_000;

export const tooManyErrors: FieldError = {
  reason: 'FieldValueTooMany',
  field: '<nil>',
  message: `Too many: must have at most ${maxFieldErrors} violations; the others are not listed`,
};

/** Values are truncated to this length, because 1,000 errors may each quote the same megabyte. */
const maxValueLength = 4_096;

/** How Go prints the bad value inside a message: strings quoted, objects as JSON. */
export function formatBadValue(value: Json | undefined): string {
  if (value === undefined || value === null) return 'null';
  if (typeof value === 'string')
    return value.length <= maxValueLength
      ? quote(value)
      : `${quote(value.slice(0, maxValueLength))}...`;
  if (typeof value !== 'object') return String(value);
  const parts: string[] = [];
  const budget = { left: maxValueLength };
  writeJson(value, parts, budget);
  return parts.join('') + (budget.left < 0 ? '...' : '');
}

/** Quotes a string with HTML characters escaped, as Go's encoding/json does. */
const quoteHtmlSafe = (text: string): string =>
  JSON.stringify(text).replace(
    /[<>&\u2028\u2029]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** Writes JSON until the character budget is exhausted. */
function writeJson(value: Json, parts: string[], budget: { left: number }): void {
  const write = (text: string): void => {
    parts.push(text);
    budget.left -= text.length;
  };
  if (typeof value === 'string') write(quoteHtmlSafe(value.slice(0, maxValueLength)));
  else if (typeof value !== 'object' || value === null) write(String(value));
  else if (Array.isArray(value)) {
    write('[');
    for (const [index, item] of value.entries()) {
      if (budget.left < 0) return;
      if (index > 0) write(',');
      writeJson(item, parts, budget);
    }
    write(']');
  } else {
    write('{');
    let isFirst = true;
    for (const key of Object.keys(value)) {
      if (budget.left < 0) return;
      const member = value[key];
      if (member === undefined) continue;
      write(`${isFirst ? '' : ','}${quoteHtmlSafe(key.slice(0, maxValueLength))}:`);
      isFirst = false;
      writeJson(member, parts, budget);
    }
    write('}');
  }
}

/** Formats the list that follows `supported values: `. */
export function formatSupportedValues(values: readonly string[]): string {
  let formatted = '';
  for (const value of values) {
    if (formatted.length > maxValueLength) return `${formatted}, ...`;
    formatted += `${formatted === '' ? '' : ', '}${formatBadValue(value)}`;
  }
  return formatted;
}

const withDetail = (head: string, detail: string): string =>
  detail === '' ? head : `${head}: ${detail}`;

export const required = (field: string, detail = ''): FieldError => ({
  reason: 'FieldValueRequired',
  field,
  message: withDetail('Required value', detail),
});

export const invalid = (field: string, value: Json | undefined, detail: string): FieldError => ({
  reason: 'FieldValueInvalid',
  field,
  message: withDetail(`Invalid value: ${formatBadValue(value)}`, detail),
});

export const internalFieldError = (field: string, detail: string): FieldError => ({
  reason: 'InternalError',
  field,
  message: `Internal error: ${detail}`,
});

/** An Invalid error that omits the value, for objects and lists. */
export const invalidWithoutValue = (field: string, detail: string): FieldError => ({
  reason: 'FieldValueInvalid',
  field,
  message: withDetail('Invalid value', detail),
});

/** Lists the supported values in the order provided. */
export const unsupported = (
  field: string,
  value: Json | undefined,
  supported: readonly string[],
): FieldError => ({
  reason: 'FieldValueNotSupported',
  field,
  message: withDetail(
    `Unsupported value: ${formatBadValue(value)}`,
    supported.length === 0 ? '' : `supported values: ${formatSupportedValues(supported)}`,
  ),
});

/** Lists the supported values in sorted order, as most upstream messages do. */
export const notSupported = (
  field: string,
  value: Json | undefined,
  supported: readonly string[],
): FieldError => unsupported(field, value, [...supported].sort());

export const duplicate = (field: string, value: Json | undefined): FieldError => ({
  reason: 'FieldValueDuplicate',
  field,
  message: `Duplicate value: ${formatBadValue(value)}`,
});

export const duplicateWithoutValue = (field: string): FieldError => ({
  reason: 'FieldValueDuplicate',
  field,
  message: 'Duplicate value',
});

export const forbiddenField = (field: string, detail: string): FieldError => ({
  reason: 'FieldValueForbidden',
  field,
  message: withDetail('Forbidden', detail),
});

export const fieldNotFound = (field: string, value: Json | undefined): FieldError => ({
  reason: 'FieldValueNotFound',
  field,
  message: `Not found: ${formatBadValue(value)}`,
});

export const tooLong = (field: string, maxBytes: number): FieldError => ({
  reason: 'FieldValueTooLong',
  field,
  message: `Too long: may not be more than ${maxBytes} ${maxBytes === 1 ? 'byte' : 'bytes'}`,
});

export const tooMany = (field: string, actual: number, max: number): FieldError => ({
  reason: 'FieldValueTooMany',
  field,
  message: `Too many: ${actual}: must have at most ${max} ${max === 1 ? 'item' : 'items'}`,
});

/**
 * Removes duplicates, since schema and kind-specific validation may report the same error. Of two
 * Required errors for a field, the later, kind-specific one is kept.
 */
export function dedupeFieldErrors(errors: readonly FieldError[]): FieldError[] {
  const unique = new Map<string, FieldError>();
  for (const error of errors) {
    const ignoresMessage = error.reason === 'FieldValueRequired';
    const identity = `${error.field}\0${error.reason}\0${ignoresMessage ? '' : error.message}`;
    unique.set(identity, error);
  }
  return [...unique.values()];
}

/** Truncates the errors to the response limits, appending a marker if any were dropped. */
function truncateErrors(errors: readonly FieldError[]): readonly FieldError[] {
  let characters = 0;
  const end = errors.findIndex(({ field, message }, index) => {
    characters += field.length + message.length;
    return index > 0 && (index >= maxFieldErrors || characters > maxErrorCharacters);
  });
  return end < 0 ? errors : [...errors.slice(0, end), tooManyErrors];
}

/** Returns `field: message`, or `[field: message, field: message]` for several errors. */
export function formatFieldErrors(errors: readonly FieldError[]): string {
  const lines = errors.map((error) => `${error.field}: ${error.message}`);
  const [first = ''] = lines;
  return lines.length === 1 ? first : `[${lines.join(', ')}]`;
}

/** 422 with every cause. `kind` is the object's kind, `name` may be ''. */
export function invalidObject(
  kind: { group: string; kind: string },
  objectName: string,
  found: readonly FieldError[],
): ApiError {
  const name = objectName.slice(0, maxValueLength);
  const errors = truncateErrors(dedupeFieldErrors(found));
  const qualified = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
  const causes = errors.map(({ reason, message, field }) => ({
    reason,
    message,
    field,
  }));
  return new ApiError(
    422,
    'Invalid',
    `${qualified} ${quote(name)} is invalid: ${formatFieldErrors(errors)}`,
    {
      details: {
        ...(name === '' ? {} : { name }),
        ...(kind.group === '' ? {} : { group: kind.group }),
        kind: kind.kind,
        causes,
      },
    },
  );
}
