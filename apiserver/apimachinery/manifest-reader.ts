// Reads manifest files as kubectl does: YAML documents or a stream of JSON values.
import { contentLineOf, parseDocuments, type ParsedDocument } from './document-stream.ts';
import { isJsonObject, type Json, type JsonObject, type KubeObject } from './kube-object.ts';
import { ManifestBudget } from './manifest-budget.ts';
import { decodeText, findEncodingError, hasUtf8Bom } from './text-encoding.ts';
import type { FieldPath } from './yaml/field-line.ts';

export { decodeText } from './text-encoding.ts';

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

export interface DocumentWithText extends SourceDocument {
  readonly parsed: ParsedDocument;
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
  /** The text that the object was read from, in which an error can be located. */
  readonly origin?: ManifestOrigin | undefined;
}

interface ManifestOrigin extends Omit<DocumentWithText, 'value'> {
  readonly file: string;
  /** The path in the document, which is not empty for an item of a List. */
  readonly path: FieldPath;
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
export const readDocuments = (
  bytes: Uint8Array,
  sourceName = 'input',
  onWarning?: OnWarning,
  budget?: ManifestBudget,
): SourceDocument[] =>
  readDocumentsWithText(bytes, sourceName, onWarning, budget).map(({ value, document, line }) => ({
    value,
    document,
    line,
  }));

/**
 * Like `readDocuments`, but keeps the text of each document.
 * @param budget The budget of a set of files, to which the caller has added this one.
 */
export function readDocumentsWithText(
  bytes: Uint8Array,
  sourceName: string,
  onWarning?: OnWarning,
  budget = new ManifestBudget().addFile(sourceName, bytes),
): DocumentWithText[] {
  const text = decodeText(bytes);
  const invalid = findEncodingError(bytes, text);
  if (invalid !== undefined) {
    const message = `${sourceName}, line ${invalid.line}: ${invalid.reason}`;
    // kubectl replaces invalid bytes unless a BOM declares the file to be UTF-8.
    if (hasUtf8Bom(bytes)) throw new ManifestError(message, { line: invalid.line });
    onWarning?.(`${message} (the invalid bytes are read as U+FFFD)`);
  }
  const documents: DocumentWithText[] = [];
  for (const parsed of parseDocuments(text)) {
    const { value, error } = parsed;
    const document = documents.length + 1;
    if (error !== undefined) {
      const message = `${sourceName}, document ${document}, ${error.message}`;
      throw new ManifestError(message, { cause: error, line: error.line });
    }
    if (parsed.aliases !== undefined) budget.addAliases(sourceName, parsed.aliases);
    if (value !== null) documents.push({ value, document, line: contentLineOf(parsed), parsed });
  }
  return documents;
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
