// WriteQueues: who writes the same thing as others, one after another. A write is tried without asking; one that lost a
// race stands in line for what it lost, and so does who comes while there is a line. Many writers of one object so cost
// two tries each, not one for every other.
import { tooManyRequests } from '../apimachinery/api-error.js';

const waitingMax = 10_000;

export class WriteQueues {
  /** By key: who waits behind the one whose turn it is. */
  readonly #waiting = new Map<string, (() => void)[]>();

  has(key: string): boolean {
    return this.#waiting.has(key);
  }

  /** Undefined: nobody is before the caller. */
  join(key: string): Promise<void> | undefined {
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) {
      this.#waiting.set(key, []);
      return undefined;
    }
    if (waiting.length >= waitingMax) throw tooManyRequests('too many concurrent writes', 1);
    return new Promise((resolve) => waiting.push(resolve));
  }

  leave(key: string): void {
    const next = this.#waiting.get(key)?.shift();
    if (next === undefined) this.#waiting.delete(key);
    else next();
  }
}

/** One writer's place in a queue. It stands in one at a time, so that no two wait for each other. */
export class Turn {
  readonly #queues: WriteQueues;
  #key: string | undefined;

  constructor(queues: WriteQueues) {
    this.#queues = queues;
  }

  isBehindOthers(key: string): boolean {
    return key !== this.#key && this.#queues.has(key);
  }

  /** Waits for those who stand in line already. */
  async comeAfter(key: string): Promise<void> {
    if (this.#queues.has(key)) await this.take(key);
  }

  /** True: others had their turn first. */
  async take(key: string): Promise<boolean> {
    if (key === this.#key) return false;
    this.end();
    const others = this.#queues.join(key);
    await others;
    this.#key = key;
    return others !== undefined;
  }

  end(): void {
    if (this.#key !== undefined) this.#queues.leave(this.#key);
    this.#key = undefined;
  }
}
