// Expands the expressions of Flux's variable substitution, such as `${name:=default}`. They look
// like those of bash, but differ in details, so a test compares each form with `flux envsubst`.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution
import { fallBackOnError } from '../../fall-back-on-error.ts';

/** The message is the one that Flux gives. */
export class ExpressionError extends Error {
  /** The start of the invalid expression. */
  readonly excerpt: string;

  constructor(message: string, rest: string) {
    super(message);
    this.excerpt = /^[^}\n]{0,40}\}?/.exec(rest)?.[0] ?? '';
  }
}

/** The message completes "postBuild exceeds its limit:". */
export class ExpansionLimitError extends Error {}

/** No object can be larger than a request. */
const maxLength = 3 * 2 ** 20;
const maxNesting = 100;
/** The limit for a value's length times that of its pattern. */
const maxMatchSteps = 10_000_000;

function requireLength(length: number): void {
  if (length > maxLength) throw new ExpansionLimitError('the result is larger than 3 MiB');
}

/** `isNeeded` is false if the expression has a default, so that the variable may be undefined. */
export type Lookup = (name: string, isNeeded: boolean) => string;

/** Evaluation is deferred, so that an unused default does not look up its variables. */
type Value = () => string;

/** Flux treats `:+` and `:?` like `:-`. */
const defaultOperator = /:[-=+?]|=/y;

const toUpperCase = (text: string): string => text.toUpperCase();
const toLowerCase = (text: string): string => text.toLowerCase();

const caseOperators: Partial<Record<string, (value: string) => string>> = {
  '^': (value) => value.replace(/^./su, toUpperCase),
  '^^': toUpperCase,
  ',': (value) => value.replace(/^./su, toLowerCase),
  ',,': toLowerCase,
};

/** Flux leaves the value as it is if the replacement of a prefix or a suffix is empty. */
function replace(operator: string, value: string, from: string, to: string): string {
  if (operator === '/') return value.replace(from, () => to);
  if (operator === '//') {
    requireLength((value.split(from).length - 1) * to.length);
    return value.replaceAll(from, () => to);
  }
  if (to === '') return value;
  if (operator === '/#') return value.startsWith(from) ? to + value.slice(from.length) : value;
  return value.endsWith(from) ? value.slice(0, value.length - from.length) + to : value;
}

/** Positions count bytes. One that is not an integer leaves the value as it is. */
function substring(value: string, positionText: string, lengthText = String(2 ** 31)): string {
  if (![positionText, lengthText].every((it) => /^[-+]?\d+$/.test(it))) return value;
  const bytes = Buffer.from(value);
  const position = Number(positionText);
  const start = position < 0 ? Math.max(0, bytes.length + position) : position;
  return bytes.subarray(start, start + Number(lengthText)).toString();
}

const reverse = (text: string): string => Array.from(text).reverse().join('');

/** Returns a test of one character. Nothing matches an unclosed `[` or an invalid class. */
function compileToken(token: string): (character: string) => boolean {
  if (token === '?') return () => true;
  const literal = token.replace(/^\\(?=.)/su, '');
  if (!token.startsWith('[')) return (character) => character === literal;
  const expression = fallBackOnError(
    undefined,
    () => new RegExp(token.replace(/\\(?![\\\]])/g, ''), 'su'),
  );
  return (character) => expression?.test(character) === true;
}

/** A regular expression would need exponential time for a pattern with many stars. */
function trimPrefix(value: string, pattern: string, isLongest: boolean): string {
  if (value.length * pattern.length > maxMatchSteps)
    throw new ExpansionLimitError('a pattern is too long for its value');
  const characters = Array.from(value);
  // These are the lengths of the prefixes that match the tokens so far, in ascending order.
  let lengths = [0];
  for (const token of pattern.match(/\[[^\]]+\]|\\.|./gsu) ?? []) {
    const [shortest] = lengths;
    if (shortest === undefined) return value;
    const matches = compileToken(token);
    lengths =
      token === '*'
        ? Array.from({ length: characters.length - shortest + 1 }, (_, index) => shortest + index)
        : lengths
            .filter((it) => it < characters.length && matches(characters[it] ?? ''))
            .map((it) => it + 1);
  }
  return characters.slice(lengths.filter((it) => it > 0).at(isLongest ? -1 : 0) ?? 0).join('');
}

/** Flux reverses the pattern of a suffix too, so a class such as `[a-z]` does not work in it. */
function trim(operator: string, value: string, pattern: string): string {
  const isLongest = operator.length === 2;
  if (operator.startsWith('#')) return trimPrefix(value, pattern, isLongest);
  return reverse(trimPrefix(reverse(value), reverse(pattern), isLongest));
}

class Parser {
  readonly #text: string;
  readonly #lookup: Lookup;
  #position = 0;
  /** Where the outermost current expression starts. */
  #start = 0;
  #depth = 0;

  constructor(text: string, lookup: Lookup) {
    this.#text = text;
    this.#lookup = lookup;
  }

  expand(): string {
    let result = '';
    while (this.#position < this.#text.length) {
      this.#start = this.#position;
      if (this.#take(/\$\$/y)) result += '$';
      else if (this.#take(/\$\{/y)) result += this.#readExpression()();
      else result += this.#take(/[^$]+|\$/y);
      requireLength(result.length - this.#position);
    }
    return result;
  }

  /** Consumes and returns the match at the current position, or `''`. */
  #take(stickyPattern: RegExp): string {
    stickyPattern.lastIndex = this.#position;
    const match = stickyPattern.exec(this.#text)?.[0] ?? '';
    this.#position += match.length;
    return match;
  }

  #require(stickyPattern: RegExp, message: string): string {
    const match = this.#take(stickyPattern);
    if (match === '') throw new ExpressionError(message, this.#text.slice(this.#start));
    return match;
  }

  /** Reads what follows `${`, including the closing brace. */
  #readExpression(): Value {
    this.#depth += 1;
    if (this.#depth > maxNesting)
      throw new ExpansionLimitError(`an expression has more than ${maxNesting} levels`);
    const isLength = this.#take(/#/y) !== '';
    const name = this.#require(/[\p{L}\p{Nd}_]+/uy, 'unable to parse variable name');
    const variable = (): string => this.#lookup(name, true);
    const value = isLength
      ? () => String(Buffer.byteLength(variable()))
      : this.#readOperation(name, variable);
    this.#require(/\}/y, value === variable ? 'missing closing brace' : 'bad substitution');
    this.#depth -= 1;
    return value;
  }

  #readOperation(name: string, variable: Value): Value {
    if (this.#take(defaultOperator)) {
      const parts: Value[] = [];
      while (this.#text[this.#position] !== '}')
        parts.push(this.#readArgument(/(?:(?!\$\{)[^}])+/y));
      return () => this.#lookup(name, false) || parts.map((part) => part()).join('');
    }
    if (this.#take(/:/y)) {
      const position = this.#readArgument(/(?:(?!\$\{)[^:}])+/y);
      const length = this.#take(/:/y) ? this.#readArgument(/(?:(?!\$\{)[^}])+/y) : undefined;
      return () => substring(variable(), position(), length?.());
    }
    const changeCase = caseOperators[this.#take(/\^\^?|,,?/y)];
    if (changeCase !== undefined) return () => changeCase(variable());
    const trimOperator = this.#take(/##?|%%?/y);
    if (trimOperator !== '') {
      const pattern = this.#readArgument(/(?:(?!\$\{)[^}])+/y);
      return () => trim(trimOperator, variable(), pattern());
    }
    const replaceOperator = this.#take(/\/[/#%]?/y);
    return replaceOperator === '' ? variable : this.#readReplacement(replaceOperator, variable);
  }

  #readReplacement(operator: string, variable: Value): Value {
    const unescape = (text: string): string => text.replace(/\\([\\/])|\$(\$)/g, '$1$2');
    const from = this.#readArgument(/(?:\\[\\/]|\$\$|(?!\$\{)[^/])+/y, unescape);
    this.#require(/\//y, 'bad substitution');
    const to =
      this.#text[this.#position] === '}'
        ? () => ''
        : this.#readArgument(/(?:\$\$|(?!\$\{)[^}])+/y, unescape);
    return () => replace(operator, variable(), from(), to());
  }

  /** An argument is either a nested expression or a literal. */
  #readArgument(literal: RegExp, decode = (text: string) => text): Value {
    if (this.#take(/\$\{/y)) return this.#readExpression();
    const text = decode(this.#require(literal, 'unable to parse substitution within function'));
    return () => text;
  }
}

/** @throws ExpressionError or ExpansionLimitError */
export const envsubst = (text: string, lookup: Lookup): string => new Parser(text, lookup).expand();
