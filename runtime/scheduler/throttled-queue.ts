// Runs long synchronous tasks one at a time. Each is followed by a pause several times as long,
// which caps their share of the event loop. Owners are served round-robin, so that one owner's
// backlog does not delay the others.
import { pause, type Clock } from '../clock.js';
import { laterTurn } from './yield.js';

const restPerWork = 4;

type Piece = () => void;

export class RestingLine {
  readonly #clock: Clock;
  /** Tasks by owner, in round-robin order. */
  readonly #waiting = new Map<string, Piece[]>();
  #isAtWork = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `work` in its own event loop iteration. `work` must not throw. */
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
