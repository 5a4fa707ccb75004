// The JSONPath templates of `-o jsonpath`, and the single paths of `-o custom-columns` and
// `--sort-by` (https://kubernetes.io/docs/reference/kubectl/jsonpath/).
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.js';
import { JsonPathBudget, JsonPathError, parseJsonPath } from '../../apiserver/crd/json-path.js';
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
  const inner = text.replace(/^\{(.*)\}$/s, '$1').trim();
  // Escapes and bracketed parts may contain any character, so they are left out of this check.
  const unexpected = /[\s,{}\]'"]/.exec(inner.replace(/\\.|\[.*\]/gs, ''))?.[0];
  if (unexpected !== undefined)
    throw new JsonPathError(`unexpected ${JSON.stringify(unexpected)} in ${JSON.stringify(text)}`);
  const path = parseJsonPath(inner, { checksBounds: true });
  return (root) => path(root, new JsonPathBudget(Infinity));
}

/** Matches plain text, an action in braces, or the brace of an action that does not end. */
const tokenPattern = /[^{]+|\{(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^}"'])*\}|\{/gs;

/** @throws JsonPathError if the template is invalid. */
export const parseTemplate = (text: string): Template =>
  parseBlock([...(text.match(tokenPattern) ?? [])], false);

/** Consumes tokens up to the `{end}` of the block. As in kubectl, a final `{end}` is optional. */
function parseBlock(tokens: string[], isRange: boolean): Template {
  const parts: Template[] = [];
  for (let token = tokens.shift(); token !== undefined; token = tokens.shift()) {
    if (token === '{') throw new JsonPathError('unclosed action');
    if (!/^\{\s*end\s*\}$/.test(token)) parts.push(parsePart(token, tokens));
    else if (isRange) break;
    else throw new JsonPathError('{end} has no {range}');
  }
  return (root) => parts.map((part) => part(root)).join('');
}

function parsePart(token: string, remainingTokens: string[]): Template {
  if (!token.startsWith('{')) return () => token;
  const action = token.slice(1, -1).trim();
  if (/^(["']).*\1$/s.test(action)) {
    const text = unescape(action.slice(1, -1));
    return () => text;
  }
  if (/^range\s/.test(action)) {
    const items = parseFieldPath(action.slice('range'.length));
    const body = parseBlock(remainingTokens, true);
    return (root) => items(root).map(body).join('');
  }
  const path = parseFieldPath(action);
  return (root) => path(root).map(formatResult).join(' ');
}

function unescape(text: string): string {
  // JSON has no `\'`, and needs the double quotes of a single-quoted string escaped.
  const json = text.replace(/\\.|"/gs, (it) => (it === "\\'" ? "'" : it === '"' ? '\\"' : it));
  try {
    return String(JSON.parse(`"${json}"`));
  } catch (cause) {
    throw new JsonPathError(`invalid string "${text}"`, { cause });
  }
}

const formatResult = (value: Json): string => (typeof value === 'string' ? value : goJson(value));

/** Go sorts the keys of a map, and escapes the characters that are special in HTML. */
function goJson(value: Json): string {
  if (Array.isArray(value)) return `[${value.map(goJson).join(',')}]`;
  if (isJsonObject(value))
    return `{${sortedEntries(value)
      .map(([key, child]) => `${goJson(key)}:${goJson(child)}`)
      .join(',')}}`;
  return stringifyJson(value).replace(
    /[<>&\u2028\u2029]/g,
    (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export const sortedEntries = (object: Readonly<Record<string, Json | undefined>>) =>
  Object.keys(object)
    .sort()
    .map((key) => [key, object[key] ?? null] as const);
