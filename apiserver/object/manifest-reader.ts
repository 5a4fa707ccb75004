// Reads manifest files as kubectl does: YAML documents or a stream of JSON values, in UTF-8 or UTF-16.
import { endOfString } from './json-escape.js';
import { JsonSyntaxError, parseJson } from './json.js';
import { isJsonObject, type Json, type KubeObject } from './kube-object.js';
import { decodeText } from './text-encoding.js';
import { parseYaml, YamlSyntaxError } from './yaml.js';

export { decodeText } from './text-encoding.js';

/** A file cannot be read as manifests. The message names the file, the document and the line. */
export class ManifestError extends Error {
  override readonly name = 'ManifestError';
}

export interface SourceDocument {
  readonly value: Json;
  /** The position among the file's non-empty documents, from 1. */
  readonly document: number;
  /** The line on which the document's content starts, from 1. */
  readonly line: number;
}

export interface SourceManifest {
  readonly object: KubeObject;
  /** The location for error messages, such as `app.yaml, document 2, line 14`. */
  readonly source: string;
}

/** Returns the non-empty documents of a file. Throws ManifestError. */
export function readDocuments(bytes: Uint8Array, sourceName = 'input'): SourceDocument[] {
  const text = decodeText(bytes);
  const documents: SourceDocument[] = [];
  let at = 0;
  let line = 1;
  const advance = (end: number): void => {
    for (; at < end; at++) if (text[at] === '\n') line++;
  };
  try {
    while (/^\s*\{/.test(text.slice(at))) {
      advance(text.indexOf('{', at));
      const end = endOfJson(text, at);
      documents.push({
        value: parseJson(text.slice(at, end)),
        document: documents.length + 1,
        line,
      });
      advance(end);
    }
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
  }
  for (const chunk of text.slice(at).split(/^(?=---)/m)) {
    const document = documents.length + 1;
    try {
      const [value = null] = parseYaml('\n'.repeat(line - 1) + chunk, { isFirstOnly: true });
      if (value !== null) documents.push({ value, document, line });
    } catch (cause) {
      if (!(cause instanceof YamlSyntaxError)) throw cause;
      throw new ManifestError(`${sourceName}, document ${document}, ${cause.message}`, { cause });
    }
    advance(at + chunk.length);
  }
  return documents;
}

function endOfJson(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at);
    else if (character === '{' || character === '[') depth++;
    else if ((character === '}' || character === ']') && --depth === 0) return at + 1;
  }
  return text.length;
}

/** Returns the objects of a file, with lists flattened. Throws ManifestError. */
export const readManifests = (bytes: Uint8Array, sourceName: string): SourceManifest[] =>
  readDocuments(bytes, sourceName).flatMap((document) =>
    toManifests(document.value, describeSource(sourceName, document)),
  );

export const describeSource = (sourceName: string, { document, line }: SourceDocument): string =>
  `${sourceName}, document ${document}, line ${line}`;

/** Returns the objects of one document, with lists flattened. Throws ManifestError. */
export function toManifests(value: Json, source: string): SourceManifest[] {
  if (!isJsonObject(value)) throw new ManifestError(`${source}: expected an object`);
  const { apiVersion, kind, items, metadata } = value;
  if (typeof apiVersion !== 'string') throw new ManifestError(`${source}: apiVersion not set`);
  if (typeof kind !== 'string') throw new ManifestError(`${source}: kind not set`);
  if (Array.isArray(items)) {
    const itemType = { apiVersion, kind: kind.replace(/List$/, '') };
    return items.flatMap((item, index) =>
      toManifests(
        isJsonObject(item) ? { ...itemType, ...item } : item,
        `${source}, item ${index + 1}`,
      ),
    );
  }
  return [
    {
      object: { ...value, apiVersion, kind, metadata: isJsonObject(metadata) ? metadata : {} },
      source,
    },
  ];
}
