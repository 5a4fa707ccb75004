// Converts JSON response bodies to YAML for clients that ask for application/yaml.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/utf8.js';
import { parseTrustedJson } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { stringifyYaml } from '../../apimachinery/yaml/writer.js';
import { largeObjectBytes } from '../../../runtime/scheduler/yield.js';

export const jsonToYaml = (json: Uint8Array): Uint8Array =>
  encodeUtf8(stringifyYaml(parseTrustedJson(decodeUtf8(json))));

/** Converts a large object one field at a time, so that the caller can yield in between. */
export function* yamlFieldChunks(json: Uint8Array): Generator<Uint8Array> {
  const value = parseTrustedJson(decodeUtf8(json)) as JsonObject; // Safe because only objects are large.
  for (const key of Object.keys(value).sort())
    yield encodeUtf8(stringifyFields(value, (name) => name === key));
}

/**
 * Converts a list one chunk at a time, so that it does not block the event loop. Each chunk ends
 * after an item. `key` names the field that holds the items, which is the last one in the JSON.
 */
export function* yamlList(chunks: Iterable<Uint8Array>, key: string): Generator<Uint8Array> {
  let listFields: JsonObject | undefined;
  let hasItems = false;
  for (const chunk of chunks) {
    const text = decodeUtf8(chunk);
    // Only the list itself ends in a line break.
    const isLast = text.endsWith(listEnd);
    const itemsText = isLast ? text.slice(0, -listEnd.length) : text;
    let parsedItems: Json | undefined;
    // The first chunk also has the list's other fields. YAML keys are sorted, so those fields are
    // written partly before the items and partly after them.
    if (listFields === undefined) {
      const { [key]: firstItems, ...others } = parseTrustedJson(`${itemsText}]}`) as JsonObject; // Safe because a list is an object.
      [parsedItems, listFields] = [firstItems, others];
      yield encodeUtf8(stringifyFields(others, (name) => name < key));
    } else
      parsedItems = parseTrustedJson(
        `[${itemsText.startsWith(',') ? itemsText.slice(1) : itemsText}]`,
      );
    if (!Array.isArray(parsedItems) || parsedItems.length === 0) continue;
    // The empty chunk lets the caller yield between parsing a large object and writing it.
    if (text.length > largeObjectBytes) yield emptyChunk;
    yield encodeUtf8(`${hasItems ? '' : `${key}:\n`}${stringifyYaml(parsedItems)}`);
    hasItems = true;
  }
  const emptyList = hasItems ? '' : `${key}: []\n`;
  yield encodeUtf8(emptyList + stringifyFields(listFields ?? {}, (name) => name > key));
}

const emptyChunk = new Uint8Array();
const listEnd = ']}\n';

function stringifyFields(value: JsonObject, isIncluded: (name: string) => boolean): string {
  const fields = Object.entries(value).filter(([name]) => isIncluded(name));
  return fields.length === 0 ? '' : stringifyYaml(Object.fromEntries(fields));
}
