// Parses the JSONPath of kubectl and of printer columns
// (https://kubernetes.io/docs/reference/kubectl/jsonpath/). The documentation leaves much open, so
// test/cli/output/json-path.full.test.ts compares generated expressions with kubectl.

export class JsonPathError extends Error {}

/** As in Go, an integer and a float are different types, so `1.0` does not compare with `1`. */
export class FloatLiteral {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

export interface Slice {
  readonly type: 'slice';
  readonly from: number;
  /** `next` selects the one item at `from`, and `length` the rest of the list. */
  readonly to: number | 'next' | 'length';
  readonly stride: number;
}

export interface Filter {
  readonly type: 'filter';
  readonly left: Path;
  /** Without a comparison, the filter selects the items in which `left` exists. */
  readonly comparison?: { readonly operator: string; readonly right: Path };
}

export type Step =
  | { readonly type: 'field'; readonly name: string }
  /** A quoted member, as in `['metadata.name']`. Kubernetes reads it as a path. */
  | { readonly type: 'quoted'; readonly text: string; readonly path: Path }
  | { readonly type: 'wildcard' | 'descendants' }
  | { readonly type: 'union'; readonly paths: readonly Path[] }
  | { readonly type: 'text'; readonly text: string }
  | { readonly type: 'constant'; readonly value: bigint | boolean | FloatLiteral }
  /** `range` and `end` belong to templates. Any other word is an error when it is evaluated. */
  | { readonly type: 'word'; readonly word: string }
  | Slice
  | Filter;

export type Path = readonly Step[];

/** Limits the length of a path. JsonPathBudget limits the work of evaluating it. */
const maxPathLength = 4_096;

/** Parses the text between a pair of braces. */
export function parsePath(text: string): Path {
  if (text.length > maxPathLength)
    throw new JsonPathError(`longer than ${maxPathLength} characters`);
  return parseAction(`${text}}`).path;
}

/** Parses the text that follows an opening brace. `rest` is what follows the closing brace. */
export function parseAction(text: string): { path: Path; rest: string } {
  const path: Step[] = [];
  let rest = text;
  while (!rest.startsWith('}')) {
    if (rest.startsWith('..') && path.at(-1)?.type === 'descendants')
      throw new JsonPathError('invalid multiple recursive descent');
    const [token, steps] = readToken(rest);
    path.push(...steps);
    rest = rest.slice(token.length);
  }
  return { path, rest: rest.slice(1) };
}

/** A backslash includes the next character in the name, as in `app\.kubernetes\.io/name`. */
const name = String.raw`(?:\\[^]|[^ \t\r\n.,[\]$@{}\\])*`;
const quoted = String.raw`"[^\n]*?(?<!\\)"|'[^\n]*?(?<!\\)'`;
/** Only the first string of a filter may contain a closing parenthesis. */
const condition = String.raw`[^\n)"']*(?:"(?:[^\n"]|(?<=\\)")*(?<!\\)"[^\n)]*|'(?:[^\n']|(?<=\\)')*(?<!\\)'[^\n)]*)?`;

const fail = (message: string): never => {
  throw new JsonPathError(message);
};

/** The first pattern that matches decides. Its function gets the first group of the match. */
const tokens = (
  [
    // `@` and `$` both stand for the current value.
    ['[ @$]', () => []],
    [String.raw`\.\.((?=[\p{L}\p{Nd}_])${name})?`, parseDescent],
    [String.raw`\.(${name})`, (text) => [parseField(text)]],
    [String.raw`\[\?\((${condition})\)\]`, (text) => [parseFilter(text)]],
    [String.raw`\[\?\(`, () => fail('unterminated filter')],
    [String.raw`\[([^\n\]]*)\]`, parseBracket],
    [String.raw`\[`, () => fail('unterminated array')],
    [`(${quoted})`, (text) => [{ type: 'text', text: unquote(text) }]],
    [`["']`, () => fail('unterminated quoted string')],
    [String.raw`([-+\d][\d.]*)`, (text) => [{ type: 'constant', value: parseNumber(text) }]],
    [String.raw`([\p{L}_][^ \t\r\n.,[\]$@{}]*)`, (text) => [parseWord(text)]],
    [String.raw`$|[\r\n]`, () => fail('unclosed action')],
  ] satisfies [string, (text: string) => Path][]
).map(([source, parse]) => ({ pattern: new RegExp(`^(?:${source})`, 'u'), parse }));

function readToken(text: string): [token: string, steps: Path] {
  for (const { pattern, parse } of tokens) {
    const [token, content = ''] = pattern.exec(text) ?? [];
    if (token !== undefined) return [token, parse(content)];
  }
  return fail(`unrecognized character in action: ${JSON.stringify(text.charAt(0))}`);
}

function parseDescent(field: string): Path {
  return field === '' ? [{ type: 'descendants' }] : [{ type: 'descendants' }, parseField(field)];
}

const parseField = (text: string): Step =>
  text === '*' ? { type: 'wildcard' } : { type: 'field', name: text.replaceAll('\\', '') };

const parseWord = (word: string): Step =>
  word === 'true' || word === 'false'
    ? { type: 'constant', value: word === 'true' }
    : { type: 'word', word };

function parseNumber(text: string): bigint | FloatLiteral {
  if (/^[-+]?\d+$/.test(text) && isInt64(BigInt(text))) return BigInt(text);
  const value = Number(text);
  return Number.isFinite(value) ? new FloatLiteral(value) : fail(`cannot parse number ${text}`);
}

const isInt64 = (value: bigint): boolean => BigInt.asIntN(64, value) === value;

function parseBracket(text: string): Path {
  if (text.includes(',')) {
    const members = text.split(',').map((member) => member.replace(/^ +| +$/g, ''));
    return [{ type: 'union', paths: members.map((member) => parsePath(`[${member}]`)) }];
  }
  const [, member] = /^'([^']*)'$/.exec(text) ?? [];
  if (member !== undefined)
    return [{ type: 'quoted', text: member, path: parsePath(`.${member}`) }];
  const match = /^(-?\d+)?(?:(:)(-?\d+)?(?::(-?\d+)?)?)?$/.exec(text === '*' ? ':' : text);
  if (match === null) return fail(`invalid array index ${text}`);
  // The default of `from` makes `[]` the first item.
  const [, from = '0', colon, to, stride = '1'] = match;
  const end = colon === undefined ? 'next' : to === undefined ? 'length' : Number(to);
  return [{ type: 'slice', from: Number(from), to: end, stride: Number(stride) }];
}

function parseFilter(text: string): Filter {
  const [, left, operator, right] = /^([^!<>=]+)([!<>=]+)(.+)$/s.exec(text) ?? [];
  if (left === undefined || operator === undefined || right === undefined)
    return { type: 'filter', left: parsePath(text) };
  const comparison = { operator, right: parsePath(right) };
  return { type: 'filter', left: parsePath(left), comparison };
}

const simpleEscapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
};

/** Decodes the escapes of a Go string. An octal or `\x` escape stands for one byte of UTF-8. */
function unquote(literal: string): string {
  const quote = literal.charAt(0);
  const invalid = (): never => fail(`invalid string ${literal}`);
  const pattern =
    /((?:\\x[\da-fA-F]{2}|\\[0-3][0-7]{2})+)|\\(u[\da-fA-F]{4}|U[\da-fA-F]{8})|\\(.?)|["']/gs;
  const decode = (match: string, bytes?: string, unicode?: string, letter?: string): string => {
    if (bytes !== undefined) return decodeBytes(bytes);
    if (unicode !== undefined) {
      const code = Number.parseInt(unicode.slice(1), 16);
      const isSurrogate = code >= 0xd800 && code <= 0xdfff;
      return code > 0x10ffff || isSurrogate ? invalid() : String.fromCodePoint(code);
    }
    if (letter === undefined) return match === quote ? invalid() : match;
    return letter === quote ? quote : (simpleEscapes[letter] ?? invalid());
  };
  return literal.slice(1, -1).replace(pattern, decode);
}

function decodeBytes(escapes: string): string {
  const bytes = escapes
    .split('\\')
    .slice(1)
    .map((it) => (it.startsWith('x') ? Number.parseInt(it.slice(1), 16) : Number.parseInt(it, 8)));
  return new TextDecoder().decode(Uint8Array.from(bytes));
}
