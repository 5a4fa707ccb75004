// What runs, and what ran lately: when a turn of the event loop took far too long, the log names who may have caused it.
import type { Call } from '../request-context.js';
import { isLongRunning } from './request-info.js';
import { Slots } from './slot-array.js';

interface Ended {
  readonly method: string;
  readonly path: string;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
}

const endedMax = 64;
const namedMax = 5;

export class RecentRequests {
  readonly #open = new Slots<Call>();
  /** The last ones; the oldest is at #next. */
  readonly #ended: Ended[] = [];
  #next = 0;

  begin(call: Call): number {
    return this.#open.add(call);
  }

  end(slot: number, call: Call, nowMs: number): void {
    this.#open.delete(slot);
    this.#ended[this.#next] = endedAt(call, nowMs);
    this.#next = (this.#next + 1) % endedMax;
  }

  /** `PATCH /path` of those that ran at `sinceMs` (monotonic) or later, the longest first: those beside it did not wait as long. */
  namesSince(sinceMs: number): string[] {
    const open = this.#open.items().filter(({ info }) => !isLongRunning(info));
    const names = [
      ...this.#ended.filter(({ endedAtMs }) => endedAtMs >= sinceMs),
      ...open.map((call) => endedAt(call, call.clock.monotonic())),
    ]
      .sort((a, b) => b.endedAtMs - b.startedAtMs - (a.endedAtMs - a.startedAtMs))
      .map(({ method, path }) => `${method} ${path}`);
    return [...new Set(names)].slice(0, namedMax);
  }
}

const endedAt = ({ method, rawPath, startedAtMs }: Call, endedAtMs: number): Ended => ({
  method,
  path: rawPath,
  startedAtMs,
  endedAtMs,
});
