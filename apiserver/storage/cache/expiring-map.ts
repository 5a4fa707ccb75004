// Holds a kind's indexes, snapshots or replayed pages until they expire, or memory is short.
import type { Clock } from '../../../runtime/time/clock.ts';
import type { Stop } from './watch-cache-types.ts';
import { Reclaimable, type Memory } from '../../../runtime/memory/memory.ts';

interface Slot<V> {
  readonly value: V;
  readonly expiresAtMs: number;
}

export class ExpiringMap<K, V> {
  readonly #clock: Clock;
  readonly #memory: Memory;
  readonly #ttlMs: number;
  /** In order of expiry. */
  readonly #slots = new Reclaimable(() => new Map<K, Slot<V>>());
  #cancelTimer: Stop | undefined;

  constructor(clock: Clock, memory: Memory, ttlMs: number) {
    this.#clock = clock;
    this.#memory = memory;
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#slots.peek(this.#memory)?.size ?? 0;
  }

  get(key: K): V | undefined {
    return this.#slots.peek(this.#memory)?.get(key)?.value;
  }

  /** Also restarts the key's time to live. */
  set(key: K, value: V): void {
    const slots = this.#slots.getOrCreate(this.#memory);
    slots.delete(key);
    slots.set(key, { value, expiresAtMs: this.#clock.monotonic() + this.#ttlMs });
    this.#cancelTimer ??= this.#clock.after(this.#ttlMs, this.#expire);
  }

  *values(): Generator<V> {
    for (const { value } of this.#slots.peek(this.#memory)?.values() ?? []) yield value;
  }

  deleteOldest(): void {
    const slots = this.#slots.peek(this.#memory);
    const [oldest] = slots?.keys() ?? [];
    if (oldest !== undefined) slots?.delete(oldest);
  }

  clear(): void {
    this.#slots.drop(this.#memory);
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  readonly #expire = (): void => {
    this.#cancelTimer = undefined;
    for (const { expiresAtMs } of this.#slots.peek(this.#memory)?.values() ?? []) {
      const remainingMs = expiresAtMs - this.#clock.monotonic();
      if (remainingMs > 0) {
        this.#cancelTimer = this.#clock.after(remainingMs, this.#expire);
        return;
      }
      this.deleteOldest();
    }
  };
}
