// A strict, lossless JSON parser. Unlike JSON.parse, it keeps integers beyond 2^53 as bigint,
// bounds nesting, reports duplicate keys with their paths, and uses Go's error messages.
import {
  endOfHexDigits,
  endOfString,
  decodeStringLiteral,
  shortEscapes,
  keyPath,
  setKey,
  JsonSyntaxError,
  unexpectedCharacter,
  unexpectedEnd,
  integerFromText,
} from './util.ts';
import type { Json, JsonObject } from '../kube-object.ts';
import {
  backslash,
  closeBrace,
  closeBracket,
  colon,
  comma,
  minus,
  openBrace,
  openBracket,
  quote,
} from './char-codes.ts';

/**
 * Duplicates are limited in count and total length, because one path can be as long as the body.
 */
const maxDuplicates = 1_000;
const maxReportedLength = 64 * 1024;

/** A regular expression skips long runs of whitespace ten times faster than a loop. */
const whitespace = /[ \n\r\t]*/y;
const shortWhitespaceRun = 100;

const isDigit = (code: number): boolean => code >= 0x30 && code <= 0x39;

/** A whole number that was written with a fraction or an exponent, such as `45.0` or `8e1`. */
export interface WholeFloat {
  readonly path: readonly (string | number)[];
  readonly literal: string;
}

const maxWholeFloats = 1_000;

export class JsonParser {
  readonly #text: string;
  readonly #maxDepth: number;
  readonly #onDuplicate: ((path: string) => void) | undefined;
  readonly #wholeFloats: WholeFloat[] | undefined;
  /** The key or index at each depth. Only the first `#depth` entries are current. */
  readonly #path: (string | number)[] = [];
  #offset = 0;
  #depth = 0;
  #duplicates = 0;
  #reportedLength = 0;

  constructor(
    text: string,
    maxDepth: number,
    onDuplicate: ((path: string) => void) | undefined,
    wholeFloats?: WholeFloat[],
  ) {
    this.#wholeFloats = wholeFloats;
    this.#text = text;
    this.#maxDepth = maxDepth;
    this.#onDuplicate = onDuplicate;
  }

  parse(): Json {
    const value = this.#value();
    this.#skipWhitespace();
    if (this.#offset < this.#text.length) throw this.#unexpected('after top-level value');
    return value;
  }

  #value(): Json {
    this.#skipWhitespace();
    const code = this.#text.charCodeAt(this.#offset);
    switch (code) {
      case quote:
        return this.#string();
      case openBrace:
        return this.#object();
      case openBracket:
        return this.#array();
      case 0x74:
        return this.#literal('true', true);
      case 0x66:
        return this.#literal('false', false);
      case 0x6e:
        return this.#literal('null', null);
      default:
        if (code === minus || isDigit(code)) return this.#number();
        throw this.#unexpected('looking for beginning of value');
    }
  }

  #object(): JsonObject {
    this.#enter();
    const object: JsonObject = {};
    this.#offset++;
    this.#skipWhitespace();
    if (this.#text.charCodeAt(this.#offset) === closeBrace) return this.#leave(object);
    for (;;) {
      if (this.#text.charCodeAt(this.#offset) !== quote)
        throw this.#unexpected('looking for beginning of object key string');
      const key = this.#string();
      this.#skipWhitespace();
      if (this.#text.charCodeAt(this.#offset) !== colon) throw this.#unexpected('after object key');
      this.#offset++;
      this.#path[this.#depth - 1] = key;
      if (Object.hasOwn(object, key)) this.#reportDuplicate();
      setKey(object, key, this.#value());
      this.#skipWhitespace();
      const code = this.#text.charCodeAt(this.#offset);
      if (code === closeBrace) return this.#leave(object);
      if (code !== comma) throw this.#unexpected('after object key:value pair');
      this.#offset++;
      this.#skipWhitespace();
    }
  }

  #array(): Json[] {
    this.#enter();
    this.#offset++;
    this.#skipWhitespace();
    if (this.#text.charCodeAt(this.#offset) === closeBracket) return this.#leave([]);
    this.#path[this.#depth - 1] = 0;
    // A first push() allocates 17 slots, which is much garbage for 400,000 one-element arrays.
    const array: Json[] = [this.#value()];
    for (;;) {
      this.#skipWhitespace();
      const code = this.#text.charCodeAt(this.#offset);
      if (code === closeBracket) return this.#leave(array);
      if (code !== comma) throw this.#unexpected('after array element');
      this.#offset++;
      this.#path[this.#depth - 1] = array.length;
      array.push(this.#value());
    }
  }

  #enter(): void {
    if (++this.#depth > this.#maxDepth)
      throw new JsonSyntaxError('exceeded max depth', this.#offset);
  }

  #leave<T>(value: T): T {
    this.#depth--;
    this.#offset++;
    return value;
  }

  #string(): string {
    const text = this.#text;
    const start = ++this.#offset;
    for (let offset = start; offset < text.length; offset++) {
      const code = text.charCodeAt(offset);
      if (code === quote) {
        this.#offset = offset + 1;
        return text.slice(start, offset);
      }
      if (code === backslash || code < 0x20) {
        const end = endOfString(text, start - 1);
        const value = decodeStringLiteral(text.slice(start - 1, end + 1));
        this.#offset = value === undefined ? offset : end + 1;
        return value ?? this.#throwStringError();
      }
    }
    throw unexpectedEnd(this.#text);
  }

  /**
   * Rescans a string that JSON.parse rejected, from its first escape, to throw Go's error message.
   */
  #throwStringError(): never {
    const text = this.#text;
    for (; this.#offset < text.length; this.#offset++) {
      const code = text.charCodeAt(this.#offset);
      if (code < 0x20) throw this.#unexpected('in string literal');
      if (code !== backslash) continue;
      this.#offset++;
      if (text[this.#offset] === 'u') this.#offset = endOfHexDigits(text, this.#offset + 1) - 1;
      else if (!shortEscapes.includes(text.charAt(this.#offset)) || this.#offset === text.length)
        throw this.#unexpected('in string escape code');
    }
    throw unexpectedEnd(text);
  }

  #number(): number | bigint {
    const text = this.#text;
    const start = this.#offset;
    if (text.charCodeAt(this.#offset) === minus) this.#offset++;
    if (text.charCodeAt(this.#offset) === 0x30) this.#offset++;
    else this.#digits('in numeric literal');
    let isInteger = true;
    if (text.charCodeAt(this.#offset) === 0x2e) {
      isInteger = false;
      this.#offset++;
      this.#digits('after decimal point in numeric literal');
    }
    // Setting bit 0x20 matches both `e` and `E`.
    if ((text.charCodeAt(this.#offset) | 0x20) === 0x65) {
      isInteger = false;
      this.#offset++;
      const sign = text.charCodeAt(this.#offset);
      if (sign === 0x2b || sign === minus) this.#offset++;
      this.#digits('in exponent of numeric literal');
    }
    const literal = text.slice(start, this.#offset);
    const value = isInteger ? integerFromText(literal) : Number(literal);
    const floats = isInteger ? undefined : this.#wholeFloats;
    if (floats !== undefined && floats.length < maxWholeFloats && Number.isInteger(value))
      floats.push({ path: this.#path.slice(0, this.#depth), literal });
    if (typeof value === 'bigint' || Number.isFinite(value)) return value;
    throw new JsonSyntaxError(
      `json: cannot unmarshal number ${literal} into Go value of type float64`,
      start,
    );
  }

  #digits(context: string): void {
    const text = this.#text;
    let offset = this.#offset;
    if (!isDigit(text.charCodeAt(offset))) throw this.#unexpected(context);
    do offset++;
    while (isDigit(text.charCodeAt(offset)));
    this.#offset = offset;
  }

  #literal<T extends Json>(word: string, value: T): T {
    for (let index = 1; index < word.length; index++) {
      const expected = word.charAt(index);
      if (this.#text[++this.#offset] !== expected)
        throw this.#unexpected(`in literal ${word} (expecting '${expected}')`);
    }
    this.#offset++;
    return value;
  }

  #skipWhitespace(): void {
    const end = this.#offset + shortWhitespaceRun;
    let code = this.#text.charCodeAt(this.#offset);
    while (code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09) {
      if (this.#offset === end) {
        whitespace.lastIndex = end;
        whitespace.test(this.#text);
        this.#offset = whitespace.lastIndex;
        return;
      }
      code = this.#text.charCodeAt(++this.#offset);
    }
  }

  #reportDuplicate(): void {
    if (this.#onDuplicate === undefined || this.#reportedLength > maxReportedLength) return;
    if (this.#duplicates++ >= maxDuplicates) return;
    const path = keyPath(this.#path.slice(0, this.#depth));
    this.#reportedLength += path.length;
    this.#onDuplicate(path);
  }

  #unexpected(context: string): JsonSyntaxError {
    return unexpectedCharacter(this.#text, this.#offset, context);
  }
}
