// A sorted map, and the internal representation of keys: latin1 strings with one character per
// byte. Comparing such strings compares the bytes, and V8 stores them at one byte per character.
import sortedBtree from 'sorted-btree';

export type SortedMap<V> = InstanceType<typeof sortedBtree.default<string, V>>;

export function sortedMap<V>(): SortedMap<V> {
  return new sortedBtree.default<string, V>(undefined, compareKeys, maxNodeKeys);
}

/** Among sizes from 16 to 256, 64 was fastest for inserts and lookups of 100,000 registry keys. */
const maxNodeKeys = 64;

export function compareKeys(a: string, b: string): number {
  return a < b ? -1 : a === b ? 0 : 1;
}

export function keyToString(bytes: Uint8Array): string {
  // Most keys are Buffers already; wrapping another Uint8Array costs more than the conversion.
  if (Buffer.isBuffer(bytes)) return bytes.toString('latin1');
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

export function stringToKey(key: string): Uint8Array {
  return Buffer.from(key, 'latin1');
}

/** The keys k with start <= k < end. An undefined `end` is unbounded. */
export interface StringRange {
  readonly start: string;
  readonly end: string | undefined;
}

/** Converts an etcd key range. No end means `key` alone, and a single zero byte means unbounded. */
export function toStringRange(key: Uint8Array, end: Uint8Array | undefined): StringRange {
  const start = keyToString(key);
  // The smallest string above `start` ends the range that contains only `start`.
  if (end === undefined || end.length === 0) return { start, end: `${start}\0` };
  return { start, end: end.length === 1 && end[0] === 0 ? undefined : keyToString(end) };
}

export function isSingleKey({ start, end }: StringRange): boolean {
  return end?.length === start.length + 1 && end.endsWith('\0') && end.startsWith(start);
}

export function inRange(range: StringRange, key: string): boolean {
  return key >= range.start && (range.end === undefined || key < range.end);
}

/** Returns the later of two range ends. Undefined means that a range has no end. */
export function laterEnd(a: string | undefined, b: string | undefined): string | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}
