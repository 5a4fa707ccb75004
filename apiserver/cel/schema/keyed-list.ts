// An unordered list, whose x-kubernetes-list-type is `set` or `map`. Equality ignores order.
// Concatenation keeps each key once, at its first position and with its last value.
import { Items, keyText } from '../interpreter/collections.js';
import { equal } from '../interpreter/equality.js';
import { look } from '../interpreter/frame.js';
import { Dictionary, List, type Value } from '../interpreter/values.js';
import { Failure } from '../interpreter/error-value.js';
import { escapedName } from './identifier-escaping.js';

/** The number of items per unit of work, once the list is indexed. */
const itemsPerLook = 8;

export class KeyedList extends List {
  readonly #items: List;
  /** The list's map keys. Empty for a set, where each item is its own key. */
  readonly #keys: readonly string[];
  #byKey: ReadonlyMap<string, Value> | undefined;

  constructor(items: List, keys: readonly string[]) {
    super();
    this.#items = items;
    this.#keys = keys;
  }

  get size(): number {
    return this.#items.size;
  }

  at(index: number): Value | undefined {
    return this.#items.at(index);
  }

  override isSame(other: List): boolean {
    if (other.size !== this.size) return false;
    look(this.size / itemsPerLook);
    const own = this.#indexed(this);
    for (const [key, item] of this.#indexed(other)) {
      const same = own.get(key);
      if (same === undefined || !equal(same, item)) return false;
    }
    return true;
  }

  override joined(other: List): List {
    look((this.size + other.size) / itemsPerLook);
    const items = new Map(this.#indexed(this));
    for (const [key, item] of this.#indexed(other)) items.set(key, item);
    return new KeyedList(new Items([...items.values()]), this.#keys);
  }

  /**
   * Indexes a list by key. Lists of the same type share their `keys` array, so their cached indexes
   * can be reused.
   */
  #indexed(list: List): ReadonlyMap<string, Value> {
    if (list !== this && list instanceof KeyedList && list.#keys === this.#keys)
      return list.#indexed(list);
    if (list === this && this.#byKey !== undefined) return this.#byKey;
    look(list.size);
    const items = new Map<string, Value>();
    for (const item of list) items.set(this.#keyOf(item), item);
    if (list === this) this.#byKey = items;
    return items;
  }

  #keyOf(item: Value): string {
    if (this.#keys.length === 0 || !(item instanceof Dictionary)) return keyText(item) ?? '';
    const parts = this.#keys.map((key) => {
      const value = item.get(escapedName(key) ?? key);
      return (value === undefined || value instanceof Failure ? '' : keyText(value)) ?? '';
    });
    return parts.length === 1 ? (parts[0] ?? '') : JSON.stringify(parts);
  }
}
