// AtOnce: so many long answers are made at a time, so that a page that asks without end costs no more than some that look.
export class TooMuchAsked extends Error {}

export class AtOnce {
  readonly #max: number;
  #running = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Throws TooMuchAsked when too many run already. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#max)
      throw new TooMuchAsked('too much is asked at once: wait a moment');
    this.#running++;
    try {
      return await task();
    } finally {
      this.#running--;
    }
  }
}
