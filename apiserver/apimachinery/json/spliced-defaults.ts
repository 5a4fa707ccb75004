// Splices pre-serialized defaults into an object's JSON, instead of copying and serializing them
// for each object. A CRD's defaults can be 500 KB while its objects are 100 bytes.
import { encodeUtf8 } from '../../../runtime/utf8.js';
import { stringifyJson } from './json.js';
import type { Json, JsonObject } from '../kube-object.js';

/** Avoids copying defaults: splice them when only serializing, or share them when only reading. */
export type DefaultsSharing = SplicedDefaults | 'shared';

export class SplicedDefaults {
  /** The number of spliced fields. */
  count = 0;
  readonly #texts = new Map<object, Map<string, Uint8Array>>();
  /**
   * The containers that have a spliced field at any depth. Other values are serialized in one call.
   */
  readonly #ancestors = new Set<object>();

  /**
   * Registers the JSON of a field. `object` holds a null placeholder that preserves field order.
   */
  put(object: JsonObject, name: string, text: Uint8Array): void {
    const texts = this.#texts.get(object) ?? new Map<string, Uint8Array>();
    this.#texts.set(object, texts.set(name, text));
    this.count += 1;
  }

  /** Must be called for each object and array that contains a spliced field at any depth. */
  markAncestor(value: object): void {
    this.#ancestors.add(value);
  }

  /** Serializes `value`. If it is a copy, `source` is the object whose fields were registered. */
  print(value: JsonObject, source = value): Uint8Array {
    const pieces: Uint8Array[] = [];
    let text = '';
    const members = (
      object: JsonObject,
      texts: ReadonlyMap<string, Uint8Array> | undefined,
    ): void => {
      let separator = '{';
      for (const [name, member] of Object.entries(object)) {
        if (member === undefined) continue;
        text += `${separator}${JSON.stringify(name)}:`;
        separator = ',';
        const known = texts?.get(name);
        if (known === undefined) write(member);
        else {
          pieces.push(encodeUtf8(text), known);
          text = '';
        }
      }
      text += separator === '{' ? '{}' : '}';
    };
    const write = (part: Json): void => {
      if (typeof part !== 'object' || part === null || !this.#ancestors.has(part))
        text += stringifyJson(part);
      else if (Array.isArray(part)) {
        for (const [index, item] of part.entries()) {
          text += index === 0 ? '[' : ',';
          write(item);
        }
        text += ']';
      } else members(part, this.#texts.get(part));
    };
    members(value, this.#texts.get(source));
    return Buffer.concat([...pieces, encodeUtf8(text)]);
  }
}
