// Reads manifest files as kubectl does: YAML documents or a stream of JSON values.
import { endOfString } from './json/util.js';
import { JsonSyntaxError, parseJson } from './json/json.js';
import { isJsonObject, type Json, type JsonObject, type KubeObject } from './kube-object.js';
import { decodeText, findEncodingError, hasUtf8Bom } from './text-encoding.js';
import type { FieldPath } from './yaml/field-line.js';
import { LineCounter, YamlSyntaxError } from './yaml/syntax-error.js';
import { parseYamlDocument } from './yaml/yaml.js';

export { decodeText } from './text-encoding.js';

/** A file cannot be read as manifests. The message names the file, the document and the line. */
export class ManifestError extends Error {
  override readonly name = 'ManifestError';
  /** The line that the message names, for an editor to mark. */
  readonly line: number | undefined;
  /** The file that the message names, if it is one of a set. */
  file: string | undefined;

  constructor(
    message: string,
    options: ErrorOptions & { readonly line?: number | undefined } = {},
  ) {
    super(message, options);
    this.line = options.line;
  }
}

export interface SourceDocument {
  readonly value: Json;
  /** The position among the file's non-empty documents, from 1. */
  readonly document: number;
  /** The line on which the document's content starts, from 1. */
  readonly line: number;
}

export interface FilePosition {
  readonly file: string;
  /** From 1. Undefined if only the file is known. */
  readonly line?: number | undefined;
}

export interface SourceManifest {
  readonly object: KubeObject;
  /** The location for error messages, such as `app.yaml, document 2, line 14`. */
  readonly source: string;
  /** Where the object starts. */
  readonly position?: FilePosition | undefined;
  /** Returns the location of a field, or else of its closest ancestor in the file. */
  readonly locate?: (path: FieldPath) => { readonly source: string; readonly line: number };
}

/** Receives a message about input that kubectl accepts although it loses data. */
type OnWarning = (message: string) => void;

/** Returns the objects of a file, with lists flattened. Throws ManifestError. */
export const readManifests = (
  bytes: Uint8Array,
  sourceName: string,
  onWarning?: OnWarning,
): SourceManifest[] =>
  readDocuments(bytes, sourceName, onWarning).flatMap((document) =>
    toManifests(document.value, describeSource(sourceName, document)),
  );

export const describeSource = (
  sourceName: string,
  { document, line }: Omit<SourceDocument, 'value'>,
): string => `${sourceName}, document ${document}, line ${line}`;

/** Returns the non-empty documents of a file. Throws ManifestError. */
export function readDocuments(
  bytes: Uint8Array,
  sourceName = 'input',
  onWarning?: OnWarning,
): SourceDocument[] {
  const text = decodeText(bytes);
  const invalid = findEncodingError(bytes, text);
  if (invalid !== undefined) {
    const message = `${sourceName}, line ${invalid.line}: ${invalid.reason}`;
    // kubectl replaces invalid bytes unless a BOM declares the file to be UTF-8.
    if (hasUtf8Bom(bytes)) throw new ManifestError(message, { line: invalid.line });
    onWarning?.(`${message} (the invalid bytes are read as U+FFFD)`);
  }
  const documents: SourceDocument[] = [];
  try {
    for (const { value, line } of parseStream(text))
      if (value !== null) documents.push({ value, document: documents.length + 1, line });
  } catch (cause) {
    if (!(cause instanceof YamlSyntaxError)) throw cause;
    const message = `${sourceName}, document ${documents.length + 1}, ${cause.message}`;
    throw new ManifestError(message, { cause, line: cause.line });
  }
  return documents;
}

type ParsedValue = Omit<SourceDocument, 'document'>;

/**
 * A file that starts with `{` or `[` is tried as a JSON stream. It may still be YAML in flow style,
 * or one JSON value followed by YAML, so only a second JSON value rules YAML out.
 */
function* parseStream(text: string): Generator<ParsedValue> {
  if (!/^[ \t\r\n]*[{[]/.test(text)) {
    yield* parseYamlStream(text, 1);
    return;
  }
  const lines = new LineCounter(text);
  const { values, end, error } = parseJsonValues(text, lines);
  yield* values;
  if (error === undefined) return;
  if (values.length > 1) throw error;
  // The YAML starts after the line break that follows the JSON value.
  const rest = end === 0 ? text : text.slice(end).replace(/^[ \t\r]*\n?/, '');
  try {
    yield* parseYamlStream(rest, lines.lineAt(text.length - rest.length));
  } catch (yamlError) {
    // The text is neither JSON nor YAML, so its appearance decides which error is more helpful.
    const looksLikeJson = /^[\s[]*\{\s*"/.test(rest) && !/^---/m.test(text);
    throw looksLikeJson ? error : yamlError;
  }
}

/** Reads up to the first syntax error. `end` is the offset after the last complete value. */
function parseJsonValues(
  text: string,
  lines: LineCounter,
): { values: ParsedValue[]; end: number; error?: YamlSyntaxError } {
  const values: ParsedValue[] = [];
  for (let end = 0; ;) {
    const start = skipJsonWhitespace(text, end);
    if (start === text.length) return { values, end };
    try {
      const valueEnd = endOfJsonValue(text, start);
      values.push({ value: parseJson(text.slice(start, valueEnd)), line: lines.lineAt(start) });
      end = valueEnd;
    } catch (cause) {
      if (!(cause instanceof JsonSyntaxError)) throw cause;
      const line = lines.lineAt(start + cause.offset);
      return { values, end, error: new YamlSyntaxError(line, cause.message, { cause }) };
    }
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
 * document has its own anchors, may start with a BOM, and ends with a line break. Unlike in kubectl,
 * a lone CR also ends a line, so that the documents after it are not lost.
 */
function* parseYamlStream(text: string, firstLine: number): Generator<ParsedValue> {
  // A file that was converted to CRLF twice has two CRs in each line break.
  const lines = text.split(/\r{0,2}\n|\r/);
  if (lines.at(-1) === '') lines.pop();
  const parse = (start: number, end: number): ParsedValue => {
    const documentLines = lines.slice(start, end);
    const source = `${documentLines.join('\n')}\n`;
    const value = parseYamlDocument(source, { firstLine: firstLine + start });
    requireOneDocument(source, firstLine + start);
    const contentStart = documentLines.findIndex((line) => /^\s*[^\s#]/.test(line));
    return { value, line: firstLine + start + contentStart };
  };
  let start = 0;
  for (const [index, line] of lines.entries()) {
    if (!line.startsWith('---')) continue;
    yield parse(start, index);
    if (!/^---\s*(?:#|$)/.test(line)) {
      const reason = 'invalid document separator: only a comment may follow --- on its line';
      throw new YamlSyntaxError(firstLine + index, reason);
    }
    start = index + 1;
  }
  yield parse(start, lines.length);
}

/**
 * The parser stops at `...`, and at a `---` after a Unicode line break. kubectl drops what follows.
 */
function requireOneDocument(text: string, firstLine: number): void {
  const marker = /(?<=^|[\n\u0085\u2028\u2029])(?:\.\.\.|---)(?=[\s\u0085])/.exec(text);
  if (marker === null) return;
  const rest = text.slice(marker.index + marker[0].length);
  if (!/^[ \t]*(?!\.\.\.)[^\s#%]/m.test(rest.replaceAll('\u0085', '\n'))) return;
  throw new YamlSyntaxError(
    firstLine + new LineCounter(text).lineAt(marker.index) - 1,
    'content follows the end of the document: separate documents with --- on a line of its own',
  );
}

/**
 * Returns the objects of one document, with lists flattened. `isListKind` selects the kinds whose
 * `items` are flattened; kubectl does so for every kind. Throws ManifestError.
 */
export function toManifests(
  value: Json,
  source: string,
  isListKind: (kind: string) => boolean = () => true,
): SourceManifest[] {
  if (!isJsonObject(value)) {
    const found = Array.isArray(value) ? 'a list' : 'a single value';
    throw new ManifestError(`${source}: expected an object, but found ${found}`);
  }
  const apiVersion = typeField(value, 'apiVersion', source);
  const kind = typeField(value, 'kind', source);
  const { items, metadata = null } = value;
  if (items === undefined || !isListKind(kind)) {
    if (metadata !== null && !isJsonObject(metadata))
      throw new ManifestError(`${source}: metadata must be an object`);
    return [{ object: { ...value, apiVersion, kind, metadata: metadata ?? {} }, source }];
  }
  if (items !== null && !Array.isArray(items))
    throw new ManifestError(`${source}: items must be a list`);
  // The items of a typed list, such as a PodList, do not state their type.
  const itemType = { apiVersion, kind: kind.replace(/List$/, '') };
  return (items ?? []).flatMap((item, index) => {
    const isUntyped = isJsonObject(item) && !item['kind'] && !item['apiVersion'];
    const typed = isUntyped ? { ...item, ...itemType } : item;
    return toManifests(typed, `${source}, item ${index + 1}`, isListKind);
  });
}

function typeField(object: JsonObject, name: 'apiVersion' | 'kind', source: string): string {
  const value = object[name] ?? '';
  if (typeof value !== 'string') throw new ManifestError(`${source}: ${name} must be a string`);
  if (value !== '') return value;
  // Text that was copied from a web page, or concatenated, can hide a character in a key.
  const similar = Object.keys(object).find((key) => key !== name && key.trim() === name);
  const hint = similar === undefined ? '' : ' (its key contains a BOM or a non-breaking space)';
  throw new ManifestError(`${source}: ${name} not set${hint}`);
}
