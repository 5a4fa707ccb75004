// A deduplicating work queue, like client-go's workqueue. A key is never processed concurrently
// with itself, and is processed again if it is added while in progress. Failures are retried with
// exponential backoff.
import type { ControllerContext } from './types.js';
import { stopOnAbort } from './leader-election.js';

const baseDelayMs = 50;
const maxDelayMs = 30_000;
/** A failure is reported on this consecutive attempt, about three seconds after the first. */
const failuresBeforeReport = 6;
/** The default number of keys processed concurrently. */
const defaultConcurrency = 8;

interface QueueContext extends Pick<ControllerContext, 'signal' | 'report'> {
  readonly clock: Pick<ControllerContext['clock'], 'after'>;
  /** Called whenever the last key has been processed. Retries may still be scheduled. */
  readonly onIdle?: (() => void) | undefined;
  /** Waiting keys with a higher priority are processed first. Default: 0. */
  readonly priority?: (key: string) => number;
}

export class WorkQueue<T> {
  private readonly work: (item: T) => Promise<void>;
  private readonly context: QueueContext;
  private readonly maxConcurrency: number;
  private readonly waiting = new Map<string, T>();
  /** The waiting keys by priority, each set in order of arrival. No set is empty. */
  private readonly levels = new Map<number, Set<string>>();
  private readonly processing = new Map<string, T | undefined>();
  private readonly failures = new Map<string, number>();
  private readonly timers = new Map<string, () => void>();
  private isStopped = false;

  constructor(
    work: (item: T) => Promise<void>,
    context: QueueContext,
    maxConcurrency: number = defaultConcurrency,
  ) {
    this.work = work;
    this.context = context;
    this.maxConcurrency = maxConcurrency;
    const stop = (): void => {
      this.isStopped = true;
      this.waiting.clear();
      this.levels.clear();
      for (const cancel of this.timers.values()) cancel();
    };
    stopOnAbort(context.signal, stop);
  }

  get isIdle(): boolean {
    return this.waiting.size === 0 && this.processing.size === 0;
  }

  add(key: string, item: T): void {
    if (this.isStopped) return;
    if (this.processing.has(key)) {
      this.processing.set(key, item);
      return;
    }
    const isWaiting = this.waiting.has(key);
    this.waiting.set(key, item);
    if (isWaiting) return;
    const priority = this.context.priority?.(key) ?? 0;
    this.levels.set(priority, (this.levels.get(priority) ?? new Set<string>()).add(key));
    if (this.processing.size < this.maxConcurrency) void Promise.resolve().then(() => this.next());
  }

  private async next(): Promise<void> {
    if (this.processing.size >= this.maxConcurrency) return;
    const priority = Math.max(...this.levels.keys());
    const level = this.levels.get(priority);
    if (level === undefined) return;
    const [key = ''] = level;
    // Safe because every key in `levels` is also in `waiting`.
    const item = this.waiting.get(key) as T;
    level.delete(key);
    if (level.size === 0) this.levels.delete(priority);
    this.waiting.delete(key);
    this.processing.set(key, undefined);
    try {
      await this.work(item);
      this.failures.delete(key);
      this.timers.get(key)?.();
      this.timers.delete(key);
    } catch (error) {
      this.retryLater(key, item, error);
    }
    const requeued = this.processing.get(key);
    this.processing.delete(key);
    if (requeued !== undefined) this.add(key, requeued);
    if (this.isIdle) this.context.onIdle?.();
    void this.next();
  }

  private retryLater(key: string, item: T, error: unknown): void {
    if (this.isStopped) return;
    const failures = (this.failures.get(key) ?? 0) + 1;
    this.failures.set(key, failures);
    if (failures === failuresBeforeReport) this.context.report(error, key);
    const delayMs = Math.min(baseDelayMs * 2 ** failures, maxDelayMs);
    // Keeps one retry timer per key. A failing key that is added again runs at once, and would
    // otherwise gain another timer each time.
    this.timers.get(key)?.();
    const cancel = this.context.clock.after(delayMs, () => {
      this.timers.delete(key);
      this.add(key, item);
    });
    this.timers.set(key, cancel);
  }
}
