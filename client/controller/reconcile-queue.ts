// Decides when a key is reconciled. The objects of the first list wait in a backlog, and enter the
// work queue only as fast as they leave it. So a change does not wait behind them, and unlike with
// priorities, a steady flow of changes cannot keep them waiting for ever.
import type { Clock } from '../../runtime/time/clock.ts';
import { yieldIfSliceEnded } from '../../runtime/scheduler/time-slice.ts';
import {
  defaultConcurrency,
  KeyQueue,
  WorkQueue,
  type Backoff,
} from '../../runtime/concurrency/work-queue.ts';

interface ReconcileQueueOptions {
  readonly concurrency: number | undefined;
  readonly backoff: Backoff | undefined;
  readonly clock: Clock;
  /** Drops the waiting keys and the timers. */
  readonly signal: AbortSignal;
}

export class ReconcileQueue {
  readonly #options: ReconcileQueueOptions;
  readonly #concurrency: number;
  readonly #queue: WorkQueue<string>;
  readonly #backlog = new KeyQueue();
  /** The keys that came from the backlog, and are waiting or in progress. */
  readonly #admitted = new Set<string>();
  /** Cancels the timer of a key's `addAfter`. */
  readonly #timers = new Map<string, () => void>();
  /** The changes from before `start`. It is undefined afterward. */
  #earlyKeys: Set<string> | undefined = new Set();

  /** @param work It reports its own failures. If it rejects, it is called again with backoff. */
  constructor(work: (key: string) => Promise<void>, options: ReconcileQueueOptions) {
    const { concurrency = defaultConcurrency, backoff, clock, signal } = options;
    this.#options = options;
    this.#concurrency = concurrency;
    this.#queue = new WorkQueue(
      async (key) => {
        this.#cancelTimer(key);
        try {
          await work(key);
        } finally {
          if (this.#admitted.delete(key)) this.#admitFromBacklog();
        }
      },
      { clock, signal, backoff, pause: yieldIfSliceEnded, report: () => undefined },
      concurrency,
    );
    signal.addEventListener('abort', () => {
      for (const cancel of this.#timers.values()) cancel();
    });
  }

  /** The first key is processed in a later microtask. */
  start(): void {
    const earlyKeys = this.#earlyKeys ?? [];
    this.#earlyKeys = undefined;
    for (const key of earlyKeys) this.add(key);
    this.#admitFromBacklog();
  }

  readonly add = (key: string): void => {
    this.#backlog.delete(key);
    if (this.#earlyKeys === undefined) this.#queue.add(key, key);
    else this.#earlyKeys.add(key);
  };

  readonly addToBacklog = (key: string): void => {
    this.#backlog.add(key);
    if (this.#earlyKeys === undefined) this.#admitFromBacklog();
  };

  /** The timer ends if the key is processed sooner. */
  addAfter(key: string, delayMs: number): void {
    const { clock, signal } = this.#options;
    if (signal.aborted) return;
    const cancel = clock.after(delayMs, () => {
      this.add(key);
    });
    this.#timers.set(key, cancel);
  }

  #cancelTimer(key: string): void {
    this.#timers.get(key)?.();
    this.#timers.delete(key);
  }

  #admitFromBacklog(): void {
    while (this.#admitted.size < this.#concurrency) {
      const key = this.#backlog.shift();
      if (key === undefined) return;
      this.#admitted.add(key);
      this.#queue.add(key, key);
    }
  }
}
