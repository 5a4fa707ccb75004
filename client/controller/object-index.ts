// Finds cached objects by a value, in time proportional to the result, as client-go's Indexer does.
import type { Stored, UntypedObject } from '../../apiserver/apimachinery/local-client-types.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { InformerEvent } from '../list-watch/informer.ts';

type CachedObject = Stored<UntypedObject>;

export class ObjectIndex {
  readonly #valuesOf: (object: CachedObject) => readonly string[];
  /** The objects by value and key. No inner map is empty. */
  readonly #objects = new Map<string, Map<string, CachedObject>>();
  /** The values are kept, because `valuesOf` might not return the same ones again. */
  readonly #valuesByKey = new Map<string, readonly string[]>();

  constructor(valuesOf: (object: CachedObject) => readonly string[]) {
    this.#valuesOf = valuesOf;
  }

  get(value: string): CachedObject[] {
    return [...(this.#objects.get(value)?.values() ?? [])];
  }

  /** If `valuesOf` throws, the object is left out of the index. */
  update({ type, object }: InformerEvent<UntypedObject>): void {
    const key = keyOf(object);
    this.#delete(key);
    if (type === 'DELETED') return;
    const values = this.#valuesOf(object);
    this.#valuesByKey.set(key, values);
    for (const value of values) {
      const objects = this.#objects.get(value) ?? new Map<string, CachedObject>();
      this.#objects.set(value, objects.set(key, object));
    }
  }

  #delete(key: string): void {
    for (const value of this.#valuesByKey.get(key) ?? []) {
      const objects = this.#objects.get(value);
      objects?.delete(key);
      if (objects?.size === 0) this.#objects.delete(value);
    }
    this.#valuesByKey.delete(key);
  }
}
