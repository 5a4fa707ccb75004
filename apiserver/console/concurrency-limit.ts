// Limits the number of expensive console requests that run at once, so that one browser cannot
// overload the server.
export class ConcurrencyLimitError extends Error {}

export class ConcurrencyLimit {
  readonly #max: number;
  #running = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** @throws ConcurrencyLimitError if the limit has been reached. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#max)
      throw new ConcurrencyLimitError('too many concurrent requests: try again shortly');
    this.#running++;
    try {
      return await task();
    } finally {
      this.#running--;
    }
  }
}
