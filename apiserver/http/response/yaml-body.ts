// Converts JSON response bodies to YAML for clients that ask for application/yaml.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { stringifyYaml } from '../../apimachinery/yaml/writer.ts';
import type { ListParts } from './list-body.ts';
import { largeObjectBytes } from '../../../runtime/scheduler/yield.ts';

export const jsonToYaml = (json: Uint8Array): Uint8Array =>
  encodeUtf8(stringifyYaml(parseTrustedJson(decodeUtf8(json))));

/** Converts a large object one field at a time, so that the caller can yield in between. */
export function* yamlFieldChunks(json: Uint8Array): Generator<Uint8Array> {
  const value = parseTrustedJson(decodeUtf8(json)) as JsonObject; // Safe because only objects are large.
  for (const key of Object.keys(value).sort())
    yield encodeUtf8(stringifyFields(value, (name) => name === key));
}

const sourceBytesPerChunk = 128 * 1024;

/** Converts a list a few items at a time, so that it does not block the event loop. */
export function* yamlList({ emptyList, key, items }: ListParts): Generator<Uint8Array> {
  const fields = parseTrustedJson(decodeUtf8(emptyList)) as JsonObject; // Safe because a list is an object.
  // YAML keys are sorted, so the other fields are partly before the items and partly after them.
  let text = `${stringifyFields(fields, (name) => name < key)}${key}:`;
  let hasItems = false;
  let pendingBytes = 0;
  for (const { json, sourceBytes } of items) {
    const item = parseTrustedJson(json);
    // The empty chunk lets the caller yield between parsing a large object and writing it.
    if (json.length > largeObjectBytes) yield new Uint8Array();
    text += (hasItems ? '' : '\n') + stringifyYaml([item]);
    hasItems = true;
    pendingBytes += sourceBytes;
    if (pendingBytes < sourceBytesPerChunk) continue;
    yield encodeUtf8(text);
    [text, pendingBytes] = ['', 0];
  }
  yield encodeUtf8(
    text + (hasItems ? '' : ' []\n') + stringifyFields(fields, (name) => name > key),
  );
}

function stringifyFields(value: JsonObject, isIncluded: (name: string) => boolean): string {
  const fields = Object.entries(value).filter(([name]) => isIncluded(name));
  return fields.length === 0 ? '' : stringifyYaml(Object.fromEntries(fields));
}
