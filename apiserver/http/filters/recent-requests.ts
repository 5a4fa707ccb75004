// Tracks running and recently finished requests, so that the log can name the likely causes when
// the event loop was blocked.
import type { RequestContext } from '../request-context.ts';
import { isLongRunning } from './request-info.ts';
import { SlotArray } from './slot-array.ts';

interface FinishedRequest {
  readonly method: string;
  readonly path: string;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
}

const maxFinished = 64;
const maxReported = 5;

export class RecentRequests {
  readonly #running = new SlotArray<RequestContext>();
  /** A ring buffer whose oldest entry is at `#next`. */
  readonly #finished: FinishedRequest[] = [];
  #next = 0;

  begin(context: RequestContext): number {
    return this.#running.add(context);
  }

  end(slot: number, context: RequestContext, nowMs: number): void {
    this.#running.delete(slot);
    this.#finished[this.#next] = toFinished(context, nowMs);
    this.#next = (this.#next + 1) % maxFinished;
  }

  /**
   * Returns `METHOD /path` for the requests that were running at or after `sinceMs` (monotonic).
   * The longest come first, because requests that were merely delayed are shorter.
   */
  namesSince(sinceMs: number): string[] {
    const running = this.#running.items().filter(({ info }) => !isLongRunning(info));
    const names = [
      ...this.#finished.filter(({ endedAtMs }) => endedAtMs >= sinceMs),
      ...running.map((context) => toFinished(context, context.clock.monotonic())),
    ]
      .sort((a, b) => b.endedAtMs - b.startedAtMs - (a.endedAtMs - a.startedAtMs))
      .map(({ method, path }) => `${method} ${path}`);
    return [...new Set(names)].slice(0, maxReported);
  }
}

const toFinished = (
  { method, rawPath, startedAtMs }: RequestContext,
  endedAtMs: number,
): FinishedRequest => ({
  method,
  path: rawPath,
  startedAtMs,
  endedAtMs,
});
