// Turns: at most so many answers are being given at once; the others wait, first come first served.
import type { ServerResponse } from 'node:http';

export class Turns {
  readonly #max: number;
  #taken = 0;
  readonly #waiting = new Set<() => void>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Calls `begin` when it is its turn, which ends with the response; never, when the client goes away before. */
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
