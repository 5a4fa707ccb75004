// Evaluates the JSONPath of kubectl and of printer columns, such as `.spec.items[0].name` or
// `.status.conditions[?(@.type=="Ready")].status`. Each step maps a list of values to the next. A
// missing field yields nothing, but a step that does not fit a value's type is an error.
import { goJson } from '../apimachinery/json/go-json.ts';
import { ownValue } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../apimachinery/kube-object.ts';
import { compareUtf8 } from '../apimachinery/utf8-compare.ts';
import { sortedEntries } from '../patch/managed-fields/go-format.ts';
import {
  FloatLiteral,
  JsonPathError,
  parsePath,
  type Filter,
  type Path,
  type Slice,
  type Step,
} from './json-path-parser.ts';

export { JsonPathError } from './json-path-parser.ts';

/** An index is beyond the end of a list. */
export class JsonPathBoundsError extends JsonPathError {}

/**
 * Returns the matching values. Returns none if the evaluation exceeds its step budget.
 * @throws JsonPathError if the path does not fit the value.
 */
export type JsonPath = (root: Json, budget?: JsonPathBudget) => Json[];

/**
 * Limits how many values an evaluation visits. `..a[*]..b` can traverse a large object a thousand
 * times.
 */
export class JsonPathBudget {
  remaining: number;

  constructor(max = 10_000) {
    this.remaining = max;
  }
}

type Value = Json | FloatLiteral;

const plain = (value: Value): Json => (value instanceof FloatLiteral ? value.value : value);

/** @throws JsonPathError if the path is invalid or too long. */
export const parseJsonPath = (text: string): JsonPath => compilePath(parsePath(text));

interface Context {
  readonly budget: JsonPathBudget;
  /**
   * Whether `['a.b']` selects the key `a.b` if there is one, as it does in the commands. Kubernetes
   * reads it only as a path, and a printer column must give the server's result.
   */
  readonly prefersQuotedKeys: boolean;
}

export const compilePath =
  (path: Path, { prefersQuotedKeys = false } = {}): JsonPath =>
  (root, budget = new JsonPathBudget()) => {
    const results = evaluate(path, [root], { budget, prefersQuotedKeys });
    if (budget.remaining < 0) return [];
    return results.map(plain);
  };

/** Formats a result as `-o jsonpath` and a column of the type `string` do. */
export function formatResult(value: Json): string {
  if (typeof value === 'object') return goJson(value);
  return typeof value === 'number' && isFloat(value) ? formatFloat(value) : String(value);
}

/** Go reads a JSON number as an int64 if it is one. */
const isFloat = (value: number): boolean => !Number.isInteger(value) || Math.abs(value) >= 2 ** 63;

/** Go's `%v` writes an exponent, of at least two digits, below 1e-4 and from 1e6 on. */
function formatFloat(value: number): string {
  const size = Math.abs(value);
  if (size >= 1e-4 && size < 1e6) return String(value);
  return value.toExponential().replace(/(?<=e[-+])\d$/, '0$&');
}

function evaluate(path: Path, roots: readonly Value[], context: Context): readonly Value[] {
  let values = roots;
  for (const step of path) {
    if (context.budget.remaining < 0) return [];
    values = applyStep(step, values, context);
  }
  return values;
}

function applyStep(step: Step, values: readonly Value[], context: Context): Value[] {
  const select = (selectFrom: (value: Json) => readonly Value[]): Value[] =>
    values.flatMap((value) => {
      if (context.budget.remaining < 0) return [];
      const selected = selectFrom(plain(value));
      context.budget.remaining -= Math.max(selected.length, 1);
      return selected;
    });
  switch (step.type) {
    case 'field':
      return select((value) => memberOf(value, step.name));
    case 'quoted':
      if (!context.prefersQuotedKeys) return [...evaluate(step.path, values, context)];
      return select((value) => {
        const member = memberOf(value, step.text);
        return member.length > 0 ? member : evaluate(step.path, [value], context);
      });
    case 'wildcard':
      return select(childrenOf);
    case 'descendants':
      return select((value) => collectContainers(value, [], context));
    case 'slice':
      return select(createSlicer(step));
    case 'filter':
      return select((value) => filterList(value, step, context));
    case 'union':
      // `[a,b]` yields the results of `a` for all values, and then those of `b`.
      return step.paths.flatMap((member) => evaluate(member, values, context));
    case 'text':
      return [step.text];
    case 'constant':
      return select(() => [step.value]);
    case 'word':
      throw unknownWordError(step.word);
  }
}

function memberOf(value: Json, name: string): Json[] {
  const member = isJsonObject(value) ? ownValue(value, name) : undefined;
  return member === undefined ? [] : [member];
}

export const unknownWordError = (word: string): JsonPathError =>
  new JsonPathError(
    `unrecognized identifier ${word}; a field starts with a dot, and a string needs quotes`,
  );

/** As in Go, the children of a string are its bytes. Go visits the keys of a map in any order. */
function childrenOf(value: Json): readonly Json[] {
  if (Array.isArray(value)) return value;
  if (typeof value === 'string') return [...new TextEncoder().encode(value)];
  return isJsonObject(value) ? sortedEntries(value).map(([, child]) => child) : [];
}

/** Recursive descent: collects the value and its descendants in pre-order, if they have children. */
function collectContainers(value: Json, results: Json[], context: Context): Json[] {
  if (typeof value === 'string') {
    if (value !== '') results.push(value);
    return results;
  }
  const children = childrenOf(value);
  if (children.length > 0) results.push(value);
  for (const child of children) {
    if (context.budget.remaining < results.length) break;
    const count = results.length;
    // The caller counts the results, and this counts the values that are not among them.
    if (collectContainers(child, results, context).length === count) context.budget.remaining--;
  }
  return results;
}

/** As in kubectl, the first empty range also ends the step for the remaining lists. */
function createSlicer({ from, to, stride }: Slice): (value: Json) => Json[] {
  let hasEnded = false;
  return (list) => {
    if (hasEnded || list === null) return [];
    if (!Array.isArray(list)) throw new JsonPathError(`${typeOf(list)} is not array or slice`);
    const { length } = list;
    const resolve = (index: number): number => (index < 0 ? index + length : index);
    const start = resolve(from);
    const end = to === 'length' ? length : to === 'next' ? start + 1 : resolve(to);
    hasEnded = start === end;
    if (hasEnded) return [];
    const outOfBounds = (index: number): Error =>
      new JsonPathBoundsError(`array index out of bounds: index ${index}, length ${length}`);
    if (start < 0 || start >= length) throw outOfBounds(start);
    if (end < 0 || end > length) throw outOfBounds(end - 1);
    if (start > end)
      throw new JsonPathError(`starting index ${start} is greater than ending index ${end}`);
    if (stride <= 0) throw new JsonPathError('step must be > 0');
    return list.slice(start, end).filter((_item, index) => index % stride === 0);
  };
}

function filterList(list: Json, filter: Filter, context: Context): Json[] {
  if (!Array.isArray(list))
    throw new JsonPathError(`${typeOf(list)} is not array or slice and cannot be filtered`);
  const selected: Json[] = [];
  for (const item of list) {
    if (--context.budget.remaining < 0) return [];
    if (matches(item, filter, context)) selected.push(item);
  }
  return selected;
}

function matches(item: Json, { left, comparison }: Filter, context: Context): boolean {
  if (comparison === undefined) return exists(item, left, context);
  const operandAt = (path: Path): Value | undefined => {
    const values = evaluate(path, [item], context);
    if (values.length > 1) throw new JsonPathError('can only compare one element at a time');
    return values[0];
  };
  const actual = operandAt(left);
  const expected = actual === undefined ? undefined : operandAt(comparison.right);
  if (actual === undefined || expected === undefined) return false;
  return compare(actual, comparison.operator, expected);
}

/** As in kubectl, a path that fails counts as present, such as `@.ports[0]` for an empty list. */
function exists(item: Json, path: Path, context: Context): boolean {
  try {
    return evaluate(path, [item], context).length > 0;
  } catch (error) {
    if (error instanceof JsonPathError) return true;
    throw error;
  }
}

/** The results of a three-way comparison for which each operator holds. */
const operators: Readonly<Record<string, readonly number[]>> = {
  '==': [0],
  '!=': [-1, 1],
  '<': [-1],
  '<=': [-1, 0],
  '>': [1],
  '>=': [0, 1],
};

function holds(operator: string, order: number): boolean {
  const accepted = operators[operator];
  if (accepted === undefined) throw new JsonPathError(`unrecognized filter operator ${operator}`);
  return accepted.includes(order);
}

function compare(a: Value, operator: string, b: Value): boolean {
  const [x, y] = [plain(a), plain(b)];
  const isOrdering = operator !== '==' && operator !== '!=';
  if (typeof x === 'object' || typeof y === 'object' || (isOrdering && typeof x === 'boolean'))
    throw new JsonPathError(`invalid type for comparison: ${typeOf(a)} ${operator} ${typeOf(b)}`);
  if (typeOf(a) !== typeOf(b))
    throw new JsonPathError(`incompatible types for comparison: ${typeOf(a)} and ${typeOf(b)}`);
  const order =
    typeof x === 'string' && typeof y === 'string'
      ? Math.sign(compareUtf8(x, y))
      : Number(x > y) - Number(x < y);
  return holds(operator, order);
}

function typeOf(value: Value): string {
  if (value === null) return 'null';
  if (value instanceof FloatLiteral) return 'float';
  if (typeof value === 'object') return Array.isArray(value) ? 'list' : 'map';
  if (typeof value === 'number') return isFloat(value) ? 'float' : 'integer';
  return typeof value === 'bigint' ? 'integer' : typeof value;
}
