// Limits how many requests start per event loop iteration, so that timers such as Raft heartbeats
// still run during a burst.
//
// Connections are served round-robin, so that one with a thousand requests does not delay the
// others. A request with large headers counts as several, because responses echo the requested
// names. Half of each iteration is reserved for short requests.

import { setImmediate } from 'node:timers';

/** This many typical requests take about 10 ms. */
export const perTurnMax = 64;
export const usualBytes = 2 * 1024;

/** Ordinary requests have smaller headers than this. */
const shortBytes = 2 * usualBytes;

interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

export class Turnstile {
  /** Queues by connection, in round-robin order, split by the size of each one's next request. */
  readonly #short = new Map<object, Waiting[]>();
  readonly #long = new Map<object, Waiting[]>();
  #begun = 0;

  /**
   * Runs `begin` now or in a later iteration, preserving the order within a connection. `bytes` is
   * the size of the request's headers. Returns whether `begin` ran immediately.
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

  /** Puts a connection at the back of the round-robin order. */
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
