import { until } from '../../support/until.ts';

/** The longest backoff is below this, and the shortest deadline of a request is above. */
const deadlineThresholdMs = 60_000;

/** A clock whose backoffs and deadlines a test fires separately. */
export class ManualClock {
  readonly #tasks = new Set<{ delayMs: number; run: () => void }>();

  /** The time moves only if a test sets it, which fires no timer. */
  nowMs = 0;
  now = () => this.nowMs;
  monotonic = () => this.nowMs;

  get size() {
    return this.#tasks.size;
  }

  after(delayMs, run) {
    const task = { delayMs, run };
    this.#tasks.add(task);
    return () => void this.#tasks.delete(task);
  }

  has(matches) {
    return [...this.#tasks].some(({ delayMs }) => matches(delayMs));
  }

  /** Fires the timers whose delay matches, and returns their delays. */
  fire(matches) {
    const due = [...this.#tasks].filter(({ delayMs }) => matches(delayMs));
    for (const task of due) if (this.#tasks.delete(task)) task.run();
    return due.map(({ delayMs }) => delayMs);
  }

  fireDeadlines() {
    return this.fire((delayMs) => delayMs > deadlineThresholdMs);
  }

  fireBackoffs() {
    return this.fire((delayMs) => delayMs < deadlineThresholdMs);
  }

  /** Waits for the next backoff, ends it, and returns its delay. */
  async skipBackoff() {
    let delays = [];
    await until(() => (delays = this.fireBackoffs()).length > 0);
    return delays[0];
  }
}
