// Tracks running and recently finished requests, so that the log can name the likely causes when
// the event loop was blocked.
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
  /** A ring buffer whose oldest entry is at `#next`. */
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

  /**
   * Returns `METHOD /path` for the requests that were running at or after `sinceMs` (monotonic).
   * The longest come first, because requests that were merely delayed are shorter.
   */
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
