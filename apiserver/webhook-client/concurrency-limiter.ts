// Limits concurrent webhook calls. Excess calls are queued per fairness key and served round-robin,
// so a heavy user delays only itself. If no call finishes for a while, because one user's calls are
// all slow, each key without an active call may use an overflow slot.
import { ApiError, tooManyRequests } from '../apimachinery/api-error.js';

/** The memory limit for all queued calls, which legitimate load does not reach. */
const waitingBytesMax = 256 * 1024 * 1024;
/** The fixed overhead charged for each queued call. */
const bytesBeside = Math.floor(waitingBytesMax / 10_000);
/**
 * The limit on calls admitted after waiting too long. It is doubled for keys that have no such call
 * yet.
 */
const overdueMax = 256;
const retryAfterSeconds = 1;
/**
 * The limiter counts as stuck if no slot was released for this long. Until then waiting is better,
 * because a released slot comes with an open connection.
 */
const stuckMs = 1_000;

export interface Wait {
  /** The memory that the call retains while it is queued. */
  readonly bytes?: number;
  /**
   * After this time the call is admitted even without a free slot. If undefined, it waits for one.
   */
  readonly patienceMs?: number | undefined;
}

interface Waiting {
  readonly bytes: number;
  readonly go: () => void;
  readonly refuse: (why: Error) => void;
}

interface Line {
  readonly waiting: Set<Waiting>;
  bytes: number;
}

/**
 * Returns true if a call was rejected because the queue was full. The webhook did not fail, so this
 * error must never fail open.
 */
export const isTurnedAway = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.reason === 'TooManyRequests';

/** Counts active calls by fairness key. */
class Calls {
  readonly #of = new Map<string, number>();
  count = 0;

  has(whom: string): boolean {
    return this.#of.has(whom);
  }

  change(whom: string, by: 1 | -1): void {
    this.count += by;
    const left = (this.#of.get(whom) ?? 0) + by;
    if (left === 0) this.#of.delete(whom);
    else this.#of.set(whom, left);
  }
}

export class Lane {
  readonly #max: number;
  readonly #withBesideMax: number;
  readonly #inside = new Calls();
  /** Calls admitted after waiting too long. They use neither regular nor overflow slots. */
  readonly #overdue = new Calls();
  #waitingBytes = 0;
  /** The number of regular slots released so far, which is used to detect progress. */
  #left = 0;
  /** True if no regular slot has been released for `stuckMs`. */
  #isStuck = false;
  /** Keys with a pending check for whether the limiter is stuck. */
  readonly #watched = new Set<string>();
  /** The FIFO queue of each key. The first queue is served next. */
  readonly #lines = new Map<string, Line>();

  /** `maxOverflow` is the number of overflow slots. Each key can use at most one. */
  constructor(max: number, besideMax = 0) {
    this.#max = max;
    this.#withBesideMax = max + besideMax;
  }

  get isEmpty(): boolean {
    return this.#inside.count + this.#overdue.count === 0;
  }

  /**
   * Acquires a slot, which must be released exactly once with the same key. Rejects with the
   * signal's reason, or with an `isQueueFull` error if the queues exceed their memory limit and
   * this key holds the most.
   */
  async enter(signal: AbortSignal, whom = '', { bytes = 0, patienceMs }: Wait = {}): Promise<void> {
    signal.throwIfAborted();
    if (this.#inside.count < this.#max || (this.#isStuck && this.#hasRoomFor(whom))) {
      this.#inside.change(whom, 1);
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const giveUp = (): void => {
        this.#drop(whom, waiting);
        reject(signal.reason as Error); // Safe because this server aborts signals only with Errors.
      };
      const waiting: Waiting = {
        bytes: bytes + bytesBeside,
        go: () => {
          signal.removeEventListener('abort', giveUp);
          resolve();
        },
        refuse: (why) => {
          signal.removeEventListener('abort', giveUp);
          reject(why);
        },
      };
      signal.addEventListener('abort', giveUp, { once: true });
      this.#add(whom, waiting);
      if (patienceMs !== undefined) this.#callAfter(patienceMs, whom, waiting);
      while (this.#waitingBytes > waitingBytesMax) this.#refuseOne();
    });
  }

  leave(whom = ''): void {
    // Release an overdue slot first, whichever call ended, so that the key keeps its regular slots.
    if (this.#overdue.has(whom)) {
      this.#overdue.change(whom, -1);
      return;
    }
    this.#inside.change(whom, -1);
    if (this.#inside.count < this.#max) {
      this.#left++;
      this.#isStuck = false;
    }
    for (const next of this.#lines.keys())
      if (this.#hasRoomFor(next)) {
        this.#call(next);
        break;
      }
    this.#callSoon(whom);
  }

  #hasRoomFor(whom: string): boolean {
    const { count } = this.#inside;
    return count < this.#max || (count < this.#withBesideMax && !this.#inside.has(whom));
  }

  /** Schedules a check for a stuck limiter, if the key has queued calls but no active one. */
  #callSoon(whom: string): void {
    if (this.#withBesideMax === this.#max || this.#watched.has(whom)) return;
    if (this.#inside.has(whom) || !this.#lines.has(whom)) return;
    this.#watched.add(whom);
    const before = this.#left;
    const look = (): void => {
      this.#watched.delete(whom);
      this.#isStuck = this.#left === before;
      if (this.#isStuck && this.#hasRoomFor(whom)) this.#call(whom);
      else this.#callSoon(whom);
    };
    AbortSignal.timeout(stuckMs).addEventListener('abort', look, { once: true });
  }

  /** Admits the first queued call of a key, if there is one. */
  #call(whom: string): void {
    const line = this.#lines.get(whom);
    const [first] = line?.waiting ?? [];
    if (line === undefined || first === undefined) return;
    this.#let(whom, first, this.#inside);
    // Move the key to the back of the round-robin order.
    if (this.#lines.delete(whom)) this.#lines.set(whom, line);
  }

  #let(whom: string, waiting: Waiting, into: Calls): void {
    this.#drop(whom, waiting);
    into.change(whom, 1);
    waiting.go();
  }

  /**
   * Admits a call that is still queued after `maxWaitMs`, or earlier if there is no progress. The
   * active calls may be waiting for it, as when a webhook writes objects that it also intercepts.
   */
  #callAfter(patienceMs: number, whom: string, waiting: Waiting): void {
    const before = this.#left;
    const lookAfter = (ms: number, isLast: boolean): void => {
      const look = (): void => {
        if (this.#lines.get(whom)?.waiting.has(waiting) !== true) return;
        const max = this.#overdue.has(whom) ? overdueMax : 2 * overdueMax;
        const hasRoom = this.#overdue.count < max;
        if (hasRoom && (isLast || this.#left === before)) this.#let(whom, waiting, this.#overdue);
        else if (isLast) this.#refuse(whom, waiting);
        else lookAfter(patienceMs - ms, true);
      };
      AbortSignal.timeout(ms).addEventListener('abort', look, { once: true });
    };
    lookAfter(Math.min(stuckMs, patienceMs), patienceMs <= stuckMs);
  }

  #add(whom: string, waiting: Waiting): void {
    const line = this.#lines.get(whom) ?? { waiting: new Set(), bytes: 0 };
    this.#lines.set(whom, line);
    line.waiting.add(waiting);
    line.bytes += waiting.bytes;
    this.#waitingBytes += waiting.bytes;
    if (line.waiting.size === 1) this.#callSoon(whom);
  }

  #drop(whom: string, waiting: Waiting): void {
    const line = this.#lines.get(whom);
    if (line?.waiting.delete(waiting) !== true) return;
    line.bytes -= waiting.bytes;
    this.#waitingBytes -= waiting.bytes;
    if (line.waiting.size === 0) this.#lines.delete(whom);
  }

  /** Rejects the newest call in the queue that holds the most memory. */
  #refuseOne(): void {
    const [whom, { waiting }] = [...this.#lines].reduce((most, one) =>
      one[1].bytes > most[1].bytes ? one : most,
    );
    const last = [...waiting].at(-1);
    if (last !== undefined) this.#refuse(whom, last);
  }

  #refuse(whom: string, waiting: Waiting): void {
    this.#drop(whom, waiting);
    waiting.refuse(tooManyRequests('too many calls are queued for a webhook', retryAfterSeconds));
  }
}
