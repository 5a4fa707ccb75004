// The list and map values that expressions create.
import { Dictionary, List, Uint, type Value } from './values.js';

export class Items extends List {
  readonly items: readonly Value[];
  constructor(items: readonly Value[]) {
    super();
    this.items = items;
  }

  get size(): number {
    return this.items.length;
  }

  at(index: number): Value | undefined {
    return this.items[index];
  }

  override [Symbol.iterator](): Generator<Value> {
    // Safe because an array iterator supports everything that callers use.
    return this.items.values() as Generator<Value>;
  }
}

/**
 * A view of two concatenated lists. Copying would exhaust memory for a list that is doubled 40
 * times.
 */
export class Joined extends List {
  readonly size: number;
  readonly #first: List;
  readonly #second: List;

  constructor(first: List, second: List) {
    super();
    this.size = first.size + second.size;
    this.#first = first;
    this.#second = second;
  }

  at(index: number): Value | undefined {
    const { size } = this.#first;
    return index < size ? this.#first.at(index) : this.#second.at(index - size);
  }
}

/** Lists up to this length are copied, because a flat array is faster to index. */
const copiedMax = 64;

export function join(first: List, second: List): List {
  if (first.joined) return first.joined(second);
  if (first.size === 0) return second;
  if (second.size === 0) return first;
  return first.size + second.size <= copiedMax
    ? new Items([...first, ...second])
    : new Joined(first, second);
}

/**
 * Returns the canonical string for a map key, or undefined if the value cannot be a key. Equal
 * numbers of different types are the same key.
 */
export function keyText(key: Value): string | undefined {
  switch (typeof key) {
    case 'string':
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

export class Entries extends Dictionary {
  readonly #entries: ReadonlyMap<string, readonly [key: Value, value: Value]>;

  constructor(entries: ReadonlyMap<string, readonly [key: Value, value: Value]>) {
    super();
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: Value): Value | undefined {
    const text = keyText(key);
    return text === undefined ? undefined : this.#entries.get(text)?.[1];
  }

  *keys(): Generator<Value> {
    for (const [key] of this.#entries.values()) yield key;
  }

  /** Returns a copy with the entry added, or undefined if the key already exists. */
  with(key: Value, value: Value): Entries | undefined {
    const text = keyText(key) ?? '';
    if (this.#entries.has(text)) return undefined;
    return new Entries(new Map(this.#entries).set(text, [key, value]));
  }
}
