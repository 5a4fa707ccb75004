// Lifetime: what a server has opened, to be closed in reverse: first no more requests, last no more store.
import { setMaxListeners } from 'node:events';

export class Lifetime {
  readonly #end = new AbortController();
  readonly #open: (() => Promise<void>)[] = [];
  #isOver = false;

  constructor() {
    // Every kind that is followed listens to it.
    setMaxListeners(0, this.#end.signal);
  }

  /** Aborts when the end begins: loops and watches stop by it. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /** At once when the end has come: a start that was given up may still have been about to open something. */
  closesLater(close: () => Promise<void>): void {
    if (this.#isOver) void close();
    else this.#open.push(close);
  }

  async end(): Promise<void> {
    this.#end.abort();
    for (let close = this.#open.pop(); close !== undefined; close = this.#open.pop()) await close();
    this.#isOver = true;
  }
}
