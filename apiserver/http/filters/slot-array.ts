// A collection of short-lived items, stored in an array with reusable slots. A Set with high churn
// leaves a chain of obsolete hash tables that retain their items until the next full GC, which cost
// a tenth of the time of a GET.

export class SlotArray<T extends object> {
  readonly #items: (T | undefined)[] = [];
  readonly #free: number[] = [];

  get size(): number {
    return this.#items.length - this.#free.length;
  }

  /** Returns the item's slot, which must be passed to `delete` exactly once. */
  add(item: T): number {
    const slot = this.#free.pop() ?? this.#items.length;
    this.#items[slot] = item;
    return slot;
  }

  delete(slot: number): void {
    this.#items[slot] = undefined;
    this.#free.push(slot);
  }

  /** Returns the items in no particular order. */
  items(): T[] {
    return this.#items.filter((item) => item !== undefined);
  }
}
