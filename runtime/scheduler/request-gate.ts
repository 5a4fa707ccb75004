// Turnstile: so many requests begin in one turn of the event loop, the rest in the next ones. A client may send a thousand in one
// packet, and a thousand clients one each: timers come in between, heartbeats of the store's cluster among them. Connections
// take turns, so that one with a thousand requests does not keep those of the others waiting. Long ones count for several: answers
// repeat the names that are asked for. Who sends a short one does not wait for those of hundreds of others, either: half of a turn is
// for the short ones.

import { setImmediate } from 'node:timers';

/** Of the usual kinds these take some 10 ms together. */
export const perTurnMax = 64;
export const usualBytes = 2 * 1024;

/** Ordinary ones are shorter. */
const shortBytes = 2 * usualBytes;

interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

export class Turnstile {
  /** By connection; whose turn is next comes first. Those whose next request is short, and the others. */
  readonly #short = new Map<object, Waiting[]>();
  readonly #long = new Map<object, Waiting[]>();
  #begun = 0;

  /**
   * Runs `begin` now or in a later turn; those of one connection in their order. `bytes`: of the request's head. Returns whether it
   * has run.
   */
  enter(connection: object, bytes: number, begin: () => void): boolean {
    if (this.#begun >= perTurnMax) {
      const line = this.#short.get(connection) ?? this.#long.get(connection);
      if (line === undefined) this.#stand(connection, [{ bytes, begin }]);
      else line.push({ bytes, begin });
      return false;
    }
    if (this.#begun === 0) {
      setImmediate(() => {
        this.#turn();
      });
    }
    this.#begun += Math.max(1, bytes / usualBytes);
    begin();
    return true;
  }

  /** At the end. */
  #stand(connection: object, line: Waiting[]): void {
    const [first] = line;
    if (first === undefined) return;
    (first.bytes > shortBytes ? this.#long : this.#short).set(connection, line);
  }

  #turn(): void {
    this.#begun = 0;
    while (this.#begun < perTurnMax) {
      const takesShort =
        this.#begun < perTurnMax / 2 ? this.#short.size > 0 : this.#long.size === 0;
      const lines = takesShort ? this.#short : this.#long;
      const [next] = lines;
      if (next === undefined) return;
      const [connection, line] = next;
      const first = line.shift();
      lines.delete(connection);
      this.#stand(connection, line);
      if (first !== undefined) this.enter(connection, first.bytes, first.begin);
    }
  }
}
