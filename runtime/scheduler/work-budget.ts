// Many objects at once without holding anybody up: a bounded number under way, and a few milliseconds of work in one turn
// of the event loop, however large the objects are.

import { setImmediate } from 'node:timers';

const stepsMax = 500;
const bytesMax = 1 << 20;

/** Work shared by all who take their steps from the same one: each goes on for a turn, then it is the next one's. */
export class Slices {
  #steps = 0;
  #bytes = 0;
  readonly #waiting: (() => void)[] = [];
  #isWaking = false;

  /** Before each step, with the bytes it goes over: resolves at once, or in a later turn when this one is full. */
  async step(bytes = 0): Promise<void> {
    while (!this.take(bytes)) await this.next();
  }

  /** The same for who has many small steps. False: this turn is full, `next` comes before another try. */
  take(bytes = 0): boolean {
    if (this.#isFull) return false;
    this.#steps += 1;
    this.#bytes += bytes;
    return true;
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!this.#isWaking) this.#wakeLater();
    });
  }

  get #isFull(): boolean {
    return this.#steps >= stepsMax || this.#bytes >= bytesMax;
  }

  #wakeLater(): void {
    this.#isWaking = true;
    setImmediate(() => {
      this.#steps = 0;
      this.#bytes = 0;
      void this.#wake();
    });
  }

  /** One after another, while there is room. */
  async #wake(): Promise<void> {
    while (!this.#isFull && this.#waiting.length > 0) {
      this.#waiting.shift()?.();
      await Promise.resolve();
    }
    this.#isWaking = false;
    if (this.#waiting.length > 0) this.#wakeLater();
  }
}

export const nextTurn = (): Promise<void> => new Promise(setImmediate);

/** Enough to fill the store's log entries, few enough that others' writes find their place between them. */
export const parallelMax = 64;

/** After the first failure nothing new is begun; what is under way comes to its end. */
export async function inParallel<T>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<void>,
  atATime: number = parallelMax,
): Promise<void> {
  const rest = iteratorOf(items);
  let hasFailed = false;
  const worker = async (): Promise<void> => {
    while (!hasFailed) {
      const next = await rest.next();
      if (next.done === true) return;
      await work(next.value);
    }
  };
  const guardedWorker = (): Promise<void> =>
    worker().catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  const done = await Promise.allSettled(Array.from({ length: atATime }, guardedWorker));
  for (const result of done) if (result.status === 'rejected') throw result.reason;
}

const iteratorOf = <T>(items: Iterable<T> | AsyncIterable<T>): AsyncIterator<T> | Iterator<T> =>
  Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]();
