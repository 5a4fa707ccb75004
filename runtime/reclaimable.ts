// Holds data that only saves time, such as an index. heap-monitor.ts drops all of it before it
// decides whether the heap is full, so such data never causes a write to be rejected.

/** The holders are weak keys, so they need not unregister. */
let values = new WeakMap<object, unknown>();

/** A value that can disappear between two tasks. Do not add to it while `isMemoryShort()`. */
export class Reclaimable<T> {
  readonly #create: () => T;

  constructor(create: () => T) {
    this.#create = create;
  }

  peek(): T | undefined {
    // Safe because only `getOrCreate` stores a value under this key.
    return values.get(this) as T | undefined;
  }

  getOrCreate(): T {
    let value = this.peek();
    if (value === undefined) {
      value = this.#create();
      values.set(this, value);
    }
    return value;
  }

  drop(): void {
    values.delete(this);
  }
}

/** Drops the value of every Reclaimable in this process. */
export function reclaimMemory(): void {
  values = new WeakMap();
}
