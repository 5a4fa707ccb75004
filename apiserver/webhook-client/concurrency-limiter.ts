// Limits concurrent webhook calls. Excess calls are queued per fairness key and served round-robin,
// so a heavy user delays only itself. If no call finishes for a while, because one user's calls are
// all slow, each key without an active call may use an overflow slot.
import { ApiError, tooManyRequests } from '../apimachinery/api-error.js';

/** The memory limit for all queued calls, which legitimate load does not reach. */
const maxQueuedBytes = 256 * 1024 * 1024;
/** The fixed overhead charged for each queued call. */
const callOverheadBytes = Math.floor(maxQueuedBytes / 10_000);
/**
 * The limit on calls admitted after waiting too long. It is doubled for keys that have no such call
 * yet.
 */
const maxOverdueCalls = 256;
const retryAfterSeconds = 1;
/**
 * The limiter counts as stuck if no slot was released for this long. Until then waiting is better,
 * because a released slot comes with an open connection.
 */
const stuckMs = 1_000;

export interface AcquireOptions {
  /** The memory that the call retains while it is queued. */
  readonly bytes?: number;
  /**
   * After this time the call is admitted even without a free slot. If undefined, it waits for one.
   */
  readonly maxWaitMs?: number | undefined;
}

interface Waiter {
  readonly bytes: number;
  readonly admit: () => void;
  readonly fail: (error: Error) => void;
}

interface WaitQueue {
  readonly waiting: Set<Waiter>;
  bytes: number;
}

/**
 * Returns true if a call was rejected because the queue was full. The webhook did not fail, so this
 * error must never fail open.
 */
export const isQueueFull = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.reason === 'TooManyRequests';

/** Counts active calls by fairness key. */
class ActiveCalls {
  readonly #countByKey = new Map<string, number>();
  count = 0;

  has(key: string): boolean {
    return this.#countByKey.has(key);
  }

  change(key: string, by: 1 | -1): void {
    this.count += by;
    const remaining = (this.#countByKey.get(key) ?? 0) + by;
    if (remaining === 0) this.#countByKey.delete(key);
    else this.#countByKey.set(key, remaining);
  }
}

export class ConcurrencyLimiter {
  readonly #max: number;
  readonly #maxWithOverflow: number;
  readonly #active = new ActiveCalls();
  /** Calls admitted after waiting too long. They use neither regular nor overflow slots. */
  readonly #overdue = new ActiveCalls();
  #waitingBytes = 0;
  /** The number of regular slots released so far, which is used to detect progress. */
  #releaseCount = 0;
  /** True if no regular slot has been released for `stuckMs`. */
  #isStuck = false;
  /** Keys with a pending check for whether the limiter is stuck. */
  readonly #watched = new Set<string>();
  /** The FIFO queue of each key. The first queue is served next. */
  readonly #queues = new Map<string, WaitQueue>();

  /** `maxOverflow` is the number of overflow slots. Each key can use at most one. */
  constructor(max: number, maxOverflow = 0) {
    this.#max = max;
    this.#maxWithOverflow = max + maxOverflow;
  }

  get isEmpty(): boolean {
    return this.#active.count + this.#overdue.count === 0;
  }

  /**
   * Acquires a slot, which must be released exactly once with the same key. Rejects with the
   * signal's reason, or with an `isQueueFull` error if the queues exceed their memory limit and
   * this key holds the most.
   */
  async acquire(
    signal: AbortSignal,
    key = '',
    { bytes = 0, maxWaitMs }: AcquireOptions = {},
  ): Promise<void> {
    signal.throwIfAborted();
    if (this.#active.count < this.#max || (this.#isStuck && this.#hasCapacityFor(key))) {
      this.#active.change(key, 1);
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const onAbort = (): void => {
        this.#drop(key, waiting);
        reject(signal.reason as Error); // Safe because this server aborts signals only with Errors.
      };
      const waiting: Waiter = {
        bytes: bytes + callOverheadBytes,
        admit: () => {
          signal.removeEventListener('abort', onAbort);
          resolve();
        },
        fail: (error) => {
          signal.removeEventListener('abort', onAbort);
          reject(error);
        },
      };
      signal.addEventListener('abort', onAbort, { once: true });
      this.#add(key, waiting);
      if (maxWaitMs !== undefined) this.#scheduleOverdueAdmission(maxWaitMs, key, waiting);
      while (this.#waitingBytes > maxQueuedBytes) this.#rejectOne();
    });
  }

  release(key = ''): void {
    // Release an overdue slot first, whichever call ended, so that the key keeps its regular slots.
    if (this.#overdue.has(key)) {
      this.#overdue.change(key, -1);
      return;
    }
    this.#active.change(key, -1);
    if (this.#active.count < this.#max) {
      this.#releaseCount++;
      this.#isStuck = false;
    }
    for (const next of this.#queues.keys())
      if (this.#hasCapacityFor(next)) {
        this.#admitNext(next);
        break;
      }
    this.#scheduleStuckCheck(key);
  }

  #hasCapacityFor(key: string): boolean {
    const { count } = this.#active;
    return count < this.#max || (count < this.#maxWithOverflow && !this.#active.has(key));
  }

  /** Schedules a check for a stuck limiter, if the key has queued calls but no active one. */
  #scheduleStuckCheck(key: string): void {
    if (this.#maxWithOverflow === this.#max || this.#watched.has(key)) return;
    if (this.#active.has(key) || !this.#queues.has(key)) return;
    this.#watched.add(key);
    const before = this.#releaseCount;
    const check = (): void => {
      this.#watched.delete(key);
      this.#isStuck = this.#releaseCount === before;
      if (this.#isStuck && this.#hasCapacityFor(key)) this.#admitNext(key);
      else this.#scheduleStuckCheck(key);
    };
    AbortSignal.timeout(stuckMs).addEventListener('abort', check, { once: true });
  }

  /** Admits the first queued call of a key, if there is one. */
  #admitNext(key: string): void {
    const queue = this.#queues.get(key);
    const [first] = queue?.waiting ?? [];
    if (queue === undefined || first === undefined) return;
    this.#admit(key, first, this.#active);
    // Move the key to the back of the round-robin order.
    if (this.#queues.delete(key)) this.#queues.set(key, queue);
  }

  #admit(key: string, waiting: Waiter, into: ActiveCalls): void {
    this.#drop(key, waiting);
    into.change(key, 1);
    waiting.admit();
  }

  /**
   * Admits a call that is still queued after `maxWaitMs`, or earlier if there is no progress. The
   * active calls may be waiting for it, as when a webhook writes objects that it also intercepts.
   */
  #scheduleOverdueAdmission(maxWaitMs: number, key: string, waiting: Waiter): void {
    const before = this.#releaseCount;
    const checkAfter = (ms: number, isLast: boolean): void => {
      const check = (): void => {
        if (this.#queues.get(key)?.waiting.has(waiting) !== true) return;
        const max = this.#overdue.has(key) ? maxOverdueCalls : 2 * maxOverdueCalls;
        const hasCapacity = this.#overdue.count < max;
        if (hasCapacity && (isLast || this.#releaseCount === before))
          this.#admit(key, waiting, this.#overdue);
        else if (isLast) this.#reject(key, waiting);
        else checkAfter(maxWaitMs - ms, true);
      };
      AbortSignal.timeout(ms).addEventListener('abort', check, { once: true });
    };
    checkAfter(Math.min(stuckMs, maxWaitMs), maxWaitMs <= stuckMs);
  }

  #add(key: string, waiting: Waiter): void {
    const queue = this.#queues.get(key) ?? { waiting: new Set(), bytes: 0 };
    this.#queues.set(key, queue);
    queue.waiting.add(waiting);
    queue.bytes += waiting.bytes;
    this.#waitingBytes += waiting.bytes;
    if (queue.waiting.size === 1) this.#scheduleStuckCheck(key);
  }

  #drop(key: string, waiting: Waiter): void {
    const queue = this.#queues.get(key);
    if (queue?.waiting.delete(waiting) !== true) return;
    queue.bytes -= waiting.bytes;
    this.#waitingBytes -= waiting.bytes;
    if (queue.waiting.size === 0) this.#queues.delete(key);
  }

  /** Rejects the newest call in the queue that holds the most memory. */
  #rejectOne(): void {
    const [key, { waiting }] = [...this.#queues].reduce((most, one) =>
      one[1].bytes > most[1].bytes ? one : most,
    );
    const last = [...waiting].at(-1);
    if (last !== undefined) this.#reject(key, last);
  }

  #reject(key: string, waiting: Waiter): void {
    this.#drop(key, waiting);
    waiting.fail(tooManyRequests('too many calls are queued for a webhook', retryAfterSeconds));
  }
}
