// The JSONPath templates of `-o jsonpath`, and the single paths of `-o custom-columns` and
// `--sort-by` (https://kubernetes.io/docs/reference/kubectl/jsonpath/).
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import { parseAction, parsePath, type Path } from '../../apiserver/crd/json-path-parser.ts';
import {
  compilePath,
  formatResult,
  JsonPathBudget,
  JsonPathError,
  unknownWordError,
} from '../../apiserver/crd/json-path.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';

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
  const inner = text.replace(/^\{(.*)\}$/s, '$1').trim();
  if (!/^[^{}]+$/.test(inner))
    throw new JsonPathError(`expected a path such as .metadata.name, not ${JSON.stringify(text)}`);
  return compile(parsePath(inner.startsWith('.') ? inner : `.${inner}`));
}

/** A first word is a field. Any other is an error for every object, so it is reported before any request. */
function compile(written: Path): FieldPath {
  const [first, ...rest] = written;
  const path: Path =
    first?.type === 'word' ? [{ type: 'field', name: first.word }, ...rest] : written;
  const step = path.find((it) => it.type === 'word');
  if (step !== undefined) throw unknownWordError(step.word);
  const evaluate = compilePath(path, { prefersQuotedKeys: true });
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
}

/** Consumes the actions up to the `{end}` of the block. As in kubectl, the last `{end}` is optional. */
function parseBlock(actions: Path[]): Block {
  const parts: Template[] = [];
  let action = actions.shift();
  for (; action !== undefined && keywordOf(action) !== 'end'; action = actions.shift()) {
    if (keywordOf(action) === 'range') {
      const select = compile(action.slice(1));
      const printItem = concatenate(parseBlock(actions).parts);
      parts.push((root) => select(root).map(printItem).join(''));
    } else if (action.length === 0) {
      parts.push(printCurrentItem);
    } else {
      const select = compile(action);
      parts.push((root) => select(root).map(formatResult).join(' '));
    }
  }
  return { parts, hasEnd: action !== undefined };
}

/** Prints `{@}`. kubectl prints a null item of a range differently from a null field. */
const printCurrentItem: Template = (item) => (item === null ? '<no value>' : formatResult(item));

const keywordOf = ([first]: Path): string | undefined =>
  first?.type === 'word' ? first.word : undefined;

const concatenate =
  (parts: readonly Template[]): Template =>
  (root) =>
    parts.map((part) => part(root)).join('');
