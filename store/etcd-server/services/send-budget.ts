// SharedTurn: what many answers together send in one turn of the event loop. Hundreds of watches that begin in the past at one time would
// each read and encode a megabyte before anybody else is served, and hundreds of transactions that give back a few long values as well.
import { setImmediate } from 'node:timers';

const bytesMax = 2 * 2 ** 20;

interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

export class SharedTurn {
  #usedBytes = 0;
  /** The oldest first. */
  readonly #waiting: Waiting[] = [];

  /** The rest belongs into the next turns. */
  get isFull(): boolean {
    return this.#usedBytes >= bytesMax;
  }

  use(bytes: number): void {
    if (this.#usedBytes === 0) {
      setImmediate(() => {
        this.#next();
      });
    }
    this.#usedBytes += bytes;
  }

  /** Uses a turn that is not full yet: this one, if nobody waits for the next. Undefined: this one. */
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
