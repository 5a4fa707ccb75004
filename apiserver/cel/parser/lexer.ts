// The CEL lexer. Like cel-go's ANTLR lexer, it reports and skips unrecognized input.
import type { CelIssue, Source } from './source.ts';

export type TokenType =
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'identifier'
  | 'quoted'
  | 'symbol'
  | 'end';

export interface Token {
  readonly type: TokenType;
  readonly text: string;
  readonly offset: number;
}

const symbols = '== != <= >= && || [ ] { } ( ) . , - ! ? : + * / % < >'.split(' ');
const keywords: ReadonlySet<string> = new Set(['in', 'true', 'false', 'null']);

const patterns: readonly (readonly [TokenType, RegExp])[] = [
  ['double', /(?:\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)/y],
  ['uint', /(?:0x[0-9a-fA-F]+|\d+)[uU]/y],
  ['int', /(?:0x[0-9a-fA-F]+|\d+)/y],
  ['bytes', stringPattern('[bB][rR]', '[bB]')],
  ['string', stringPattern('[rR]', '')],
  ['identifier', /[_a-zA-Z][_a-zA-Z0-9]*/y],
  ['quoted', /`[a-zA-Z0-9_.\-/ ]+`/y],
];

/**
 * Builds the pattern for a string literal. Triple quotes are tried first; raw strings have no
 * escapes.
 */
function stringPattern(raw: string, plain: string): RegExp {
  const escape = String.raw`\\(?:[abfnrtv"'\\?\x60]|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[xX][0-9a-fA-F]{2}|[0-3][0-7]{2})`;
  const quotes = ['"', "'"];
  const forms = [
    ...quotes.map((quote) => `${raw}${quote.repeat(3)}[^]*?${quote.repeat(3)}`),
    ...quotes.map((quote) => `${plain}${quote.repeat(3)}(?:${escape}|[^\\\\])*?${quote.repeat(3)}`),
    ...quotes.map((quote) => `${raw}${quote}[^${quote}\\n\\r]*${quote}`),
    ...quotes.map((quote) => `${plain}${quote}(?:${escape}|[^\\\\${quote}\\n\\r])*${quote}`),
  ];
  return new RegExp(forms.join('|'), 'y');
}

const whitespaceOrComment = /(?:[\t\n\f\r ]+|\/\/[^\n]*)+/y;

/**
 * An empty string followed by a third quote is an unclosed triple-quoted string, and matching it
 * scanned the rest of the input. No valid expression has one, so the lexer stops after a few.
 */
const emptyString = /^[bBrR]*(?:""|'')$/;
const maxUnclosedStrings = 3;
/** The lexer stops at this many errors, which is more than are ever reported. */
const maxLexerIssues = 1_000;

export function tokenize(source: Source, issues: CelIssue[]): readonly Token[] {
  const { text, codePoints } = source;
  const tokens: Token[] = [];
  const isAscii = codePoints.length === text.length;
  let index = 0;
  let offset = 0;
  let unclosed = 0;
  const advance = (consumed: string): void => {
    index += consumed.length;
    offset += isAscii ? consumed.length : Array.from(consumed).length;
  };
  while (index < text.length && unclosed < maxUnclosedStrings && issues.length < maxLexerIssues) {
    whitespaceOrComment.lastIndex = index;
    const skipped = whitespaceOrComment.exec(text)?.[0];
    if (skipped !== undefined) {
      advance(skipped);
      continue;
    }
    const token = tokenAt(text, index, offset);
    if (token === undefined) {
      const unrecognized = unrecognizedTextAt(text, index);
      issues.push({
        offset,
        message: `Syntax error: token recognition error at: '${unrecognized}'`,
      });
      advance(unrecognized);
    } else {
      tokens.push(token);
      advance(token.text);
      if (emptyString.test(token.text) && text[index] === text[index - 1]) unclosed++;
    }
  }
  tokens.push({ type: 'end', text: '<EOF>', offset });
  return tokens;
}

function tokenAt(text: string, index: number, offset: number): Token | undefined {
  for (const [type, pattern] of patterns) {
    pattern.lastIndex = index;
    const found = pattern.exec(text)?.[0];
    if (found !== undefined)
      return { type: keywords.has(found) ? 'symbol' : type, text: found, offset };
  }
  const symbol = symbols.find((candidate) => text.startsWith(candidate, index));
  return symbol === undefined ? undefined : { type: 'symbol', text: symbol, offset };
}

/**
 * Returns the text to report as unrecognized: half an operator with the next character, an unclosed
 * string, or a single character.
 */
function unrecognizedTextAt(text: string, index: number): string {
  const first = String.fromCodePoint(text.codePointAt(index) ?? 0);
  if ('|&='.includes(first)) return text.slice(index, index + 2);
  if (first !== '"' && first !== "'") return first;
  const end = text.indexOf('\n', index);
  return text.slice(index, end < 0 ? undefined : end);
}
