// A concurrency limiter that queues fairly. Excess calls are queued per key, such as a user or a
// client address, and the keys are served round-robin, so a heavy client delays only itself. When
// the queue is full, the heaviest key's calls are rejected.
import { FairQueue, type QueueItem } from './fair-queue.ts';

/** The memory limit for all queued calls, which legitimate load does not reach. */
const maxQueuedBytes = 256 * 1024 * 1024;
const maxRememberedConnections = 10_000;
/**
 * The limit on calls admitted after waiting too long. It is doubled for keys that have no such call
 * yet.
 */
const maxOverdueCalls = 256;
/**
 * The limiter counts as stuck if no slot was released for this long. Until then waiting is better,
 * because a released slot comes with an open connection.
 */
const stallTimeoutMs = 1_000;

export interface LimiterOptions {
  readonly maxActive: number;
  /**
   * The number of overflow slots. If no call finishes for a while, because one key's calls are all
   * slow, each key without an active call may use one.
   */
  readonly maxOverflow?: number;
  /** The default is 10,000. Calls that retain memory count for more than one. */
  readonly maxQueued?: number;
  /** Creates the error for a call that is rejected because the queue is full. */
  readonly queueFullError?: () => Error;
}

export interface AcquireOptions {
  readonly key?: string;
  /**
   * A connection ID that is unique across keys. The connections of a key share its queue fairly.
   */
  readonly connection?: string;
  readonly signal?: AbortSignal;
  /** The memory that the call retains while it is queued. */
  readonly bytes?: number;
  /**
   * After this time the call is admitted even without a free slot. If undefined, it waits for one.
   */
  readonly maxWaitMs?: number | undefined;
}

interface Waiter extends QueueItem {
  readonly admit: () => void;
  readonly fail: (error: Error) => void;
}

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
  /**
   * The share of `maxQueuedBytes` charged per call: `maxQueued` calls fit, and one more does not.
   */
  readonly #callOverheadBytes: number;
  readonly #queueFullError: () => Error;
  readonly #active = new ActiveCalls();
  /** Calls admitted after waiting too long. They use neither regular nor overflow slots. */
  readonly #overdue = new ActiveCalls();
  #waitingBytes = 0;
  /** The number of regular slots released so far, which is used to detect progress. */
  #releaseCount = 0;
  /** True if no regular slot has been released for `stallTimeoutMs`. */
  #isStuck = false;
  /** Keys with a pending check for whether the limiter is stuck. */
  readonly #watched = new Set<string>();
  /** The queue of each key. The first queue is served next. */
  readonly #queues = new Map<string, FairQueue<Waiter>>();
  /** Recently served connections, least recent first. */
  readonly #recentlyServed = new Set<string>();

  constructor({ maxActive, maxOverflow = 0, maxQueued = 10_000, queueFullError }: LimiterOptions) {
    this.#max = maxActive;
    this.#maxWithOverflow = maxActive + maxOverflow;
    this.#callOverheadBytes = Math.floor(maxQueuedBytes / (maxQueued + 0.5));
    this.#queueFullError = queueFullError ?? (() => new Error('too many calls are queued'));
  }

  get isEmpty(): boolean {
    return this.#active.count + this.#overdue.count === 0;
  }

  /** Runs `task` in a slot. Rejects as `acquire` does. */
  async run<T>(task: () => Promise<T>, options: AcquireOptions = {}): Promise<T> {
    await this.acquire(options);
    try {
      return await task();
    } finally {
      this.release(options.key);
    }
  }

  /** Acquires a slot if one is free. */
  tryAcquire(key = ''): boolean {
    const isFree = this.#active.count < this.#max || (this.#isStuck && this.#hasCapacityFor(key));
    if (isFree) this.#active.change(key, 1);
    return isFree;
  }

  /**
   * Acquires a slot, which must be released exactly once with the same key. Rejects with the
   * signal's reason, or with `queueFullError` if the queue overflows and this key holds the most of
   * it, which can also happen while the call waits.
   */
  async acquire(options: AcquireOptions = {}): Promise<void> {
    const { key = '', connection = '', signal, bytes = 0, maxWaitMs } = options;
    signal?.throwIfAborted();
    if (this.tryAcquire(key)) {
      this.#remember(connection);
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const onAbort = (): void => {
        this.#drop(key, waiting);
        reject(signal?.reason as Error); // Safe because this server aborts signals only with Errors.
      };
      const waiting: Waiter = {
        connection,
        bytes: bytes + this.#callOverheadBytes,
        admit: () => {
          signal?.removeEventListener('abort', onAbort);
          resolve();
        },
        fail: (error) => {
          signal?.removeEventListener('abort', onAbort);
          reject(error);
        },
      };
      signal?.addEventListener('abort', onAbort, { once: true });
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
    AbortSignal.timeout(stallTimeoutMs).addEventListener('abort', check, { once: true });
  }

  /** Admits the next queued call of a key, if there is one. */
  #admitNext(key: string): void {
    const queue = this.#queues.get(key);
    const first = queue?.next();
    if (queue === undefined || first === undefined) return;
    this.#admit(key, first, this.#active);
    // Move the key to the back of the round-robin order.
    if (this.#queues.delete(key)) this.#queues.set(key, queue);
  }

  #admit(key: string, waiting: Waiter, into: ActiveCalls): void {
    this.#drop(key, waiting);
    into.change(key, 1);
    this.#remember(waiting.connection);
    waiting.admit();
  }

  #remember(connection: string): void {
    if (connection === '') return;
    this.#recentlyServed.delete(connection);
    this.#recentlyServed.add(connection);
    const [oldest = ''] = this.#recentlyServed;
    if (this.#recentlyServed.size > maxRememberedConnections) this.#recentlyServed.delete(oldest);
  }

  /**
   * Admits a call that is still queued after `maxWaitMs`, or earlier if there is no progress. The
   * active calls may be waiting for it, as when a webhook writes objects that it also intercepts.
   */
  #scheduleOverdueAdmission(maxWaitMs: number, key: string, waiting: Waiter): void {
    const before = this.#releaseCount;
    const checkAfter = (ms: number, isLast: boolean): void => {
      const check = (): void => {
        if (this.#queues.get(key)?.has(waiting) !== true) return;
        const max = this.#overdue.has(key) ? maxOverdueCalls : 2 * maxOverdueCalls;
        const hasCapacity = this.#overdue.count < max;
        if (hasCapacity && (isLast || this.#releaseCount === before))
          this.#admit(key, waiting, this.#overdue);
        else if (isLast) this.#reject(key, waiting);
        else checkAfter(maxWaitMs - ms, true);
      };
      AbortSignal.timeout(ms).addEventListener('abort', check, { once: true });
    };
    checkAfter(Math.min(stallTimeoutMs, maxWaitMs), maxWaitMs <= stallTimeoutMs);
  }

  #add(key: string, waiting: Waiter): void {
    const queue = this.#queues.get(key) ?? new FairQueue();
    this.#queues.set(key, queue);
    queue.add(waiting, this.#recentlyServed.has(waiting.connection));
    this.#waitingBytes += waiting.bytes;
    if (queue.size === 1) this.#scheduleStuckCheck(key);
  }

  #drop(key: string, waiting: Waiter): void {
    const queue = this.#queues.get(key);
    if (queue?.delete(waiting) !== true) return;
    this.#waitingBytes -= waiting.bytes;
    if (queue.size === 0) this.#queues.delete(key);
  }

  /** Rejects a call from the queue that holds the most memory. */
  #rejectOne(): void {
    const [key, queue] = [...this.#queues].reduce((most, one) =>
      one[1].bytes > most[1].bytes ? one : most,
    );
    const last = queue.nextToReject();
    if (last !== undefined) this.#reject(key, last);
  }

  #reject(key: string, waiting: Waiter): void {
    this.#drop(key, waiting);
    waiting.fail(this.#queueFullError());
  }
}
