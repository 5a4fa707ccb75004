// Limits the bytes that all responses together encode in one event-loop iteration. Without it,
// hundreds of watches that replay history, or of transactions with large results, could each encode
// a megabyte before any other request is served.
import { setImmediate } from 'node:timers';

const maxBytesPerIteration = 2 * 2 ** 20;

interface Waiter {
  readonly bytes: number;
  readonly begin: () => void;
}

export class SendBudget {
  #usedBytes = 0;
  /** In FIFO order. */
  readonly #waiting: Waiter[] = [];

  /** True if further work must wait for a later iteration. */
  get isFull(): boolean {
    return this.#usedBytes >= maxBytesPerIteration;
  }

  use(bytes: number): void {
    if (this.#usedBytes === 0) {
      setImmediate(() => {
        this.#next();
      });
    }
    this.#usedBytes += bytes;
  }

  /**
   * Reserves bytes. Returns undefined if they fit into this iteration, or else a promise to wait
   * for.
   */
  wait(bytes: number): Promise<void> | undefined {
    if (!this.isFull && this.#waiting.length === 0) {
      this.use(bytes);
      return undefined;
    }
    return new Promise((begin) => {
      this.#waiting.push({ bytes, begin });
    });
  }

  #next(): void {
    this.#usedBytes = 0;
    while (!this.isFull) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.use(next.bytes);
      next.begin();
    }
  }
}
