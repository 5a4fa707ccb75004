// Validates the strings, numbers and enums of a custom resource against its schema.
import {
  fieldError,
  invalid,
  tooLong,
  type ErrorNotes,
  type FieldError,
  withSortedKeys,
} from '../../../apimachinery/validation/field-error.ts';
import { type Json, isJsonNumber } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { enumOf } from './enums.ts';
import { formatCheck, numberFormat } from './formats.ts';
import { findUnfitBounds, fitsType, type BoundKeyword } from './number-range.ts';
import { pathlessError, typeInvalid, chargeString, invalidValue, type Walk } from './context.ts';
import { goPattern, PatternError, type MatchBudget } from '../../regex/re2.ts';
import { adviseSubdomain } from '../../../apimachinery/validation/names.ts';

export function checkString(value: string, node: SchemaNode, path: string, walk: Walk): void {
  const { errors } = walk;
  chargeString(walk, value.length, node.format);
  const problem = stringError(value, node, path, walk);
  if (problem !== undefined) errors.push(problem);
  const { format } = node;
  if (format === undefined || formatCheck(format, walk.release)?.(value) !== false) return;
  errors.push(typeInvalid(path, value, format));
}

/** Returns the first violation of maxLength, minLength or pattern. */
function stringError(
  value: string,
  node: SchemaNode,
  path: string,
  { budget }: Walk,
): FieldError | undefined {
  const { maxLength, minLength, pattern } = node;
  // A code point is one or two UTF-16 units, so `length` often settles a limit without a count.
  if (typeof maxLength === 'number' && value.length > maxLength && countRunes(value) > maxLength)
    return tooLong(path === '' ? '<nil>' : path, maxLength);
  if (
    typeof minLength === 'number' &&
    value.length < 2 * minLength &&
    countRunes(value) < minLength
  )
    return invalidValue(path, value, `should be at least ${minLength} chars long`, {
      predicate: `must be at least ${minLength} characters long`,
    });
  if (typeof pattern !== 'string' || pattern === '') return undefined;
  const expected = describeMismatch(value, pattern, budget);
  return expected === undefined
    ? undefined
    : invalidValue(path, value, `should match '${expected}'`, advisePattern(expected, value));
}

/** Many CRDs have these two patterns, which controller-gen copies from their Go types. */
const durationPattern = /\((?:ms\|s\|m\|h|h\|m\|s\|ms)\)/;
const subdomainPattern = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$';

export function advisePattern(pattern: string, value: string): ErrorNotes {
  if (durationPattern.test(pattern))
    return {
      predicate: 'is not a valid duration',
      hint: 'write a number and a unit (ms, s, m or h), as in 30s or 1h30m',
    };
  // A Gateway's host name may start with a wildcard.
  if (pattern.replace('(\\*\\.)?', '') === subdomainPattern) return adviseSubdomain(value);
  return { predicate: `must match the pattern '${pattern}'` };
}

/**
 * Returns the pattern if it does not match. CRDs from older builds may have patterns Go rejects.
 */
function describeMismatch(value: string, pattern: string, budget: MatchBudget): string | undefined {
  try {
    return goPattern(pattern).matches(value, budget) === false ? pattern : undefined;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return `${pattern}, but pattern is invalid: ${error.message}`;
  }
}

function countRunes(text: string): number {
  let count = text.length;
  for (let index = 0; index < text.length; index++)
    if ((text.codePointAt(index) ?? 0) > 0xffff) count -= 1;
  return count;
}

export function checkNumber(
  value: number | bigint,
  node: SchemaNode,
  path: string,
  walk: Walk,
): void {
  const { errors } = walk;
  const { maximum, minimum, multipleOf } = node;
  const report = (expected: string): void => {
    errors.push(
      invalidValue(path, value, `should be ${expected}`, { predicate: `must be ${expected}` }),
    );
  };
  if (walk.release.hasRule(36)) checkRange(value, node, path, walk);
  if (isJsonNumber(multipleOf) && multipleOf <= 0) {
    const detail = `factor MultipleOf declared for ${path} must be positive: ${multipleOf}`;
    errors.push(invalid(path === '' ? '<nil>' : path, multipleOf, detail));
  } else if (isJsonNumber(multipleOf) && !isMultiple(value, multipleOf))
    report(`a multiple of ${multipleOf}`);
  if (isJsonNumber(maximum)) {
    const isExclusive = node['exclusiveMaximum'] === true;
    if (isExclusive ? value >= maximum : value > maximum)
      report(`less than ${isExclusive ? '' : 'or equal to '}${maximum}`);
  }
  if (isJsonNumber(minimum)) {
    const isExclusive = node['exclusiveMinimum'] === true;
    if (isExclusive ? value <= minimum : value < minimum)
      report(`greater than ${isExclusive ? '' : 'or equal to '}${minimum}`);
  }
}

const boundNames: Readonly<Record<BoundKeyword, string>> = {
  multipleOf: 'MultipleOf',
  minimum: 'Minimum boundary',
  maximum: 'Maximum boundary',
};

function checkRange(value: number | bigint, node: SchemaNode, path: string, walk: Walk): void {
  const format = numberFormat(node, walk.release);
  const report = (subject: string, notes: ErrorNotes): void => {
    const formatText = format === undefined ? '(default format)' : `with format ${format}`;
    const detail = `${subject} value must be of type ${node.type} ${formatText} in ${path}`;
    walk.errors.push(pathlessError(detail, { manifestField: path, ...notes }));
  };
  if (!fitsType(value, node, format))
    report('Checked', { predicate: `must be a valid ${format ?? 'integer'}` });
  for (const keyword of findUnfitBounds(node, walk.release))
    report(boundNames[keyword], {
      predicate: `cannot be set, because the CRD's ${keyword} for it is not a valid ${format ?? 'int64'}`,
      hint: `correct the ${keyword} or the format in the CRD`,
    });
}

function isMultiple(value: number | bigint, factor: number | bigint): boolean {
  if (Number.isInteger(Number(factor)) && Number.isInteger(Number(value)))
    return BigInt(value) % BigInt(factor) === 0n;
  // Rounding removes the floating-point error: 0.3 / 0.1 is 2.9999999999999996.
  return Number.isInteger(Number((Number(value) / Number(factor)).toPrecision(12)));
}

export function checkEnum(value: Json, node: SchemaNode, path: string, { errors }: Walk): void {
  const allowed = enumOf(node);
  // As in kube-apiserver, null is in no enum, even if the field is nullable and the enum lists it.
  if (allowed === undefined || (value !== null && allowed.has(value))) return;
  const detail = `supported values: ${allowed.shown}`;
  errors.push({
    ...fieldError('FieldValueNotSupported', path, withSortedKeys(value), detail),
    supported: allowed.values,
  });
}
