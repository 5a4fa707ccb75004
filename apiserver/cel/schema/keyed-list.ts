// An unordered list, whose x-kubernetes-list-type is `set` or `map`. Equality ignores order.
// Concatenation keeps each key once, at its first position and with its last value.
import { ArrayList, canonicalMapKey } from '../interpreter/collections.ts';
import { celEquals } from '../interpreter/equality.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { CelMap, CelList, CelError, type CelValue } from '../interpreter/values.ts';
import { escapeIdentifier } from './identifier-escaping.ts';

/** The number of items per unit of work, once the list is indexed. */
const itemsPerWorkUnit = 8;

export class KeyedList extends CelList {
  readonly #items: CelList;
  /** The list's map keys. Empty for a set, where each item is its own key. */
  readonly #keys: readonly string[];
  /** Whether a list that repeats one item and lacks another is unequal. */
  readonly #hasExactEquality: boolean;
  #byKey: ReadonlyMap<string, CelValue> | undefined;

  constructor(items: CelList, keys: readonly string[], hasExactEquality = false) {
    super();
    this.#items = items;
    this.#keys = keys;
    this.#hasExactEquality = hasExactEquality;
  }

  get size(): number {
    return this.#items.size;
  }

  at(index: number): CelValue | undefined {
    return this.#items.at(index);
  }

  override customEquals(other: CelList): boolean {
    if (other.size !== this.size) return false;
    chargeTraversal(this.size / itemsPerWorkUnit);
    const itemsByKey = this.#indexed(this);
    const othersByKey = this.#indexed(other);
    if (this.#hasExactEquality && othersByKey.size !== itemsByKey.size) return false;
    for (const [key, item] of othersByKey) {
      const match = itemsByKey.get(key);
      if (match === undefined || !celEquals(match, item)) return false;
    }
    return true;
  }

  override concat(other: CelList): CelList {
    chargeTraversal((this.size + other.size) / itemsPerWorkUnit);
    const items = new Map(this.#indexed(this));
    for (const [key, item] of this.#indexed(other)) items.set(key, item);
    return new KeyedList(new ArrayList([...items.values()]), this.#keys, this.#hasExactEquality);
  }

  /**
   * Indexes a list by key. Lists of the same type share their `keys` array, so their cached indexes
   * can be reused.
   */
  #indexed(list: CelList): ReadonlyMap<string, CelValue> {
    if (list !== this && list instanceof KeyedList && list.#keys === this.#keys)
      return list.#indexed(list);
    if (list === this && this.#byKey !== undefined) return this.#byKey;
    chargeTraversal(list.size);
    const items = new Map<string, CelValue>();
    for (const item of list) items.set(this.#keyOf(item), item);
    if (list === this) this.#byKey = items;
    return items;
  }

  #keyOf(item: CelValue): string {
    if (this.#keys.length === 0 || !(item instanceof CelMap)) return canonicalMapKey(item) ?? '';
    const parts = this.#keys.map((key) => {
      const value = item.get(escapeIdentifier(key) ?? key);
      return (value === undefined || value instanceof CelError ? '' : canonicalMapKey(value)) ?? '';
    });
    return parts.length === 1 ? (parts[0] ?? '') : JSON.stringify(parts);
  }
}
