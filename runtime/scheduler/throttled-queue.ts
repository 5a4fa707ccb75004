// RestingLine: work that takes long in one turn of the event loop, one piece after the other. After each comes a rest of several times as
// long: whoever has more and more of it done has a small part of the time, and the others have the rest. Owners take turns: who
// has one piece does not wait for all those of another.
import { pause, type Clock } from '../clock.js';
import { laterTurn } from './yield.js';

const restPerWork = 4;

type Piece = () => void;

export class RestingLine {
  readonly #clock: Clock;
  /** By owner; whose turn it was goes to the end. */
  readonly #waiting = new Map<string, Piece[]>();
  #isAtWork = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** In a turn of its own. `work` throws nothing. */
  run(owner: string, work: Piece): Promise<void> {
    return new Promise((resolve) => {
      const pieces = this.#waiting.get(owner) ?? [];
      this.#waiting.set(owner, pieces);
      pieces.push(() => {
        work();
        resolve();
      });
      if (!this.#isAtWork) void this.#goOn();
    });
  }

  async #goOn(): Promise<void> {
    this.#isAtWork = true;
    for (let piece = this.#next(); piece !== undefined; piece = this.#next()) {
      await laterTurn();
      const since = this.#clock.monotonic();
      piece();
      const tookMs = this.#clock.monotonic() - since;
      if (tookMs > 0) await pause(this.#clock, tookMs * restPerWork);
    }
    this.#isAtWork = false;
  }

  #next(): Piece | undefined {
    const [first] = this.#waiting;
    if (first === undefined) return undefined;
    const [owner, pieces] = first;
    const piece = pieces.shift();
    this.#waiting.delete(owner);
    if (pieces.length > 0) this.#waiting.set(owner, pieces);
    return piece;
  }
}
