// Closes a server's resources in reverse order of opening: the listener first and the store last.
import { setMaxListeners } from 'node:events';

export class ShutdownStack {
  readonly #abortController = new AbortController();
  readonly #closers: (() => Promise<void>)[] = [];
  #isClosed = false;

  constructor() {
    // Every watched resource adds a listener.
    setMaxListeners(0, this.#abortController.signal);
  }

  /** Aborts when shutdown begins, which stops loops and watches. */
  get signal(): AbortSignal {
    return this.#abortController.signal;
  }

  /**
   * Registers a cleanup function. After shutdown it runs immediately, because a canceled startup
   * may still open resources.
   */
  defer(close: () => Promise<void>): void {
    if (this.#isClosed) void close();
    else this.#closers.push(close);
  }

  async end(): Promise<void> {
    this.#abortController.abort();
    for (let close = this.#closers.pop(); close !== undefined; close = this.#closers.pop())
      await close();
    this.#isClosed = true;
  }
}
