// JsonGaps: members that an object lacks although their text is known. They are printed in their places, and neither copied into
// each object nor printed anew for each: a definition's defaults may be half a megabyte, its objects a hundred bytes.
import { stringifyJson } from './json.js';
import type { Json, JsonObject } from '../kube-object.js';

const encoder = new TextEncoder();

/** What takes the place of a copy, where an object is only to be printed, or only to be read: then all share the value. */
export type InsteadOfCopies = JsonGaps | 'shared';

export class JsonGaps {
  /** How many there are. */
  count = 0;
  readonly #texts = new Map<object, Map<string, Uint8Array>>();
  /** What has a gap, or something below it has: all else is printed in one go. */
  readonly #above = new Set<object>();

  /** `object` has a null there, which keeps the place. */
  put(object: JsonObject, name: string, text: Uint8Array): void {
    const texts = this.#texts.get(object) ?? new Map<string, Uint8Array>();
    this.#texts.set(object, texts.set(name, text));
    this.count += 1;
  }

  /** Whoever walks down tells it of each object and list below which there are some. */
  isBelow(value: object): void {
    this.#above.add(value);
  }

  /** Its JSON. `source`: whose gaps are meant, where `value` is a copy. */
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
          pieces.push(encoder.encode(text), known);
          text = '';
        }
      }
      text += separator === '{' ? '{}' : '}';
    };
    const write = (part: Json): void => {
      if (typeof part !== 'object' || part === null || !this.#above.has(part))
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
    return Buffer.concat([...pieces, encoder.encode(text)]);
  }
}
