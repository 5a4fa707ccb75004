import { until } from '../../support/until.js';

/** The longest backoff is below this, and the shortest deadline of a request is above. */
const deadlineThresholdMs = 60_000;
/** The timer after which the backoff starts over. */
const backoffResetMs = 10_000;

/** A timer whose backoffs and deadlines a test fires separately. */
export class ManualTimer {
  readonly #tasks = new Set<{ delayMs: number; run: () => void }>();

  get size() {
    return this.#tasks.size;
  }

  after(delayMs, run) {
    const task = { delayMs, run };
    this.#tasks.add(task);
    return () => void this.#tasks.delete(task);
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
    return this.fire((delayMs) => delayMs < backoffResetMs);
  }

  /** Waits for the next backoff, ends it, and returns its delay. */
  async skipBackoff() {
    let delays = [];
    await until(() => (delays = this.fireBackoffs()).length > 0);
    return delays[0];
  }
}
