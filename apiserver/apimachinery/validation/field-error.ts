// Field validation errors, worded like apimachinery's field.Error, and the 422 that lists them.
import { ApiError, maxErrorCharacters, quote } from '../api-error.ts';
import { isNil } from '../field-accessors.ts';
import type { Json, JsonObject } from '../kube-object.ts';
import { compareUtf8 } from '../utf8-compare.ts';
import { stringifyHtmlSafe } from '../../../runtime/text/sanitize.ts';

/**
 * What a rule knows about an error beyond upstream's fields. No response has it. The diagnostics in
 * client/diagnostics/ decide by it, so that they need not read the message.
 */
export interface ErrorNotes {
  /** The field of the manifest, where kube-apiserver reports another path or none. */
  readonly manifestField?: string;
  /** The wrong entry, where kube-apiserver names only its map. */
  readonly key?: string;
  /** Whether the key of the entry is wrong, and not its value. */
  readonly isAtKey?: boolean;
  readonly origin?: Origin;
  /**
   * The other fields that the rule depends on, such as `type` or `securityContext.privileged`. Each
   * starts at the closest struct around the error that has a field of that name.
   */
  readonly reads?: readonly string[];
  /** The violated CEL rule of a CRD, and the field that is its `self`. */
  readonly celRule?: { readonly source: string; readonly field: string };
  /** Plainer words than the detail, which follow the name of the field: `is not a valid name`. */
  readonly predicate?: string;
  /** How to correct the mistake. Like the predicate, it never repeats the value. */
  readonly hint?: string;
  /** The values that were probably meant. */
  readonly corrections?: readonly (string | number)[];
}

/** The type of rule, like upstream's `field.Error.Origin`. */
export type Origin =
  /** A map or a list needs a further member. */
  | 'incomplete'
  /** The error only repeats that there are others within its field. */
  | 'summary'
  /** The value matches no branch of a `oneOf`. */
  | 'no-alternative'
  /** The value matches several branches of a `oneOf`, or that of a `not`. */
  | 'excluded'
  /** The value must be unique, although the reason is not Duplicate. */
  | 'unique'
  /** A workload's selector does not match its Pod template. */
  | 'selector'
  /** A mount names a volume that the Pod does not have. */
  | 'volume';

export interface FieldError extends ErrorNotes {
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
  /** The value that the message quotes, like upstream's `BadValue`. */
  readonly value?: Json | undefined;
  /** The allowed values, if the reason is NotSupported. */
  readonly supported?: readonly Json[];
  /** The rule's own words, such as `must be lower case`. It may be empty. */
  readonly detail: string;
  /** Everything after "field: ", e.g. `Invalid value: "A": must be lower case`. */
  readonly message: string;
}

/** The maximum number of errors reported for one object. Validators may stop at this count. */
export const maxFieldErrors = 1_000;

/** Values are truncated to this length, because 1,000 errors may each quote the same megabyte. */
const maxValueLength = 4_096;

/** How Go prints the bad value inside a message: strings quoted, objects as JSON. */
export function formatBadValue(value: Json | undefined): string {
  if (value === undefined || value === null || isNil(value)) return 'null';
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

/**
 * Go sorts the keys of a map, and keeps the order of a struct's fields. The maps of built-in kinds,
 * such as labels and resource lists, have only strings as values.
 */
function keysInGoOrder(object: JsonObject): string[] {
  const keys = Object.keys(object);
  return keys.every((key) => typeof object[key] === 'string') ? keys.sort(compareUtf8) : keys;
}

/** Prepares a value of a custom resource for an error. There, every object is a map in Go. */
export function withSortedKeys(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withSortedKeys);
  const keys = Object.keys(value).sort(compareUtf8);
  return Object.fromEntries(keys.map((key) => [key, withSortedKeys(value[key] ?? null)]));
}

/** Writes JSON until the character budget is exhausted. */
function writeJson(value: Json, parts: string[], budget: { left: number }): void {
  const write = (text: string): void => {
    parts.push(text);
    budget.left -= text.length;
  };
  if (typeof value === 'string') write(stringifyHtmlSafe(value.slice(0, maxValueLength)));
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
    for (const key of keysInGoOrder(value)) {
      if (budget.left < 0) return;
      const member = value[key];
      if (member === undefined) continue;
      write(`${isFirst ? '' : ','}${stringifyHtmlSafe(key.slice(0, maxValueLength))}:`);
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

/** The words with which the message of each reason starts. */
const reasonWords: Readonly<Record<FieldError['reason'], string>> = {
  FieldValueRequired: 'Required value',
  FieldValueInvalid: 'Invalid value',
  FieldValueNotSupported: 'Unsupported value',
  FieldValueDuplicate: 'Duplicate value',
  FieldValueForbidden: 'Forbidden',
  FieldValueNotFound: 'Not found',
  FieldValueTooLong: 'Too long',
  FieldValueTooMany: 'Too many',
  FieldValueTypeInvalid: 'Invalid value',
  InternalError: 'Internal error',
};

export const isFieldErrorReason = (reason: string): reason is FieldError['reason'] =>
  Object.hasOwn(reasonWords, reason);

/** Formats the message from the other parts. Without a `value`, the message quotes none. */
export function fieldError(
  reason: FieldError['reason'],
  field: string,
  value: Json | undefined,
  detail: string,
): FieldError {
  let message = reasonWords[reason];
  if (value !== undefined) message += `: ${formatBadValue(value)}`;
  if (detail !== '') message += `: ${detail}`;
  return { reason, field, value, detail, message };
}

export const withNotes = (error: FieldError, notes: ErrorNotes | undefined): FieldError =>
  notes === undefined ? error : { ...error, ...notes };

export const tooManyErrors = fieldError(
  'FieldValueTooMany',
  '<nil>',
  undefined,
  `must have at most ${maxFieldErrors} violations; the others are not listed`,
);

export const required = (field: string, detail = ''): FieldError =>
  fieldError('FieldValueRequired', field, undefined, detail);

export const invalid = (
  field: string,
  value: Json | undefined,
  detail: string,
  notes?: ErrorNotes,
): FieldError => withNotes(fieldError('FieldValueInvalid', field, value ?? null, detail), notes);

export const internalFieldError = (field: string, detail: string): FieldError =>
  fieldError('InternalError', field, undefined, detail);

/** An Invalid error that omits the value, for objects and lists. */
export const invalidWithoutValue = (field: string, detail: string): FieldError =>
  fieldError('FieldValueInvalid', field, undefined, detail);

/** Lists the supported values in the order provided. */
export function unsupported(
  field: string,
  value: Json | undefined,
  supported: readonly string[],
): FieldError {
  const detail =
    supported.length === 0 ? '' : `supported values: ${formatSupportedValues(supported)}`;
  return { ...fieldError('FieldValueNotSupported', field, value ?? null, detail), supported };
}

/** Lists the supported values in sorted order, as most upstream messages do. */
export const notSupported = (
  field: string,
  value: Json | undefined,
  supported: readonly string[],
): FieldError => unsupported(field, value, [...supported].sort());

export const duplicate = (field: string, value: Json | undefined, detail = ''): FieldError =>
  fieldError('FieldValueDuplicate', field, value ?? null, detail);

export const duplicateWithoutValue = (field: string): FieldError =>
  fieldError('FieldValueDuplicate', field, undefined, '');

export const forbiddenField = (field: string, detail: string, notes?: ErrorNotes): FieldError =>
  withNotes(fieldError('FieldValueForbidden', field, undefined, detail), notes);

export const fieldNotFound = (field: string, value: Json | undefined, detail = ''): FieldError =>
  fieldError('FieldValueNotFound', field, value ?? null, detail);

export function tooLong(field: string, maxBytes: number): FieldError {
  const detail = `may not be more than ${maxBytes} ${maxBytes === 1 ? 'byte' : 'bytes'}`;
  return fieldError('FieldValueTooLong', field, undefined, detail);
}

export function tooMany(field: string, actual: number, max: number): FieldError {
  const detail = `must have at most ${max} ${max === 1 ? 'item' : 'items'}`;
  return fieldError('FieldValueTooMany', field, actual, detail);
}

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
        ...(kind.kind === '' ? {} : { kind: kind.kind }),
        causes,
      },
    },
  );
}
