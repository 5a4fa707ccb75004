// Closes a server's resources in reverse order of opening: the listener first and the store last.
import { setMaxListeners } from 'node:events';

export class Lifetime {
  readonly #end = new AbortController();
  readonly #open: (() => Promise<void>)[] = [];
  #isOver = false;

  constructor() {
    // Every watched resource adds a listener.
    setMaxListeners(0, this.#end.signal);
  }

  /** Aborts when shutdown begins, which stops loops and watches. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /**
   * Registers a cleanup function. After shutdown it runs immediately, because a canceled startup
   * may still open resources.
   */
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
