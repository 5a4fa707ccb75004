// Limits the number of concurrent HTTP responses. Excess requests wait in FIFO order.
import type { ServerResponse } from 'node:http';

export class ConcurrencyLimit {
  readonly #max: number;
  #active = 0;
  readonly #waiting = new Set<() => void>();

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Calls `begin` when a slot is free, unless the client disconnects first. The slot is released
   * when the response closes.
   */
  acquire(response: ServerResponse, begin: () => void): void {
    const start = (): void => {
      this.#active++;
      response.once('close', () => {
        this.#active--;
        this.#next();
      });
      begin();
    };
    this.#waiting.add(start);
    response.once('close', () => this.#waiting.delete(start));
    this.#next();
  }

  #next(): void {
    const [start] = this.#waiting;
    if (start === undefined || this.#active >= this.#max) return;
    this.#waiting.delete(start);
    start();
  }
}
