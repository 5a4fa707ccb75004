// Limits the number of concurrent HTTP responses. Excess requests wait in FIFO order.
import type { ServerResponse } from 'node:http';

export class Turns {
  readonly #max: number;
  #taken = 0;
  readonly #waiting = new Set<() => void>();

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Calls `begin` when a slot is free, unless the client disconnects first. The slot is released
   * when the response closes.
   */
  take(response: ServerResponse, begin: () => void): void {
    const start = (): void => {
      this.#taken++;
      response.once('close', () => {
        this.#taken--;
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
    if (start === undefined || this.#taken >= this.#max) return;
    this.#waiting.delete(start);
    start();
  }
}
