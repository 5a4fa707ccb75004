// The memory that one response holds, as charged to the ResponseBudget. A response can charge it in
// three ways:
//
// - `reserve` waits for an amount that is known in advance.
// - `build` runs code that finds out the amount as it goes. If the budget is used up, the partial
//   result is discarded, and the code runs again after a wait.
// - `beginWait` charges output that the client has not read yet. It never waits.
import type { ResponseShare } from './response-share.ts';

/** A smaller response is not charged, and never waits. */
export const minChargedBytes = 64 * 1024;
/** The most that a response may take from the share for small ones. */
const maxSmallBytes = 6 * 2 ** 20;
export const snapshotBytes = 2 * 2 ** 20;
/** A request is refused after this long in a queue, as in API Priority and Fairness. */
const maxQueuedSeconds = 15;
/** A stream's reservation ends if it has been unused for this long. */
const maxUnusedSeconds = 2;

/** The request or call to which a hold belongs. */
export interface HoldOwner {
  /** Disconnects the client. */
  evict(): void;
  /** Returns the error for a request that has waited for too long, or has ended while it waited. */
  createError(cause: 'timeout' | 'closed'): Error;
  /** Called when the response cannot go on for a while, because of the budget or of its client. */
  onIdle?(): void;
}

/** The parts of the ResponseBudget that a hold uses. */
interface HoldBudget {
  readonly small: ResponseShare;
  readonly large: ResponseShare;
  readonly writes: ResponseShare;
  readonly snapshots: ResponseShare;
  readonly onGrowth: ((bytes: number) => void) | undefined;
  evictedCount: number;
  refusedCount: number;
  /** Calls the hold's `onSecond` from now on. */
  track(hold: ResponseHold): void;
  untrack(hold: ResponseHold): void;
  retainBuffer(buffer: ArrayBufferLike): void;
  releaseBuffer(buffer: ArrayBufferLike): void;
}

/** Aborts a build that must wait for memory. */
class ShareExhausted extends Error {
  readonly share: ResponseShare;

  constructor(share: ResponseShare) {
    super('the memory for responses is used up');
    this.share = share;
  }
}

interface QueuePlace {
  readonly share: ResponseShare;
  readonly reject: (error: Error) => void;
  secondsLeft: number;
}

export class ResponseHold {
  /** The share to which the hold is charged. */
  share: ResponseShare;
  /** For how long the client has read nothing of the waiting output. */
  stalledSeconds = 0;
  readonly #budget: HoldBudget;
  readonly #owner: HoldOwner;
  #chargedBytes = 0;
  #reservedBytes = 0;
  #builtBytes = 0;
  #unreadBytes = 0;
  readonly #sharedBuffers = new Set<ArrayBufferLike>();
  /** True once the response has passed the queue of its share. */
  #isAdmitted = false;
  #isWaitingForClient = false;
  #isClosed = false;
  #reservationSecondsLeft = Infinity;
  #queuePlace: QueuePlace | undefined;

  constructor(budget: HoldBudget, owner: HoldOwner) {
    this.#budget = budget;
    this.#owner = owner;
    this.share = budget.small;
  }

  get isCharged(): boolean {
    return this.#chargedBytes > 0 || this.#sharedBuffers.size > 0;
  }

  /** The size of what the last `build` has produced. */
  get builtBytes(): number {
    return this.#builtBytes;
  }

  /**
   * Reserves bytes until the hold is closed. Returns undefined if there is no need to wait. The
   * promise rejects with the owner's error.
   */
  reserve(bytes: number): Promise<void> | undefined {
    return this.#reserve(bytes, this.#shareFor(bytes), maxQueuedSeconds);
  }

  /** Like `reserve`, for the buffers of a snapshot of the store. */
  reserveSnapshot(): Promise<void> | undefined {
    return this.#reserve(snapshotBytes, this.#budget.snapshots, maxQueuedSeconds);
  }

  /**
   * Like `reserve`, for the next message of a stream, which cannot be refused any more. The
   * reservation lasts while the stream renews it or waits for its client.
   */
  reserveForStream(bytes: number): Promise<void> | undefined {
    this.#reservationSecondsLeft = maxUnusedSeconds;
    return this.#reserve(bytes, this.share, Infinity);
  }

  /** Call it when a stream has caught up, so that the next one need not wait for the expiry. */
  endReservation(): void {
    this.#reservationSecondsLeft = Infinity;
    this.#reservedBytes = 0;
    this.#isAdmitted = false;
    this.#updateCharge();
  }

  #reserve(bytes: number, share: ResponseShare, maxSeconds: number): Promise<void> | undefined {
    const take = (): void => {
      this.#reservedBytes = Math.max(this.#reservedBytes, bytes);
      if (this.#isAdmitted) this.#updateCharge();
      else this.#admitTo(share);
    };
    // A response that waited while it holds memory could wait for itself.
    if (!this.#isAdmitted && !share.isOpen) return this.#wait(share, maxSeconds, false, take);
    take();
    return undefined;
  }

  /**
   * Runs `run`, which reports its memory with `resize`. It can run again, unless it has passed
   * `beginWrite`. The result replaces that of an earlier build.
   * @throws The owner's error, or that of `run`.
   */
  async build<T>(run: () => Promise<T>): Promise<T> {
    for (;;) {
      let share: ResponseShare;
      // A stream's next part must not lose the memory of its last part to the queue.
      this.#reservedBytes = this.#builtBytes;
      this.#builtBytes = 0;
      try {
        return await run();
      } catch (error) {
        this.#builtBytes = 0;
        this.#isAdmitted = false;
        if (!(error instanceof ShareExhausted)) throw error;
        ({ share } = error);
      } finally {
        this.#reservedBytes = 0;
        this.share.builds.delete(this);
        this.#updateCharge();
        if (this.#chargedBytes === 0) this.#isAdmitted = false;
      }
      const maxSeconds = share === this.#budget.writes ? Infinity : maxQueuedSeconds;
      await this.#wait(share, maxSeconds, true, () => {
        this.#beginBuildIn(share);
      });
    }
  }

  /** Sets the size of what the running build holds. It throws if the build must start again. */
  resize(bytes: number): void {
    const isGrowth = bytes > Math.max(this.#builtBytes, this.#reservedBytes);
    if (isGrowth && bytes >= minChargedBytes) this.#checkGrowth(bytes);
    this.#builtBytes = bytes;
    if (this.#isAdmitted || bytes >= minChargedBytes) this.#updateCharge();
  }

  /** The oldest build of a share may always grow, which guarantees progress. */
  #checkGrowth(bytes: number): void {
    if (this.#isClosed) throw this.#owner.createError('closed');
    this.#budget.onGrowth?.(bytes - this.#builtBytes);
    if (this.share === this.#budget.writes) return;
    const share = this.share === this.#budget.large ? this.share : this.#shareFor(bytes);
    if (share !== this.share || !this.#isAdmitted) {
      if (!share.isOpen) throw new ShareExhausted(share);
      this.#beginBuildIn(share);
    }
    const [oldest] = share.builds.add(this);
    if (share.isFull && oldest !== this) throw new ShareExhausted(share);
  }

  /**
   * Call it in a build before a side effect, after which the build is never aborted. If the response
   * may be large, this throws so that the write waits, but only for the responses of other writes.
   */
  beginWrite(mayBeLarge: boolean): void {
    const { writes } = this.#budget;
    if (!mayBeLarge) this.share = writes;
    else if (writes.isOpen && writes.canStartBuild) this.#beginBuildIn(writes);
    else throw new ShareExhausted(writes);
  }

  /** True in a build that runs again because `beginWrite` has thrown. It need not call that again. */
  get isAdmittedWrite(): boolean {
    return this.#isAdmitted && this.share === this.#budget.writes;
  }

  /** Charges output until `endWait`. Another call replaces the amount. */
  beginWait(unreadBytes: number): void {
    this.#isWaitingForClient = true;
    this.#unreadBytes = unreadBytes;
    this.#updateCharge();
  }

  /** Charges a buffer until `endWait`. It counts once, however many responses send it. */
  retainShared({ buffer }: Uint8Array): void {
    // A reservation already covers the output.
    if (this.#isClosed || this.#reservedBytes > 0 || this.#sharedBuffers.has(buffer)) return;
    this.#sharedBuffers.add(buffer);
    this.#budget.retainBuffer(buffer);
  }

  /** Reports that the client has read a part of the output. */
  markProgress(): void {
    this.stalledSeconds = 0;
  }

  /** Reports that the client has read all of the output. */
  endWait(): void {
    this.#isWaitingForClient = false;
    this.stalledSeconds = 0;
    this.#unreadBytes = 0;
    if (this.#sharedBuffers.size > 0) {
      for (const buffer of this.#sharedBuffers) this.#budget.releaseBuffer(buffer);
      this.#sharedBuffers.clear();
      this.#budget.small.admitQueued();
    }
    this.#updateCharge();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#leaveQueue('closed');
    this.endWait();
    this.#budget.untrack(this);
  }

  evict(): void {
    if (this.#isClosed) return;
    this.#budget.evictedCount++;
    this.close();
    this.#owner.evict();
  }

  /** The budget calls this once a second. */
  onSecond(): void {
    if (this.#isWaitingForClient) {
      // While the share is full, the owner's other limits must keep further requests out.
      if (++this.stalledSeconds > 1 && !this.#budget.small.isFull) this.#owner.onIdle?.();
    } else if (this.#queuePlace !== undefined) {
      if (--this.#queuePlace.secondsLeft <= 0) this.#leaveQueue('timeout');
    } else if (--this.#reservationSecondsLeft <= 0) {
      this.endReservation();
    } else if (this.#chargedBytes === 0 && this.#reservationSecondsLeft === Infinity) {
      // Tens of thousands of idle watches must cost a sweep nothing.
      this.#budget.untrack(this);
    }
  }

  #shareFor(bytes: number): ResponseShare {
    return bytes > maxSmallBytes ? this.#budget.large : this.#budget.small;
  }

  #beginBuildIn(share: ResponseShare): void {
    this.share.builds.delete(this);
    share.builds.add(this);
    this.#admitTo(share);
  }

  #admitTo(share: ResponseShare): void {
    const previous = this.share;
    previous.usedBytes -= this.#chargedBytes;
    share.usedBytes += this.#chargedBytes;
    this.share = share;
    this.#isAdmitted = true;
    this.#updateCharge();
    previous.admitQueued();
  }

  #updateCharge(): void {
    const heldBytes = Math.max(this.#reservedBytes, this.#builtBytes + this.#unreadBytes);
    const bytes = this.#isClosed || heldBytes < minChargedBytes ? 0 : heldBytes;
    this.share.usedBytes += bytes - this.#chargedBytes;
    this.#chargedBytes = bytes;
    if (!this.#isClosed && (bytes > 0 || this.#isWaitingForClient)) this.#budget.track(this);
    this.share.admitQueued();
  }

  #wait(share: ResponseShare, seconds: number, isBuild: boolean, take: () => void): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#owner.createError('closed'));
    this.#owner.onIdle?.();
    this.#budget.track(this);
    return new Promise((resolve, reject) => {
      this.#queuePlace = { share, reject, secondsLeft: seconds };
      const admit = (): void => {
        this.#queuePlace = undefined;
        take();
        resolve();
      };
      share.enqueue(this, { isBuild, admit });
    });
  }

  #leaveQueue(cause: 'timeout' | 'closed'): void {
    const place = this.#queuePlace;
    if (place === undefined) return;
    this.#queuePlace = undefined;
    if (cause === 'timeout') this.#budget.refusedCount++;
    place.share.dequeue(this);
    place.reject(this.#owner.createError(cause));
  }
}
