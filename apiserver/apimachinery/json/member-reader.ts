// Reads named members of a serialized object, and skips the bytes of all others. A selector or a
// Table needs a few members of every object of a kind. Skipping is about twice as fast as parsing,
// and takes almost no time for managedFields and for long strings without quotes.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Json, JsonObject } from '../kube-object.ts';
import { parseTrustedJson, setKey } from './json.ts';
import { isKey, skipMember, skipValue } from './metadata-offsets.ts';
import {
  backslash,
  closeBrace,
  closeBracket,
  colon,
  comma,
  openBrace,
  openBracket,
  quote,
} from './char-codes.ts';

/**
 * Says what is needed of each member: its whole value, only the keys of a map, or some of its own
 * members. For a list, that applies to each item. `{}` selects no members, which is enough to see
 * that an object exists, or to count the items of a list.
 */
export interface MemberSelection {
  readonly [name: string]: 'value' | 'keys' | MemberSelection;
}

/** Returns an object that has at least the selected members. No key of the JSON may be repeated. */
export type MemberReader = (json: Uint8Array) => JsonObject;

/** @example createMemberReader({ metadata: { labels: 'value' }, data: 'keys' })(bytes) */
export function createMemberReader(selection: MemberSelection): MemberReader {
  // Entering the metadata lets the scanner skip managedFields quickly.
  const members = compile({ metadata: {}, ...selection });
  return (bytes) => {
    const json = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    try {
      return new Scanner(json).readObject(members, true);
    } catch {
      // The parser handles whitespace and escaped keys, and has the message for invalid JSON.
      return parseTrustedJson(json.toString()) as JsonObject; // Safe because callers pass objects.
    }
  };
}

/** Selects the value at a path such as `['spec', 'nodeName']`. */
export const selectPath = ([name = '', ...rest]: readonly string[]): MemberSelection => ({
  [name]: rest.length === 0 ? 'value' : selectPath(rest),
});

interface Member {
  readonly name: string;
  /** The name in quotes. */
  readonly key: Uint8Array;
  readonly needed: 'value' | 'keys' | readonly Member[];
}

const compile = (selection: MemberSelection): readonly Member[] =>
  Object.entries(selection).map(([name, needed]) => ({
    name,
    key: encodeUtf8(`"${name}"`),
    needed: typeof needed === 'string' ? needed : compile(needed),
  }));

/** Throws unless the parts that it enters are compact, and their keys have no escapes. */
class Scanner {
  readonly #json: Buffer;
  /** The offset of the next byte to read. */
  #at = 0;

  constructor(json: Buffer) {
    this.#json = json;
  }

  /** `isLast` says that nothing after this object is needed, so the scan can end inside it. */
  readObject(needed: 'keys' | readonly Member[], isLast: boolean): JsonObject {
    const json = this.#json;
    const object: JsonObject = {};
    const members = needed === 'keys' ? [] : needed;
    let missingCount = members.length;
    for (let more = this.#enter(openBrace, closeBrace); more; more = this.#advance(closeBrace)) {
      const keyStart = this.#at;
      const keyEnd = this.#skipKey();
      const member = members.find(({ key }) => isKey(json, keyStart, keyEnd, key));
      if (member === undefined) {
        if (needed === 'keys')
          setKey(object, json.toString('utf8', keyStart + 1, keyEnd - 1), null);
        this.#at = skipMember(json, keyStart, keyEnd);
        continue;
      }
      missingCount--;
      const endsScan = isLast && missingCount === 0;
      object[member.name] = this.#readValue(member.needed, endsScan);
      if (endsScan) break;
    }
    return object;
  }

  #readValue(needed: Member['needed'], isLast: boolean): Json {
    const json = this.#json;
    const start = this.#at;
    if (needed !== 'value' && json[start] === openBrace) return this.readObject(needed, isLast);
    if (needed !== 'value' && json[start] === openBracket) return this.#readList(needed);
    this.#at = skipValue(json, start);
    return parseTrustedJson(json.toString('utf8', start, this.#at));
  }

  #readList(needed: Member['needed']): Json[] {
    const items: Json[] = [];
    for (
      let more = this.#enter(openBracket, closeBracket);
      more;
      more = this.#advance(closeBracket)
    )
      items.push(this.#readValue(needed, false));
    return items;
  }

  /** Reads a key and its colon, and returns the offset of the colon. */
  #skipKey(): number {
    const json = this.#json;
    this.#expect(quote);
    let at = this.#at;
    while (at < json.length && json[at] !== quote && json[at] !== backslash) at++;
    this.#at = at;
    this.#expect(quote);
    this.#expect(colon);
    return at + 1;
  }

  /** Reads the start of an object or a list. Returns false, and reads its end, if it is empty. */
  #enter(opening: number, closing: number): boolean {
    this.#expect(opening);
    if (this.#json[this.#at] !== closing) return true;
    this.#at++;
    return false;
  }

  /** Reads what follows an item. Returns true if there is another item. */
  #advance(closing: number): boolean {
    const hasMore = this.#json[this.#at] === comma;
    this.#expect(hasMore ? comma : closing);
    return hasMore;
  }

  #expect(byte: number): void {
    if (this.#json[this.#at++] !== byte) throw new Error('the JSON needs the parser');
  }
}
