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
  readonly onIdle?: () => void;
}

export class WorkQueue<T> {
  private readonly work: (item: T) => Promise<void>;
  private readonly context: QueueContext;
  private readonly maxConcurrency: number;
  private readonly waiting = new Map<string, T>();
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
    this.waiting.set(key, item);
    if (this.processing.size < this.maxConcurrency) void Promise.resolve().then(() => this.next());
  }

  private async next(): Promise<void> {
    const [first] = this.waiting;
    if (first === undefined || this.processing.size >= this.maxConcurrency) return;
    const [key, item] = first;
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
