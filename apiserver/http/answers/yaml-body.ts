// YAML bodies, for clients that ask for application/yaml: block style, two blanks a level, keys sorted as
// sigs.k8s.io/yaml sorts them. Strings that could be read as something else are written in JSON's quotes,
// which are YAML's double quotes too.
import { parseOwnJson } from '../../object/json.js';
import type { Json, JsonObject } from '../../object/kube-object.js';
import { stringifyYaml } from '../../object/yaml-writer.js';
import { largeBytes } from '../../storage/later-turn.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** From finished JSON. */
export const yamlOf = (json: Uint8Array): Uint8Array =>
  encoder.encode(stringifyYaml(parseOwnJson(decoder.decode(json))));

/** The same of a large object: one member after the other. */
export function* yamlMembers(json: Uint8Array): Generator<Uint8Array> {
  const value = parseOwnJson(decoder.decode(json)) as JsonObject; // as: what is large is an object
  for (const key of Object.keys(value).sort())
    yield encoder.encode(membersText(value, (name) => name === key));
}

/**
 * A list's JSON in chunks that each end where an item does, as YAML chunk by chunk: `key` names the items, which come last
 * in the JSON. One turn of the event loop would not do for all of it.
 */
export function* yamlList(chunks: Iterable<Uint8Array>, key: string): Generator<Uint8Array> {
  let rest: JsonObject | undefined;
  let hasItems = false;
  for (const chunk of chunks) {
    const text = decoder.decode(chunk);
    // Only the list itself ends in a line break.
    const isLast = text.endsWith(listEnd);
    const items = isLast ? text.slice(0, -listEnd.length) : text;
    let some: Json | undefined;
    if (rest === undefined) {
      const { [key]: first, ...others } = parseOwnJson(`${items}]}`) as JsonObject; // as: lists are objects
      [some, rest] = [first, others];
      yield encoder.encode(membersText(others, (name) => name < key));
    } else some = parseOwnJson(`[${items.startsWith(',') ? items.slice(1) : items}]`);
    if (!Array.isArray(some) || some.length === 0) continue;
    // One large object is read in one turn and written in the next.
    if (text.length > largeBytes) yield nothing;
    yield encoder.encode(`${hasItems ? '' : `${key}:\n`}${stringifyYaml(some)}`);
    hasItems = true;
  }
  const none = hasItems ? '' : `${key}: []\n`;
  yield encoder.encode(none + membersText(rest ?? {}, (name) => name > key));
}

const nothing = new Uint8Array();
const listEnd = ']}\n';

function membersText(value: JsonObject, isMeant: (name: string) => boolean): string {
  const members = Object.entries(value).filter(([name]) => isMeant(name));
  return members.length === 0 ? '' : stringifyYaml(Object.fromEntries(members));
}
