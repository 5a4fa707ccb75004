// Splits a file into YAML documents or JSON values, as kubectl does, and parses each of them.
import { JsonSyntaxError, parseJson } from './json/json.ts';
import { endOfString } from './json/util.ts';
import type { Json } from './kube-object.ts';
import { explainOversizedDocument, explainOversizedFile } from './manifest-budget.ts';
import type { AliasExpansion } from './yaml/alias-limit.ts';
import {
  columnAt,
  DocumentTooLargeError,
  LineCounter,
  YamlSyntaxError,
} from './yaml/syntax-error.ts';
import { parseYamlDocument } from './yaml/yaml.ts';

export interface DocumentText {
  /** It has no BOM, and `\n` for each line break. */
  readonly text: string;
  readonly format: 'yaml' | 'json';
  /** The position in the file at which the text starts, from 1. */
  readonly firstLine: number;
  readonly firstColumn: number;
}

export interface ParsedDocument extends DocumentText {
  /** Null if the document is empty or has an error. */
  readonly value: Json;
  readonly error: YamlSyntaxError | undefined;
  /** Whether a key is set twice, which may also be the effect of a merge key. */
  readonly overwritesKeys: boolean;
  /** Whether a key is not stored as written, as `no` is stored as `false`. */
  readonly changesKeys?: boolean;
  /** Undefined without aliases. */
  readonly aliases?: AliasExpansion | undefined;
}

type Parser = (source: DocumentText) => ParsedDocument;

/** Returns the first line that is neither empty nor a comment. */
export const contentLineOf = ({ text, firstLine }: DocumentText): number =>
  new LineCounter(text, firstLine).lineAt(Math.max(text.search(/^[^\S\n]*[^\s#]/m), 0));

/**
 * Yields each document, also after one with an error. A file that starts with `{` or `[` is tried
 * as a JSON stream. It may still be YAML in flow style, or one JSON value followed by YAML, so only
 * a second JSON value rules YAML out.
 * @param maxLength A longer document is not parsed, and has a DocumentTooLargeError. With a limit,
 *   so has one that the heap cannot hold. Without one, the caller must keep a ManifestBudget.
 * @param parse Replaces `parseDocument`, and must apply `maxLength` itself.
 */
export function* parseDocuments(
  file: string,
  maxLength = Infinity,
  parse: Parser = (source) => parseDocument(source, maxLength),
): Generator<ParsedDocument> {
  // A file that was converted to CRLF twice has two CRs in each line break. Unlike in kubectl, a
  // lone CR also ends a line, so that the documents after it are not lost.
  const text = file.includes('\r') ? file.replaceAll(/\r{1,2}\n|\r/g, '\n') : file;
  if (/^[ \t\n]*[{[]/.test(text)) yield* parseJsonStream(text, parse);
  else yield* parseYamlStream(text, 1, parse);
}

/** Returns all documents at once. A file that the heap cannot hold is one document with an error. */
export function parseAllDocuments(file: string, parse: Parser): ParsedDocument[] {
  const reason = explainOversizedFile(file);
  if (reason === undefined) return [...parseDocuments(file, undefined, parse)];
  const source = { text: file, format: 'yaml', firstLine: 1, firstColumn: 1 } as const;
  return [withError(source, new DocumentTooLargeError(1, reason))];
}

export function parseDocument(source: DocumentText, maxLength = Infinity): ParsedDocument {
  const { text, format, firstLine, firstColumn } = source;
  let overwritesKeys = false;
  const onDuplicate = (): void => {
    overwritesKeys = true;
  };
  let changesKeys = false;
  const onChangedKey = (): void => {
    changesKeys = true;
  };
  let aliases: AliasExpansion | undefined;
  const onAliases = (expansion: AliasExpansion): void => {
    aliases = expansion;
  };
  try {
    if (maxLength < Infinity) requireSize(source, maxLength);
    const value =
      format === 'json'
        ? parseJson(text, { onDuplicate })
        : parseYamlDocument(text, { firstLine, onDuplicate, onChangedKey, onAliases });
    if (format === 'yaml') requireOneDocument(text, firstLine);
    return {
      text,
      format,
      firstLine,
      firstColumn,
      value,
      error: undefined,
      overwritesKeys,
      changesKeys,
      aliases,
    };
  } catch (cause) {
    if (cause instanceof YamlSyntaxError) return withError(source, cause);
    if (!(cause instanceof JsonSyntaxError)) throw cause;
    const line = new LineCounter(text, firstLine).lineAt(cause.offset);
    const column = columnAt(text, cause.offset);
    return withError(source, new YamlSyntaxError(line, cause.message, { cause, column }));
  }
}

function requireSize({ text, firstLine }: DocumentText, maxLength: number): void {
  const reason =
    text.length > maxLength
      ? `the document is larger than ${maxLength >> 20} MiB`
      : explainOversizedDocument(text);
  if (reason !== undefined) throw new DocumentTooLargeError(firstLine, reason);
}

const withError = (source: DocumentText, error: YamlSyntaxError): ParsedDocument => ({
  ...source,
  value: null,
  error,
  overwritesKeys: false,
});

function* parseJsonStream(text: string, parse: Parser): Generator<ParsedDocument> {
  const lines = new LineCounter(text);
  for (let end = 0, count = 0; ; count++) {
    const start = skipJsonWhitespace(text, end);
    if (start === text.length) return;
    const source: DocumentText = {
      text: text.slice(start, endOfJsonValue(text, start)),
      format: 'json',
      firstLine: lines.lineAt(start),
      firstColumn: columnAt(text, start),
    };
    const json = parse(source);
    if (json.error !== undefined && count <= 1) {
      // The YAML starts after the line break that follows the JSON value.
      const rest = end === 0 ? text : text.slice(end).replace(/^[ \t]*\n?/, '');
      // If the text is neither JSON nor YAML, its appearance decides which error is more helpful.
      const looksLikeJson = /^[\s[]*\{\s*"/.test(rest) && !/^---/m.test(text);
      for (const yaml of parseYamlStream(rest, lines.lineAt(text.length - rest.length), parse))
        yield yaml.error !== undefined && looksLikeJson ? json : yaml;
      return;
    }
    yield json;
    if (json.error !== undefined) return;
    end = start + source.text.length;
  }
}

function skipJsonWhitespace(text: string, from: number): number {
  let offset = from;
  while (offset < text.length && ' \t\r\n'.includes(text.charAt(offset))) offset++;
  return offset;
}

function endOfJsonValue(text: string, start: number): number {
  let depth = 0;
  for (let offset = start; offset < text.length; offset++) {
    const character = text[offset];
    if (character === '"') offset = endOfString(text, offset);
    else if (character === '{' || character === '[') depth++;
    else if ((character === '}' || character === ']') && --depth === 0) return offset + 1;
  }
  return text.length;
}

/**
 * kubectl splits a file at every line that starts with `---` before it parses anything. So each
 * document has its own anchors, may start with a BOM, and ends with a line break.
 */
function* parseYamlStream(
  file: string,
  firstLine: number,
  parse: Parser,
): Generator<ParsedDocument> {
  const text = file.endsWith('\n') ? file : `${file}\n`;
  const lines = new LineCounter(text, firstLine);
  const slice = (start: number, end: number): DocumentText => ({
    text: text.slice(text[start] === '\ufeff' ? start + 1 : start, end),
    format: 'yaml',
    firstLine: lines.lineAt(start),
    firstColumn: 1,
  });
  for (let start = 0; start < text.length;) {
    const isSeparator = text.startsWith('---', start);
    const lastBreak = text.indexOf(isSeparator ? '\n' : '\n---', start);
    const end = lastBreak < 0 ? text.length : lastBreak + 1;
    const source = slice(start, end);
    if (!isSeparator) yield parse(source);
    else if (!/^---\s*(?:#|$)/.test(source.text)) {
      const reason = 'invalid document separator: only a comment may follow --- on its line';
      yield withError(source, new YamlSyntaxError(source.firstLine, reason));
    }
    start = end;
  }
}

/**
 * The parser stops at `...`, and at a `---` after a Unicode line break. kubectl drops what follows.
 */
function requireOneDocument(text: string, firstLine: number): void {
  if (!text.includes('...') && !text.includes('---')) return;
  // A `---` at the very start had a BOM before it, and opens the document.
  const marker = /(?<=^|[\n\u0085\u2028\u2029])(?!^-)(?:\.\.\.|---)(?=[\s\u0085])/.exec(text);
  if (marker === null) return;
  const rest = text.slice(marker.index + marker[0].length);
  if (!/^[ \t]*(?!\.\.\.)[^\s#%]/m.test(rest.replaceAll('\u0085', '\n'))) return;
  throw new YamlSyntaxError(
    firstLine + new LineCounter(text).lineAt(marker.index) - 1,
    'content follows the end of the document: separate documents with --- on a line of its own',
  );
}
