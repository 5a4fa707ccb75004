// JSONPath as used by kubectl and printer columns, following client-go's util/jsonpath. Supports
// `.spec.items[0].name`, `.status.conditions[?(@.type=="Ready")].status`,
// `.metadata.annotations.a\.b`, `[*]`, `['x']`, slices, unions and `..name`.
import { compareAscending } from '../../runtime/compare.js';
import { isJsonObject, type Json } from '../apimachinery/kube-object.js';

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
  | { readonly type: 'below' }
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
export type JsonPath = (root: Json, steps?: JsonPathBudget) => Json[];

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
  const path = new Parser(text).steps();
  return (root, steps = new JsonPathBudget()) => {
    const found = evaluate(path, [root], steps, checksBounds);
    return steps.remaining < 0 ? [] : found;
  };
}

function evaluate(path: Path, roots: Json[], steps: JsonPathBudget, checksBounds: boolean): Json[] {
  let found = roots;
  for (const step of path) {
    const values = found;
    if (step.type === 'union') {
      found = step.paths.flatMap((member) => evaluate(member, values, steps, checksBounds));
      continue;
    }
    found = [];
    for (const value of values) {
      if (--steps.remaining < 0) return [];
      if (checksBounds && step.type === 'index') checkBounds(value, step.index);
      applyStep(value, step, found, steps);
    }
  }
  return found;
}

function checkBounds(value: Json, index: number): void {
  if (Array.isArray(value) && value.at(index) === undefined)
    throw new JsonPathError(`array index out of bounds: index ${index}, length ${value.length}`);
}

function applyStep(value: Json, step: Step, found: Json[], steps: JsonPathBudget): void {
  switch (step.type) {
    case 'field': {
      const child =
        isJsonObject(value) && Object.hasOwn(value, step.name) ? value[step.name] : undefined;
      if (child !== undefined) found.push(child);
      return;
    }
    case 'index': {
      const item = Array.isArray(value) ? value.at(step.index) : undefined;
      if (item !== undefined) found.push(item);
      return;
    }
    case 'slice':
      if (!Array.isArray(value)) return;
      collectAll(
        value.slice(step.from, step.to).filter((_item, at) => at % step.stride === 0),
        found,
        steps,
      );
      return;
    case 'all':
      collectAll(childValues(value), found, steps);
      return;
    case 'below':
      collectDescendants(value, found, steps);
      return;
    case 'filter':
      if (!Array.isArray(value)) return;
      for (const item of value) {
        if (--steps.remaining < 0) return;
        if (matchesFilter(item, step.filter, steps)) found.push(item);
      }
  }
}

function collectAll(values: readonly Json[], found: Json[], steps: JsonPathBudget): void {
  for (const value of values) {
    if (--steps.remaining < 0) return;
    found.push(value);
  }
}

/** Recursive descent: collects the value and all of its descendants in pre-order. */
function collectDescendants(value: Json, found: Json[], steps: JsonPathBudget): void {
  if (--steps.remaining < 0) return;
  found.push(value);
  if (typeof value !== 'object') return;
  for (const child of childValues(value)) {
    if (steps.remaining < 0) return;
    collectDescendants(child, found, steps);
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
  steps: JsonPathBudget,
): boolean {
  const found = evaluateOperand(item, left, steps);
  if (operator === 'exists') return found !== undefined;
  const expected = evaluateOperand(item, right, steps);
  if (found === undefined || expected === undefined) return false;
  switch (operator) {
    case '==':
      return found === expected;
    case '!=':
      return found !== expected;
    default:
      return compare(found, expected, operator);
  }
}

function compare(a: Json, b: Json, operator: '<' | '<=' | '>' | '>='): boolean {
  const areNumbers = isNumber(a) && isNumber(b);
  if (!areNumbers && !(typeof a === 'string' && typeof b === 'string')) return false;
  const order = compareAscending(a, b);
  if (order === 0) return operator.length === 2;
  return operator.startsWith('<') ? order < 0 : order > 0;
}

const isNumber = (value: Json): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

const evaluateOperand = (item: Json, operand: Operand, steps: JsonPathBudget): Json | undefined =>
  operand.type === 'value' ? operand.value : operand.path(item, steps)[0];

class Parser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  steps(): Path {
    const steps: (Step | Union)[] = [];
    while (this.#at < this.#text.length) {
      const character = this.#text[this.#at];
      if (character === '[') steps.push(this.#bracket());
      else if (character === '.' && this.#text[this.#at + 1] === '.') {
        this.#at += 1;
        // A repeated recursive descent would only add duplicates.
        if (steps.at(-1)?.type !== 'below') steps.push({ type: 'below' });
      } else if (character === '.') this.#dot(steps);
      else if (character === '$' || character === '@') this.#at += 1;
      else steps.push(this.#name());
    }
    return steps;
  }

  /** Parses a dot. On its own it selects the whole object, and `.[0]` is an index. */
  #dot(steps: (Step | Union)[]): void {
    this.#at += 1;
    const next = this.#text[this.#at];
    if (next !== undefined && next !== '[' && next !== '.') steps.push(this.#name());
  }

  /** Parses a field name up to the next unescaped dot or bracket. */
  #name(): Step {
    let name = '';
    for (; this.#at < this.#text.length; this.#at++) {
      const character = this.#text.charAt(this.#at);
      if (character === '.' || character === '[') break;
      if (character === '\\') this.#at += 1;
      name += this.#text.charAt(this.#at);
    }
    return name === '*' ? { type: 'all' } : { type: 'field', name };
  }

  #bracket(): Step | Union {
    const end = this.#closing();
    const inner = this.#text.slice(this.#at + 1, end).trim();
    this.#at = end + 1;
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
  #closing(): number {
    let depth = 0;
    let quote = '';
    for (let at = this.#at; at < this.#text.length; at++) {
      const character = this.#text.charAt(at);
      if (quote !== '') {
        if (character === '\\') at += 1;
        else if (character === quote) quote = '';
      } else if (character === '"' || character === "'") quote = character;
      else if (character === '[') depth += 1;
      else if (character === ']') {
        depth -= 1;
        if (depth === 0) return at;
      }
    }
    throw new JsonPathError('unterminated array');
  }
}

/** A quoted member is a path, as in `['metadata.name', 'status.capacity']`. */
const parseUnionMember = (text: string): Path =>
  new Parser(unquote(text) === undefined ? `[${text}]` : `.${text.slice(1, -1)}`).steps();

function parseFilter(text: string): Filter {
  const split = /^((?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^=!<>"'])+)(==|!=|<=|>=|<|>)(.+)$/.exec(
    text.trim(),
  );
  const none: Operand = { type: 'value', value: null };
  if (split === null) return { left: operand(text.trim()), operator: 'exists', right: none };
  const [, left = '', operator = '==', right = ''] = split;
  return {
    left: operand(left.trim()),
    // Safe because the pattern matches only these operators.
    operator: operator as Filter['operator'],
    right: operand(right.trim()),
  };
}

function operand(text: string): Operand {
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
