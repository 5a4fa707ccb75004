// The JSONPath templates of `-o jsonpath`, and the single paths of `-o custom-columns` and
// `--sort-by` (https://kubernetes.io/docs/reference/kubectl/jsonpath/).
import type { Json } from '../../apiserver/apimachinery/kube-object.js';
import { parseAction, parsePath, type Path } from '../../apiserver/crd/json-path-parser.js';
import {
  compilePath,
  formatResult,
  JsonPathBudget,
  JsonPathError,
  unknownWordError,
} from '../../apiserver/crd/json-path.js';
import { UsageError } from '../../runtime/flag-parser.js';

export type FieldPath = (root: Json) => Json[];
export type Template = (root: Json) => string;

/** Compiles the value of a flag, and reports an invalid one as a UsageError. */
export function compileFlag<T>(flag: string, parse: (text: string) => T, text: string): T {
  if (text === '') throw new UsageError(`${flag} needs a value: ${flag}=...`);
  try {
    return parse(text);
  } catch (error) {
    throw error instanceof JsonPathError ? new UsageError(`${flag}: ${error.message}`) : error;
  }
}

/** Compiles `{.a.b}`, in which the braces and the first dot are optional. */
export function parseFieldPath(text: string): FieldPath {
  const inner = text.replace(/^\{(.*)\}$/s, '$1');
  if (!/^[^{}]+$/.test(inner))
    throw new JsonPathError(`expected a path such as .metadata.name, not ${JSON.stringify(text)}`);
  return compile(parsePath(inner.startsWith('.') ? inner : `.${inner}`));
}

/** A word is an error for every object, so it is reported before any request is sent. */
function compile(path: Path): FieldPath {
  const step = path.find((it) => it.type === 'word');
  if (step !== undefined) throw unknownWordError(step.word);
  const evaluate = compilePath(path);
  return (root) => evaluate(root, new JsonPathBudget(Infinity));
}

/** @throws JsonPathError if the template is invalid. */
export function parseTemplate(text: string): Template {
  const actions = splitActions(text);
  const { parts, hasEnd } = parseBlock(actions);
  if (hasEnd) throw new JsonPathError('{end} has no {range}');
  return concatenate(parts);
}

/** The text between two actions becomes an action that yields it. */
function splitActions(template: string): Path[] {
  const actions: Path[] = [];
  let rest = template;
  for (let brace = rest.indexOf('{'); brace >= 0; brace = rest.indexOf('{')) {
    const action = parseAction(rest.slice(brace + 1));
    actions.push([{ type: 'text', text: rest.slice(0, brace) }], action.path);
    rest = action.rest;
  }
  return [...actions, [{ type: 'text', text: rest }]];
}

interface Block {
  readonly parts: readonly Template[];
  /** Whether an `{end}` closed the block, and not the end of the template. */
  readonly hasEnd: boolean;
  /** The parts that follow the block's last nested range. */
  readonly tail: readonly Template[];
}

/** Consumes the actions up to the `{end}` of the block. */
function parseBlock(actions: Path[]): Block {
  const parts: Template[] = [];
  let tailStart = 0;
  let action = actions.shift();
  for (; action !== undefined && keywordOf(action) !== 'end'; action = actions.shift()) {
    if (keywordOf(action) === 'range') {
      const body = parseBlock(actions);
      tailStart = parts.push(compileRange(action.slice(1), concatenate(body.parts)));
      // As in kubectl, the last `{end}` is optional, and without it the tail also runs for the root.
      if (!body.hasEnd) parts.push(...body.tail);
    } else {
      parts.push(compileAction(action));
    }
  }
  return { parts, hasEnd: action !== undefined, tail: parts.slice(tailStart) };
}

/** As in kubectl, the body of an empty range runs once for null, which can only make it fail. */
function compileRange(path: Path, printItem: Template): Template {
  const select = compile(path);
  return (root) => {
    if (root === null && (path.length === 0 || startsWithIndex(path))) throw notAListError();
    const items = select(root);
    if (items.length === 0) printItem(null);
    return items.map(printItem).join('');
  };
}

/** The root is null only inside a range. kubectl treats that differently from a null field. */
function compileAction(path: Path): Template {
  const select = compile(path);
  return (root) => {
    if (root === null && path.length === 0) return '<no value>';
    if (root === null && startsWithIndex(path)) throw notAListError();
    return select(root).map(formatResult).join(' ');
  };
}

const startsWithIndex = ([first]: Path): boolean =>
  first?.type === 'slice' || (first?.type === 'union' && first.paths.some(startsWithIndex));

const notAListError = (): JsonPathError =>
  new JsonPathError('the range has no item, or a null one, where its body needs a list');

const keywordOf = ([first]: Path): string | undefined =>
  first?.type === 'word' ? first.word : undefined;

const concatenate =
  (parts: readonly Template[]): Template =>
  (root) =>
    parts.map((part) => part(root)).join('');
