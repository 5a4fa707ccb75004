// Validates the strings, numbers and enums of a custom resource against its schema.
import { quote } from '../../../apimachinery/api-error.js';
import {
  formatBadValue,
  tooLong,
  type FieldError,
} from '../../../apimachinery/validation/field-error.js';
import type { Json } from '../../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apimachinery/schema-node.js';
import { enumOf } from './enums.js';
import { formatCheck } from './formats.js';
import { pathlessError, typeInvalid, chargeString, invalidValue, type Walk } from './context.js';
import { goPattern, PatternError, type MatchBudget } from '../../regex/re2.js';

export function checkString(value: string, node: SchemaNode, path: string, walk: Walk): void {
  const { errors } = walk;
  chargeString(walk, value.length, node.format);
  const problem = stringError(value, node, path, walk);
  if (problem !== undefined) errors.push(problem);
  const { format } = node;
  if (format === undefined || formatCheck(format)?.(value) !== false) return;
  errors.push(
    typeInvalid(path, value, `${path} in body must be of type ${format}: ${quote(value)}`),
  );
}

/** Returns the first violation of maxLength, minLength or pattern. */
function stringError(
  value: string,
  node: SchemaNode,
  path: string,
  { steps }: Walk,
): FieldError | undefined {
  const { maxLength, minLength, pattern } = node;
  if (typeof maxLength === 'number' && value.length > maxLength && runes(value) > maxLength)
    return tooLong(path === '' ? '<nil>' : path, maxLength);
  if (typeof minLength === 'number' && value.length < 2 * minLength && runes(value) < minLength)
    return invalidValue(path, value, `${path} in body should be at least ${minLength} chars long`);
  if (typeof pattern !== 'string' || pattern === '') return undefined;
  const expected = mismatch(value, pattern, steps);
  return expected === undefined
    ? undefined
    : invalidValue(path, value, `${path} in body should match '${expected}'`);
}

/**
 * Returns the pattern if it does not match. CRDs from older builds may have patterns Go rejects.
 */
function mismatch(value: string, pattern: string, steps: MatchBudget): string | undefined {
  try {
    return goPattern(pattern).matches(value, steps) === false ? pattern : undefined;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return `${pattern}, but pattern is invalid: ${error.message}`;
  }
}

function runes(text: string): number {
  let count = text.length;
  for (let at = 0; at < text.length; at++) if ((text.codePointAt(at) ?? 0) > 0xffff) count -= 1;
  return count;
}

export function checkNumber(
  value: number | bigint,
  node: SchemaNode,
  path: string,
  { errors }: Walk,
): void {
  const { maximum, minimum, multipleOf, type, format } = node;
  const report = (what: string): void => {
    errors.push(invalidValue(path, value, `${path} in body ${what}`));
  };
  if (type === 'integer' && format === 'int32' && fits(value, 64) && !fits(value, 32))
    errors.push(
      pathlessError(`Checked value must be of type integer with format int32 in ${path}`),
    );
  if (isNumber(multipleOf) && !isMultiple(value, multipleOf))
    report(`should be a multiple of ${multipleOf}`);
  if (isNumber(maximum)) {
    const isStrict = node['exclusiveMaximum'] === true;
    if (isStrict ? value >= maximum : value > maximum)
      report(`should be less than ${isStrict ? '' : 'or equal to '}${maximum}`);
  }
  if (isNumber(minimum)) {
    const isStrict = node['exclusiveMinimum'] === true;
    if (isStrict ? value <= minimum : value < minimum)
      report(`should be greater than ${isStrict ? '' : 'or equal to '}${minimum}`);
  }
}

const isNumber = (value: unknown): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

const fits = (value: number | bigint, bits: number): boolean =>
  value >= -(2 ** (bits - 1)) && value < 2 ** (bits - 1);

function isMultiple(value: number | bigint, factor: number | bigint): boolean {
  if (Number.isInteger(Number(factor)) && Number.isInteger(Number(value)))
    return BigInt(value) % BigInt(factor) === 0n;
  return Number.isInteger(Number((Number(value) / Number(factor)).toPrecision(12)));
}

export function checkEnum(value: Json, node: SchemaNode, path: string, { errors }: Walk): void {
  const allowed = enumOf(node);
  if (allowed === undefined || allowed.has(value)) return;
  errors.push({
    reason: 'FieldValueNotSupported',
    field: path,
    message: `Unsupported value: ${formatBadValue(value)}: supported values: ${allowed.shown}`,
  });
}
