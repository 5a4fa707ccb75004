// Parses literals: checks the range of numbers, and unquotes and unescapes strings and bytes.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { Uint, maxInt64, minInt64, maxUint64, type CelValue } from '../interpreter/values.ts';
import type { Token } from './lexer.ts';

/** The parsed value, or an error message. */
export type LiteralResult = { readonly value: CelValue } | string;

/** Parses a number. `sign` is '-' if a minus sign precedes the token and is part of the literal. */
export function readNumber({ type, text }: Token, sign = ''): LiteralResult {
  if (type === 'double') {
    const value = Number(sign + text);
    return Number.isFinite(value) ? { value } : 'invalid double literal';
  }
  const digits = BigInt(type === 'uint' ? text.slice(0, -1) : text);
  if (type === 'uint')
    return digits > maxUint64 ? 'invalid uint literal' : { value: new Uint(digits) };
  const value = sign === '' ? digits : -digits;
  return value > maxInt64 || value < minInt64 ? 'invalid int literal' : { value };
}

const quotes = /^([bB]?)([rR]?)("""|'''|"|')([^]*)\3$/;

export function readStringLiteral({ text }: Token): LiteralResult {
  const [, bytes = '', raw = '', , inner = ''] = quotes.exec(text) ?? [];
  const plain = inner.replace(/\r\n?/g, '\n');
  if (bytes === '') {
    const value = raw === '' ? unescapeString(plain) : plain;
    return value === undefined ? 'invalid unicode code point' : { value };
  }
  return { value: raw === '' ? unescapeBytes(plain) : encodeUtf8(plain) };
}

/** `\u` takes exactly four hex digits and `\U` eight, even if more of them follow. */
const escape =
  /\\(?:[uU]((?<=u)[0-9a-fA-F]{4}|(?<=U)[0-9a-fA-F]{8})|[xX]([0-9a-fA-F]{2})|([0-3][0-7]{2})|([^]))/g;
const namedEscapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

const codeOf = (hex = '', octal = ''): number =>
  hex === '' ? parseInt(octal, 8) : parseInt(hex, 16);

/** Returns undefined if an escape denotes a surrogate or is beyond the Unicode range. */
function unescapeString(text: string): string | undefined {
  const invalidCodes: number[] = [];
  const value = text.replace(
    escape,
    (_all, unicode?: string, hex?: string, octal?: string, other = '') => {
      if (unicode === undefined && hex === undefined && octal === undefined)
        return namedEscapes[other as string] ?? String(other);
      const code = codeOf(unicode ?? hex, octal);
      const isCharacter = code <= 0x10ffff && !(code >= 0xd800 && code <= 0xdfff);
      if (!isCharacter) invalidCodes.push(code);
      return isCharacter ? String.fromCodePoint(code) : '';
    },
  );
  return invalidCodes.length === 0 ? value : undefined;
}

/** Hex and octal escapes such as `\xff` are single bytes; everything else is encoded as UTF-8. */
function unescapeBytes(text: string): Uint8Array {
  const chunks: Uint8Array[] = [];
  let from = 0;
  for (const match of text.matchAll(escape)) {
    const [all, unicode, hex, octal, other = ''] = match;
    chunks.push(Buffer.from(text.slice(from, match.index)));
    if (unicode !== undefined) chunks.push(Buffer.from(String.fromCodePoint(codeOf(unicode))));
    else if (hex !== undefined || octal !== undefined)
      chunks.push(Uint8Array.of(codeOf(hex, octal)));
    else chunks.push(Buffer.from(namedEscapes[other] ?? other));
    from = match.index + all.length;
  }
  chunks.push(Buffer.from(text.slice(from)));
  return new Uint8Array(Buffer.concat(chunks));
}
