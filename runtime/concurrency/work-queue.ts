// A deduplicating work queue, like client-go's workqueue. A key is never processed concurrently
// with itself, and is processed again if it is added while in progress. Failures are retried with
// exponential backoff.
import type { Timer } from '../time/timer.ts';

/** The delay before a retry, which doubles with each consecutive failure. */
export interface Backoff {
  /** The delay after the first failure. Default: 100. */
  readonly initialDelayMs?: number | undefined;
  /** The longest delay. Default: 30,000. */
  readonly maxDelayMs?: number | undefined;
}

export const defaultBackoff = { initialDelayMs: 100, maxDelayMs: 30_000 };
/** A failure is reported on this consecutive attempt, about three seconds after the first. */
const failuresBeforeReport = 6;
/** The default number of keys processed concurrently. */
export const defaultConcurrency = 8;

interface QueueContext {
  readonly clock: Timer;
  /** Drops the waiting keys and the retries. Work in progress continues. */
  readonly signal: AbortSignal;
  /** Receives the error of a key that keeps failing. */
  readonly report: (error: unknown, key: string) => void;
  /** Called whenever the last key has been processed. Retries may still be scheduled. */
  readonly onIdle?: (() => void) | undefined;
  /** Waiting keys with a higher priority are processed first. Default: 0. */
  readonly priority?: (key: string) => number;
  readonly backoff?: Backoff | undefined;
  /** Called before each key. If it returns a promise, no key is started until that resolves. */
  readonly pause?: () => Promise<void> | undefined;
}

/** A set whose oldest key can be removed in constant time. */
export class KeyQueue {
  readonly #keys = new Set<string>();
  /** A new iterator for each key would pass over all removed ones, which takes quadratic time. */
  readonly #oldest = this.#keys.values();

  get size(): number {
    return this.#keys.size;
  }

  add(key: string): this {
    this.#keys.add(key);
    return this;
  }

  delete(key: string): void {
    this.#keys.delete(key);
  }

  shift(): string | undefined {
    // An iterator that has reached the end would ignore later keys.
    const key = this.#keys.size === 0 ? undefined : this.#oldest.next().value;
    if (key !== undefined) this.#keys.delete(key);
    return key;
  }
}

export class WorkQueue<T> {
  readonly #work: (item: T) => Promise<void>;
  readonly #context: QueueContext;
  readonly #maxConcurrency: number;
  readonly #waiting = new Map<string, T>();
  /** The waiting keys by priority, each set in order of arrival. No set is empty. */
  readonly #keysByPriority = new Map<number, KeyQueue>();
  readonly #processing = new Set<string>();
  /** The keys in progress that were added again in the meantime. */
  readonly #requeued = new Map<string, { readonly item: T }>();
  /** The number of consecutive failures of each key. */
  readonly #failures = new Map<string, number>();
  readonly #retryTimers = new Map<string, () => void>();
  #isStopped = false;
  #isPaused = false;

  constructor(
    work: (item: T) => Promise<void>,
    context: QueueContext,
    maxConcurrency: number = defaultConcurrency,
  ) {
    this.#work = work;
    this.#context = context;
    this.#maxConcurrency = maxConcurrency;
    const stop = (): void => {
      this.#isStopped = true;
      this.#waiting.clear();
      this.#keysByPriority.clear();
      for (const cancel of this.#retryTimers.values()) cancel();
    };
    if (context.signal.aborted) stop();
    else context.signal.addEventListener('abort', stop, { once: true });
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0 && this.#processing.size === 0;
  }

  add(key: string, item: T): void {
    if (this.#isStopped) return;
    if (this.#processing.has(key)) {
      this.#requeued.set(key, { item });
      return;
    }
    const isWaiting = this.#waiting.has(key);
    this.#waiting.set(key, item);
    if (isWaiting) return;
    const priority = this.#context.priority?.(key) ?? 0;
    this.#keysByPriority.set(
      priority,
      (this.#keysByPriority.get(priority) ?? new KeyQueue()).add(key),
    );
    // Work starts in a microtask, so that keys added together are deduplicated and ordered first.
    if (this.#processing.size < this.#maxConcurrency)
      void Promise.resolve().then(() => this.#processNext());
  }

  async #processNext(): Promise<void> {
    if (this.#isPaused || this.#processing.size >= this.#maxConcurrency) return;
    const priority = Math.max(...this.#keysByPriority.keys());
    const keys = this.#keysByPriority.get(priority);
    if (keys === undefined) return;
    const pause = this.#context.pause?.();
    if (pause !== undefined) return this.#resumeAfter(pause);
    const key = keys.shift() ?? '';
    // Safe because every key in `#keysByPriority` is also in `#waiting`.
    const item = this.#waiting.get(key) as T;
    if (keys.size === 0) this.#keysByPriority.delete(priority);
    this.#waiting.delete(key);
    this.#processing.add(key);
    try {
      await this.#work(item);
      this.#failures.delete(key);
      this.#retryTimers.get(key)?.();
      this.#retryTimers.delete(key);
    } catch (error) {
      this.#retryLater(key, item, error);
    }
    const requeued = this.#requeued.get(key);
    this.#requeued.delete(key);
    this.#processing.delete(key);
    if (requeued !== undefined) this.add(key, requeued.item);
    if (this.isIdle) this.#context.onIdle?.();
    void this.#processNext();
  }

  async #resumeAfter(pause: Promise<void>): Promise<void> {
    this.#isPaused = true;
    await pause;
    this.#isPaused = false;
    const count = Math.min(this.#waiting.size, this.#maxConcurrency - this.#processing.size);
    for (let started = 0; started < count; started++) void this.#processNext();
  }

  #retryLater(key: string, item: T, error: unknown): void {
    if (this.#isStopped) return;
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    if (failures === failuresBeforeReport) this.#context.report(error, key);
    const {
      initialDelayMs = defaultBackoff.initialDelayMs,
      maxDelayMs = defaultBackoff.maxDelayMs,
    } = this.#context.backoff ?? {};
    const delayMs = Math.min(initialDelayMs * 2 ** (failures - 1), maxDelayMs);
    // Keeps one retry timer per key. A failing key that is added again runs at once, and would
    // otherwise gain another timer each time.
    this.#retryTimers.get(key)?.();
    const cancel = this.#context.clock.after(delayMs, () => {
      this.#retryTimers.delete(key);
      this.add(key, item);
    });
    this.#retryTimers.set(key, cancel);
  }
}
