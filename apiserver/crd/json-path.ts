// JSONPath as used by kubectl and printer columns, following client-go's util/jsonpath. Supports
// `.spec.items[0].name`, `.status.conditions[?(@.type=="Ready")].status`,
// `.metadata.annotations.a\.b`, `[*]`, `['x']`, slices, unions and `..name`.
import { compareAscending } from '../../runtime/compare.js';
import { ownValue } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, isJsonNumber } from '../apimachinery/kube-object.js';

export class JsonPathError extends Error {}

type Step =
  | { readonly type: 'field'; readonly name: string }
  | { readonly type: 'index'; readonly index: number }
  | {
      readonly type: 'slice';
      readonly from: number;
      readonly to: number | undefined;
      readonly stride: number;
    }
  | { readonly type: 'all' }
  | { readonly type: 'descendants' }
  | { readonly type: 'filter'; readonly filter: Filter };

/** `[a,b]` yields the results of `a` for all values, and then those of `b`. */
interface Union {
  readonly type: 'union';
  readonly paths: readonly Path[];
}

type Path = readonly (Step | Union)[];

interface Filter {
  readonly left: Operand;
  /** `exists` uses only `left`. */
  readonly operator: '==' | '!=' | '<' | '<=' | '>' | '>=' | 'exists';
  readonly right: Operand;
}

type Operand =
  | { readonly type: 'value'; readonly value: Json }
  | { readonly type: 'path'; readonly path: JsonPath };

/** Returns the matching values. Returns none if the evaluation exceeds its step budget. */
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

/** Limits the length of a path. JsonPathBudget limits the work of evaluating it. */
const maxPathLength = 4_096;

/**
 * Compiles a JSONPath. With `checksBounds`, evaluating an index beyond the end of an array throws
 * a JsonPathError, as in kubectl.
 * @throws JsonPathError if the path is invalid or too long.
 */
export function parseJsonPath(text: string, { checksBounds = false } = {}): JsonPath {
  if (text.length > maxPathLength)
    throw new JsonPathError(`longer than ${maxPathLength} characters`);
  const path = new Parser(text).parseSteps();
  return (root, budget = new JsonPathBudget()) => {
    const results = evaluate(path, [root], budget, checksBounds);
    return budget.remaining < 0 ? [] : results;
  };
}

function evaluate(
  path: Path,
  roots: Json[],
  budget: JsonPathBudget,
  checksBounds: boolean,
): Json[] {
  let results = roots;
  for (const step of path) {
    const values = results;
    if (step.type === 'union') {
      results = step.paths.flatMap((member) => evaluate(member, values, budget, checksBounds));
      continue;
    }
    results = [];
    for (const value of values) {
      if (--budget.remaining < 0) return [];
      if (checksBounds && step.type === 'index') checkBounds(value, step.index);
      applyStep(value, step, results, budget);
    }
  }
  return results;
}

function checkBounds(value: Json, index: number): void {
  if (Array.isArray(value) && value.at(index) === undefined)
    throw new JsonPathError(`array index out of bounds: index ${index}, length ${value.length}`);
}

function applyStep(value: Json, step: Step, results: Json[], budget: JsonPathBudget): void {
  switch (step.type) {
    case 'field': {
      const child = isJsonObject(value) ? ownValue(value, step.name) : undefined;
      if (child !== undefined) results.push(child);
      return;
    }
    case 'index': {
      const item = Array.isArray(value) ? value.at(step.index) : undefined;
      if (item !== undefined) results.push(item);
      return;
    }
    case 'slice':
      if (!Array.isArray(value)) return;
      collectAll(
        value.slice(step.from, step.to).filter((_item, index) => index % step.stride === 0),
        results,
        budget,
      );
      return;
    case 'all':
      collectAll(childValues(value), results, budget);
      return;
    case 'descendants':
      collectDescendants(value, results, budget);
      return;
    case 'filter':
      if (!Array.isArray(value)) return;
      for (const item of value) {
        if (--budget.remaining < 0) return;
        if (matchesFilter(item, step.filter, budget)) results.push(item);
      }
  }
}

function collectAll(values: readonly Json[], results: Json[], budget: JsonPathBudget): void {
  for (const value of values) {
    if (--budget.remaining < 0) return;
    results.push(value);
  }
}

/** Recursive descent: collects the value and all of its descendants in pre-order. */
function collectDescendants(value: Json, results: Json[], budget: JsonPathBudget): void {
  if (--budget.remaining < 0) return;
  results.push(value);
  if (typeof value !== 'object') return;
  for (const child of childValues(value)) {
    if (budget.remaining < 0) return;
    collectDescendants(child, results, budget);
  }
}

function childValues(value: Json): Json[] {
  if (Array.isArray(value)) return value;
  if (!isJsonObject(value)) return [];
  return Object.values(value).filter((child) => child !== undefined);
}

function matchesFilter(
  item: Json,
  { left, operator, right }: Filter,
  budget: JsonPathBudget,
): boolean {
  const actual = evaluateOperand(item, left, budget);
  if (operator === 'exists') return actual !== undefined;
  const expected = evaluateOperand(item, right, budget);
  if (actual === undefined || expected === undefined) return false;
  switch (operator) {
    case '==':
      return actual === expected;
    case '!=':
      return actual !== expected;
    default:
      return compare(actual, expected, operator);
  }
}

function compare(a: Json, b: Json, operator: '<' | '<=' | '>' | '>='): boolean {
  const areNumbers = isJsonNumber(a) && isJsonNumber(b);
  if (!areNumbers && !(typeof a === 'string' && typeof b === 'string')) return false;
  const order = compareAscending(a, b);
  // Equal values satisfy only the two-character operators, <= and >=.
  if (order === 0) return operator.length === 2;
  return operator.startsWith('<') ? order < 0 : order > 0;
}

const evaluateOperand = (item: Json, operand: Operand, budget: JsonPathBudget): Json | undefined =>
  operand.type === 'value' ? operand.value : operand.path(item, budget)[0];

class Parser {
  readonly #text: string;
  #position = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parseSteps(): Path {
    const steps: (Step | Union)[] = [];
    while (this.#position < this.#text.length) {
      const character = this.#text[this.#position];
      if (character === '[') steps.push(this.#parseBracket());
      else if (character === '.' && this.#text[this.#position + 1] === '.') {
        this.#position += 1;
        // A repeated recursive descent would only add duplicates.
        if (steps.at(-1)?.type !== 'descendants') steps.push({ type: 'descendants' });
      } else if (character === '.') this.#parseDot(steps);
      else if (character === '$' || character === '@') this.#position += 1;
      else steps.push(this.#parseName());
    }
    return steps;
  }

  /** Parses a dot. On its own it selects the whole object, and `.[0]` is an index. */
  #parseDot(steps: (Step | Union)[]): void {
    this.#position += 1;
    const next = this.#text[this.#position];
    if (next !== undefined && next !== '[' && next !== '.') steps.push(this.#parseName());
  }

  /** Parses a field name up to the next unescaped dot or bracket. */
  #parseName(): Step {
    let name = '';
    for (; this.#position < this.#text.length; this.#position++) {
      const character = this.#text.charAt(this.#position);
      if (character === '.' || character === '[') break;
      if (character === '\\') this.#position += 1;
      name += this.#text.charAt(this.#position);
    }
    return name === '*' ? { type: 'all' } : { type: 'field', name };
  }

  #parseBracket(): Step | Union {
    const end = this.#findClosingBracket();
    const inner = this.#text.slice(this.#position + 1, end).trim();
    this.#position = end + 1;
    if (inner === '*') return { type: 'all' };
    if (inner.startsWith('?(') && inner.endsWith(')'))
      return { type: 'filter', filter: parseFilter(inner.slice(2, -1)) };
    const quoted = unquote(inner);
    if (quoted !== undefined) return { type: 'field', name: quoted };
    if (/^-?\d+$/.test(inner)) return { type: 'index', index: Number(inner) };
    const members = inner.split(',').map((member) => member.trim());
    if (members.length > 1) return { type: 'union', paths: members.map(parseUnionMember) };
    const slice = /^(-?\d*):(-?\d*)(?::([1-9]\d*)?)?$/.exec(inner);
    if (slice === null) throw new JsonPathError(`invalid array index ${inner}`);
    const [, from = '', to = '', stride = '1'] = slice;
    return {
      type: 'slice',
      from: Number(from),
      to: to === '' ? undefined : Number(to),
      stride: Number(stride),
    };
  }

  /** Returns the index of the matching closing bracket, ignoring brackets inside quotes. */
  #findClosingBracket(): number {
    let depth = 0;
    let quote = '';
    for (let index = this.#position; index < this.#text.length; index++) {
      const character = this.#text.charAt(index);
      if (quote !== '') {
        if (character === '\\') index += 1;
        else if (character === quote) quote = '';
      } else if (character === '"' || character === "'") quote = character;
      else if (character === '[') depth += 1;
      else if (character === ']') {
        depth -= 1;
        if (depth === 0) return index;
      }
    }
    throw new JsonPathError('unterminated array');
  }
}

/** A quoted member is a path, as in `['metadata.name', 'status.capacity']`. */
const parseUnionMember = (text: string): Path =>
  new Parser(unquote(text) === undefined ? `[${text}]` : `.${text.slice(1, -1)}`).parseSteps();

function parseFilter(text: string): Filter {
  // Splits at the first comparison operator that is outside quotes.
  const match = /^((?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^=!<>"'])+)(==|!=|<=|>=|<|>)(.+)$/.exec(
    text.trim(),
  );
  const none: Operand = { type: 'value', value: null };
  if (match === null) return { left: parseOperand(text.trim()), operator: 'exists', right: none };
  const [, left = '', operator = '==', right = ''] = match;
  return {
    left: parseOperand(left.trim()),
    // Safe because the pattern matches only these operators.
    operator: operator as Filter['operator'],
    right: parseOperand(right.trim()),
  };
}

function parseOperand(text: string): Operand {
  if (text.startsWith('@')) return { type: 'path', path: parseJsonPath(text.slice(1)) };
  const quoted = unquote(text);
  if (quoted !== undefined) return { type: 'value', value: quoted };
  if (text === 'true' || text === 'false') return { type: 'value', value: text === 'true' };
  if (/^-?\d+(\.\d+)?$/.test(text)) return { type: 'value', value: Number(text) };
  throw new JsonPathError(`unrecognized identifier ${text}`);
}

function unquote(text: string): string | undefined {
  const match = /^(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)')$/.exec(text);
  if (match === null) return undefined;
  return (match[1] ?? match[2] ?? '').replaceAll(/\\(.)/g, '$1');
}
