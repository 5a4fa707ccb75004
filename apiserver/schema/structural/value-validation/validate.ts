// Validates a custom resource by interpreting its CRD schema, so unused parts of a large schema
// cost nothing. Unlike built-in schemas, these are user input and change at run time, so they are
// not compiled. The order and wording of errors follow kube-openapi and apiextensions.
import {
  required,
  tooMany,
  maxFieldErrors,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';
import { equalJson, ownValue } from '../../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { checkJunctors } from './junctors.ts';
import { formatCheck, numberFormat } from './formats.ts';
import { checkEnum, checkNumber, checkString } from './scalars.ts';
import {
  pathlessError,
  isOver,
  join,
  typeInvalid,
  chargeFields,
  chargeValue,
  invalidValue,
  type Walk,
} from './context.ts';
import { MatchBudget } from '../../regex/re2.ts';
import { defaultRelease, type Release } from '../../../releases/release.ts';
import { isUnchanged, itemsByKeys } from '../list-map-keys.ts';
import { uniformNode } from '../uniform-node.ts';

export interface CheckOptions {
  readonly release?: Release;
  /** Values that are unchanged from it are ratcheted. */
  readonly old?: Json | undefined;
  /** Pass it to share one budget between several values. */
  readonly budget?: MatchBudget;
}

/**
 * Validates the value at `path`, which is '' for a whole object. Stops soon after maxFieldErrors
 * errors or when the budget is exhausted.
 */
export function checkValue(
  value: Json,
  node: SchemaNode,
  path = '',
  { release = defaultRelease, old, budget = new MatchBudget() }: CheckOptions = {},
): FieldError[] {
  const errors: FieldError[] = [];
  const walk: Walk = {
    errors,
    budget,
    release,
    isBranch: false,
    checkCount: 0,
    changedCount: 0,
    check,
  };
  check(value, node, path, walk, old);
  if (budget.remaining < 0) errors.push(pathlessError(outOfBudgetMessage));
  return errors;
}

/** Upstream's message, although upstream only has a budget for CEL rules. */
const outOfBudgetMessage =
  'validation failed due to running out of cost budget, no further validation rules will be run';

function check(value: Json, node: SchemaNode, path: string, walk: Walk, old?: Json): void {
  if (isOver(walk) || (old !== undefined && equalJson(value, old))) return;
  const { errors, changedCount } = walk;
  const errorsBefore = errors.length;
  checkChanged(value, uniformNode(node), path, walk, old);
  // Ratcheting drops the new errors if the value differs only in the order of map lists.
  if (old === undefined || errors.length === errorsBefore || walk.changedCount > changedCount)
    return;
  if (isUnchanged(value, old, node)) errors.length = errorsBefore;
  else walk.changedCount++;
}

function checkChanged(value: Json, node: SchemaNode, path: string, walk: Walk, old?: Json): void {
  chargeValue(walk);
  walk.checkCount += countChecks(value, node);
  checkType(value, node, path, walk);
  if (value === null) {
    checkEnum(value, node, path, walk);
    return;
  }
  checkJunctors(value, node, path, walk);
  if (typeof value === 'string') checkString(value, node, path, walk);
  else if (typeof value === 'number' || typeof value === 'bigint')
    checkNumber(value, node, path, walk);
  else if (Array.isArray(value)) checkItems(value, node, path, walk, old);
  checkEnum(value, node, path, walk);
  if (isJsonObject(value)) checkProperties(value, node, path, walk, old);
}

/**
 * Counts checks as upstream's validator does. The count only decides which failed branch of an
 * anyOf or oneOf has its errors reported.
 */
function countChecks(value: Json, { type, format }: SchemaNode): number {
  if (value === null) return 0;
  const ofType = type === undefined && format === undefined ? 0 : 1;
  const ofFormat = typeof value === 'string' && format !== undefined && formatCheck(format) ? 1 : 0;
  return (typeof value === 'boolean' ? 4 : 5) + ofType + ofFormat;
}

/** A type mismatch does not suppress the value's other errors. */
function checkType(value: Json, node: SchemaNode, path: string, walk: Walk): void {
  const expected = node['x-kubernetes-int-or-string'] === true ? intOrString : node.type;
  if (expected === undefined || (value === null && node['nullable'] === true)) return;
  const actual = jsonType(value);
  if (actual === expected || (actual === 'integer' && expected === 'number')) return;
  if (expected === intOrString && (actual === 'integer' || actual === 'string')) return;
  // For a field with a format that is enforced, the error names formats instead of types.
  const isStringFormat = expected === 'string' && formatCheck(node.format ?? '', walk.release);
  const format = isStringFormat ? node.format : numberFormat(node, walk.release);
  const actualFormat = ownValue(formatsOfTypes, actual);
  walk.errors.push(
    format === undefined || actualFormat === undefined
      ? typeInvalid(path, actual, expected)
      : { ...typeInvalid(path, actualFormat, format), predicate: `must be a valid ${expected}` },
  );
}

const formatsOfTypes: Readonly<Record<string, string>> = {
  integer: 'int64',
  number: 'float64',
  boolean: '',
  object: '',
};

const intOrString = 'integer,string';

function jsonType(value: Json): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'number')
    return Number.isInteger(value) && fitsInInt64(value) ? 'integer' : 'number';
  if (typeof value === 'bigint') return fitsInInt64(value) ? 'integer' : 'number';
  return typeof value;
}

/** Go reads an integer of more than 64 bits as a float. */
const fitsInInt64 = (value: number | bigint): boolean => value >= -(2 ** 63) && value < 2 ** 63;

function checkItems(
  list: readonly Json[],
  node: SchemaNode,
  path: string,
  walk: Walk,
  old: Json | undefined,
): void {
  const { errors } = walk;
  const { items, minItems, maxItems } = node;
  const findOldItem = Array.isArray(old) ? itemsByKeys(old, node) : undefined;
  if (items !== undefined)
    for (const [index, item] of list.entries()) {
      if (isOver(walk)) return;
      check(item, items, `${path}[${index}]`, walk, findOldItem?.(item));
    }
  if (typeof minItems === 'number' && list.length < minItems)
    errors.push(tooFew(path, list.length, `${minItems} items`));
  if (typeof maxItems === 'number' && list.length > maxItems)
    errors.push(tooMany(path, list.length, maxItems));
}

const tooFew = (path: string, count: number, minimum: string): FieldError =>
  invalidValue(path, count, `should have at least ${minimum}`, {
    origin: 'incomplete',
    predicate: `must have at least ${minimum}`,
  });

/** These fields depend on the requested version, so they are never ratcheted. */
const typeMetaFields: ReadonlySet<string> = new Set(['apiVersion', 'kind']);

function checkProperties(
  object: JsonObject,
  node: SchemaNode,
  path: string,
  walk: Walk,
  old: Json | undefined,
): void {
  const { errors } = walk;
  const oldObject = isJsonObject(old) ? old : undefined;
  const { additionalProperties, minProperties, maxProperties, properties } = node;
  const keys = Object.keys(object);
  chargeFields(walk, keys.length);
  if (typeof minProperties === 'number' && keys.length < minProperties) {
    errors.push(tooFew(path, keys.length, `${minProperties} properties`));
    return;
  }
  if (typeof maxProperties === 'number' && keys.length > maxProperties) {
    errors.push(tooMany(path, keys.length, maxProperties));
    return;
  }
  for (const key in object) {
    if (isOver(walk)) return;
    const value = object[key];
    const declared = properties && ownValue(properties, key);
    const child = declared ?? additionalProperties;
    if (value === undefined || typeof child !== 'object') continue;
    const isRatcheted = oldObject !== undefined && !(path === '' && typeMetaFields.has(key));
    // As in upstream, the path of a map value has a leading dot even if `path` is empty.
    const childPath = declared ? join(path, key) : `${path}.${key}`;
    check(value, child, childPath, walk, isRatcheted ? ownValue(oldObject, key) : undefined);
  }
  for (const key of node.required ?? [])
    if (!Object.hasOwn(object, key) && errors.push(required(join(path, key))) >= maxFieldErrors)
      return;
}
