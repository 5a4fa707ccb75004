// Accounts for the memory of clients' watches. heap-monitor.ts limits them, and ends the newest ones
// when memory is short, so that readers of one server do not stop a cluster's writes.
import { isNearLimit } from './near-limit.js';

export interface OpenWatch {
  /** The estimated memory that the watch holds. */
  readonly sizeBytes: number;
  /** Ends the watch with an error that tells its client to retry later. */
  shed(): void;
}

export class WatchBudget {
  readonly #watches = new Set<OpenWatch>();
  #usedBytes = 0;
  #limitBytes = Infinity;

  get count(): number {
    return this.#watches.size;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** While this is true, new watches must be refused. */
  get isExhausted(): boolean {
    return this.#usedBytes >= this.#limitBytes;
  }

  get isNearLimit(): boolean {
    return isNearLimit(this.#usedBytes, this.#limitBytes);
  }

  add(watch: OpenWatch): void {
    this.#watches.add(watch);
    this.#usedBytes += watch.sizeBytes;
  }

  delete(watch: OpenWatch): void {
    if (this.#watches.delete(watch)) this.#usedBytes -= watch.sizeBytes;
  }

  /** Sets the limit, and sheds the newest watches until the rest fit. Returns how many it shed. */
  lowerLimit(limitBytes: number): number {
    this.#limitBytes = limitBytes;
    const before = this.#watches.size;
    for (const watch of [...this.#watches].reverse()) {
      if (this.#usedBytes <= limitBytes) break;
      this.delete(watch);
      watch.shed();
    }
    return before - this.#watches.size;
  }

  /** Makes room for at least `freeBytes` of further watches. */
  raiseLimit(freeBytes: number): void {
    this.#limitBytes = Math.max(this.#limitBytes, this.#usedBytes + freeBytes);
  }
}

/** The budget of this process. It has no limit unless the heap is monitored. */
export const watchBudget = new WatchBudget();
