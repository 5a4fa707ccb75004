// Accounts for the memory of clients' watches. The monitor limits them, and ends the newest ones
// when memory is short, so that readers of one server do not stop a cluster's writes.
import { isNearLimit } from '../metrics/near-limit.ts';

export interface OpenWatch {
  /** The estimated memory that the watch holds. */
  readonly sizeBytes: number;
  /** True if the watch occupies an HTTP/2 stream of the Kubernetes API's listener. */
  readonly hasHttp2Stream: boolean;
  /** Ends the watch with an error that tells its client to retry later. */
  shed(): void;
}

export class WatchBudget {
  readonly #watches = new Set<OpenWatch>();
  #usedBytes = 0;
  #http2StreamCount = 0;
  #limitBytes = Infinity;
  /** Garbage lowers the limit for a while, which is no reason for a warning. */
  #highestLimitBytes = 0;

  get http2StreamCount(): number {
    return this.#http2StreamCount;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** While this is true, new watches must be refused. */
  get isExhausted(): boolean {
    return this.#usedBytes >= this.#limitBytes;
  }

  get isNearLimit(): boolean {
    return this.isExhausted || isNearLimit(this.#usedBytes, this.#highestLimitBytes);
  }

  add(watch: OpenWatch): void {
    this.#watches.add(watch);
    this.#usedBytes += watch.sizeBytes;
    if (watch.hasHttp2Stream) this.#http2StreamCount++;
  }

  delete(watch: OpenWatch): void {
    if (!this.#watches.delete(watch)) return;
    this.#usedBytes -= watch.sizeBytes;
    if (watch.hasHttp2Stream) this.#http2StreamCount--;
  }

  /** Sets the limit, and sheds the newest watches until the rest fit. Returns how many it shed. */
  shedTo(limitBytes: number): number {
    this.#limitBytes = limitBytes;
    const before = this.#watches.size;
    for (const watch of [...this.#watches].reverse()) {
      if (this.#usedBytes <= limitBytes) break;
      this.delete(watch);
      watch.shed();
    }
    return before - this.#watches.size;
  }

  /** Moves the limit as little as possible into this range. It sheds no watch. */
  fitLimit(minBytes: number, maxBytes: number): void {
    this.#limitBytes = Math.min(Math.max(this.#limitBytes, minBytes), maxBytes);
    this.#highestLimitBytes = Math.max(this.#highestLimitBytes, this.#limitBytes);
  }
}
