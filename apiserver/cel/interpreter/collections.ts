// The list and map values that expressions create.
import { CelMap, CelList, Uint, type CelValue } from './values.ts';

export class ArrayList extends CelList {
  readonly items: readonly CelValue[];
  constructor(items: readonly CelValue[]) {
    super();
    this.items = items;
  }

  get size(): number {
    return this.items.length;
  }

  at(index: number): CelValue | undefined {
    return this.items[index];
  }

  override [Symbol.iterator](): Generator<CelValue> {
    // Safe because an array iterator supports everything that callers use.
    return this.items.values() as Generator<CelValue>;
  }
}

/**
 * A view of two concatenated lists. Copying would exhaust memory for a list that is doubled 40
 * times.
 */
export class ConcatList extends CelList {
  readonly size: number;
  readonly #first: CelList;
  readonly #second: CelList;

  constructor(first: CelList, second: CelList) {
    super();
    this.size = first.size + second.size;
    this.#first = first;
    this.#second = second;
  }

  at(index: number): CelValue | undefined {
    const { size } = this.#first;
    return index < size ? this.#first.at(index) : this.#second.at(index - size);
  }
}

/** Lists up to this length are copied, because a flat array is faster to index. */
const maxCopiedItems = 64;

export function concatLists(first: CelList, second: CelList): CelList {
  if (first.concat) return first.concat(second);
  if (first.size === 0) return second;
  if (second.size === 0) return first;
  return first.size + second.size <= maxCopiedItems
    ? new ArrayList([...first, ...second])
    : new ConcatList(first, second);
}

/**
 * Returns the canonical string for a map key, or undefined if the value cannot be a key. Equal
 * numbers of different types are the same key.
 */
export function canonicalMapKey(key: CelValue): string | undefined {
  switch (typeof key) {
    case 'string':
      // The quote keeps the string '1' apart from the number 1.
      return `"${key}`;
    case 'bigint':
    case 'boolean':
      return String(key);
    case 'number':
      return Number.isInteger(key) ? String(BigInt(key)) : `double ${key}`;
    default:
      return key instanceof Uint ? String(key.value) : undefined;
  }
}

export class EntryMap extends CelMap {
  readonly #entries: ReadonlyMap<string, readonly [key: CelValue, value: CelValue]>;

  constructor(entries: ReadonlyMap<string, readonly [key: CelValue, value: CelValue]>) {
    super();
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: CelValue): CelValue | undefined {
    const canonicalKey = canonicalMapKey(key);
    return canonicalKey === undefined ? undefined : this.#entries.get(canonicalKey)?.[1];
  }

  *keys(): Generator<CelValue> {
    for (const [key] of this.#entries.values()) yield key;
  }

  /** Returns a copy with the entry added, or undefined if the key already exists. */
  with(key: CelValue, value: CelValue): EntryMap | undefined {
    const canonicalKey = canonicalMapKey(key) ?? '';
    if (this.#entries.has(canonicalKey)) return undefined;
    return new EntryMap(new Map(this.#entries).set(canonicalKey, [key, value]));
  }
}
