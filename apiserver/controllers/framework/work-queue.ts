// A deduplicating work queue, like client-go's workqueue. A key is never processed concurrently
// with itself, and is processed again if it is added while in progress. Failures are retried with
// exponential backoff.
import type { ControllerContext } from './types.js';
import { endWith } from './leader-election.js';

const firstDelayMs = 50;
const delayMaxMs = 30_000;
/** A failure is reported on this consecutive attempt, about three seconds after the first. */
const reportedFailure = 6;
/** The default number of keys processed concurrently. */
const parallelDefault = 8;

type QueueContext = Pick<ControllerContext, 'clock' | 'signal' | 'report'>;

export class WorkQueue<T> {
  private readonly work: (item: T) => Promise<void>;
  private readonly context: QueueContext;
  private readonly parallelMax: number;
  private readonly waiting = new Map<string, T>();
  private readonly busy = new Map<string, T | undefined>();
  private readonly failures = new Map<string, number>();
  private readonly timers = new Map<string, () => void>();
  private isStopped = false;

  constructor(
    work: (item: T) => Promise<void>,
    context: QueueContext,
    parallelMax: number = parallelDefault,
  ) {
    this.work = work;
    this.context = context;
    this.parallelMax = parallelMax;
    const stop = (): void => {
      this.isStopped = true;
      this.waiting.clear();
      for (const cancel of this.timers.values()) cancel();
    };
    endWith(context.signal, stop);
  }

  get isIdle(): boolean {
    return this.waiting.size === 0 && this.busy.size === 0;
  }

  add(key: string, item: T): void {
    if (this.isStopped) return;
    if (this.busy.has(key)) {
      this.busy.set(key, item);
      return;
    }
    this.waiting.set(key, item);
    if (this.busy.size < this.parallelMax) void Promise.resolve().then(() => this.next());
  }

  private async next(): Promise<void> {
    const [first] = this.waiting;
    if (first === undefined || this.busy.size >= this.parallelMax) return;
    const [key, item] = first;
    this.waiting.delete(key);
    this.busy.set(key, undefined);
    try {
      await this.work(item);
      this.failures.delete(key);
    } catch (error) {
      this.retryLater(key, item, error);
    }
    const again = this.busy.get(key);
    this.busy.delete(key);
    if (again !== undefined) this.add(key, again);
    void this.next();
  }

  private retryLater(key: string, item: T, error: unknown): void {
    if (this.isStopped) return;
    const failures = (this.failures.get(key) ?? 0) + 1;
    this.failures.set(key, failures);
    if (failures === reportedFailure) this.context.report(error, key);
    const delayMs = Math.min(firstDelayMs * 2 ** failures, delayMaxMs);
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
