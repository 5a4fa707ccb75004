// Reads the YAML files of a repository once, as values that remember where they are written.
import { statSync } from 'node:fs';
import { LRUCache } from 'lru-cache';
import {
  parseAllDocuments,
  parseDocument,
  type DocumentText,
  type ParsedDocument,
} from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { decodeText } from '../../../apiserver/apimachinery/text-encoding.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { maxDocumentLength } from '../../../client/diagnostics/check-file.ts';
import { DocumentCache } from '../../../client/diagnostics/document-cache.ts';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { foldKey } from '../kustomize/fields.ts';

/** A value, and its place in a file. */
export interface SourceField {
  /** The real path. */
  readonly file: string;
  readonly document: ParsedDocument;
  readonly path: FieldPath;
  /** Undefined if the document does not have the field. */
  readonly value: Json | undefined;
}

export const fieldAt = (parent: SourceField, ...keys: FieldPath): SourceField => ({
  file: parent.file,
  document: parent.document,
  path: [...parent.path, ...keys],
  value: memberAt(parent.value, keys),
});

/** Returns the items of a list, or the members of a map. */
export function membersOf(field: SourceField): SourceField[] {
  const { value } = field;
  if (Array.isArray(value)) return value.map((_, index) => fieldAt(field, index));
  return isJsonObject(value) ? Object.keys(value).map((key) => fieldAt(field, key)) : [];
}

export const listDescendants = (field: SourceField): SourceField[] =>
  membersOf(field).flatMap((member) => [member, ...listDescendants(member)]);

export const fieldNameOf = ({ path }: SourceField): string => String(path.at(-1));

/**
 * Returns the fields at a path such as `patches.path`, in any case. A list on the way or at the end
 * stands for each of its items.
 */
export function selectFields(parent: SourceField, path: string): SourceField[] {
  let fields = [parent];
  for (const key of foldKey(path).split('.')) fields = selectMembers(fields, key);
  return fields;
}

/** Most calls find nothing, and these loops then allocate much less than `flatMap` would. */
function selectMembers(parents: readonly SourceField[], foldedKey: string): SourceField[] {
  const found: SourceField[] = [];
  for (const parent of parents) {
    if (!isJsonObject(parent.value)) continue;
    for (const key of Object.keys(parent.value)) {
      if (foldKey(key) !== foldedKey || parent.value[key] === null) continue;
      const member = fieldAt(parent, key);
      for (const it of Array.isArray(member.value) ? membersOf(member) : [member]) found.push(it);
    }
  }
  return found;
}

/** Returns the first string at such a path, or an empty one. */
export function selectString(parent: SourceField, path: string): string {
  const value = selectFields(parent, path)[0]?.value;
  return typeof value === 'string' ? value : '';
}

/** Clusters share most documents, and so do the checks before and after an editor's change. */
const recentDocuments = new LRUCache<string, ParsedDocument>({
  maxSize: 8 << 20,
  sizeCalculation: ({ text }) => text.length + 1,
});

function parseOnce(source: DocumentText): ParsedDocument {
  const known = recentDocuments.get(source.text);
  if (known?.format === source.format) return { ...known, ...source };
  const parsed = parseDocument(source, maxDocumentLength);
  // An error has the line in its own file.
  if (parsed.error === undefined) recentDocuments.set(source.text, parsed);
  return parsed;
}

/**
 * Returns the documents that are not empty. One that does not parse has the value null. Equal
 * documents share their value, which must therefore not be changed.
 */
export const parseFields = (file: string, text: string, cache?: DocumentCache): SourceField[] =>
  (cache?.parseDocuments(text, maxDocumentLength) ?? parseAllDocuments(text, parseOnce))
    .filter(({ value, error }) => value !== null || error !== undefined)
    .map((document) => ({ file, document, path: [], value: document.value }));

/** Returns an object as a document, without the cost of parsing its text again. */
export const toDocument = (value: Json): ParsedDocument => ({
  text: stringifyYaml(value),
  format: 'yaml',
  firstLine: 1,
  firstColumn: 1,
  value,
  error: undefined,
  overwritesKeys: false,
});

interface ParsedFile {
  readonly unsavedText: string | undefined;
  readonly documents: readonly SourceField[];
  readonly objects: readonly SourceField[];
  /** An unsaved file has one, because a keystroke changes only one of its documents. */
  readonly cache: DocumentCache | undefined;
}

export class SourceFiles {
  /** The text that stands in for a file on the disk, by its real path. The caller may change it. */
  readonly unsavedTexts: ReadonlyMap<string, string>;
  readonly #parsed = new Map<string, ParsedFile>();

  constructor(unsavedTexts: ReadonlyMap<string, string> = new Map()) {
    this.unsavedTexts = unsavedTexts;
  }

  /** A file that cannot be read has no documents. The check of that file reports why. */
  documentsOf(file: string): readonly SourceField[] {
    return this.#parse(file).documents;
  }

  /** Like `documentsOf`, but with the items of each List in its place. */
  objectsOf(file: string): SourceField[] {
    return [...this.#parse(file).objects];
  }

  #parse(file: string): ParsedFile {
    const unsavedText = this.unsavedTexts.get(file);
    let parsed = this.#parsed.get(file);
    if (parsed === undefined || parsed.unsavedText !== unsavedText) {
      const cache = unsavedText === undefined ? undefined : (parsed?.cache ?? new DocumentCache());
      const documents = parseFields(file, unsavedText ?? readText(file), cache);
      parsed = { unsavedText, documents, objects: documents.flatMap(flattenList), cache };
      this.#parsed.set(file, parsed);
    }
    return parsed;
  }
}

/** The text is empty if the file is too large or cannot be read. */
export const readText = (file: string): string =>
  fallBackOnError('', () => (statSync(file).isFile() ? decodeText(readInputFile(file)) : ''));

function flattenList(field: SourceField): SourceField[] {
  const items = fieldAt(field, 'items');
  const isList = getString(field.value, 'kind').endsWith('List') && Array.isArray(items.value);
  return isList ? membersOf(items).flatMap(flattenList) : [field];
}

/** A directory or a URL has no objects. */
export const readObjects = (file: string): JsonObject[] =>
  fallBackOnError([], () => (statSync(file).isFile() ? readDocuments(readInputFile(file)) : []))
    .map(({ value }) => value)
    .filter(isJsonObject);

/** Returns the strings at any depth that match. `key` is that of the nearest map. */
export function findStrings(
  value: Json | undefined,
  matches: (key: string, text: string) => boolean,
  key = '',
): string[] {
  if (typeof value === 'string') return matches(key, value) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => findStrings(item, matches, key));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => findStrings(member, matches, name));
}
