// One share of the ResponseBudget, with the queue of the responses that wait for it. A response is
// admitted while any of the share is free, so one that is larger than the share is served too.

/**
 * After this long without progress, a client counts as stalled. The kernel buffers up to 4 MB for a
 * connection and accepts more once a third has been read, so 150 kB/s always shows as progress.
 */
export const stallSeconds = 10;

/** The members of ResponseHold that a share uses. */
interface Holder {
  readonly share: ResponseShare;
  readonly isCharged: boolean;
  evict(): void;
}

interface Waiter {
  /** True if the response's size is unknown until it has been built. */
  readonly isBuild: boolean;
  readonly admit: () => void;
}

export class ResponseShare {
  limitBytes = 0;
  usedBytes = 0;
  /** The responses that are being built, oldest first. */
  readonly builds = new Set<Holder>();
  readonly #queue = new Map<Holder, Waiter>();
  #isAdmitting = false;

  get isFull(): boolean {
    return this.usedBytes >= this.limitBytes;
  }

  get isHalfFull(): boolean {
    return 2 * this.usedBytes >= this.limitBytes;
  }

  /** True if a new response need not wait. */
  get isOpen(): boolean {
    return !this.isFull && this.#queue.size === 0;
  }

  /** A build that leaves the queue is the only one, so that it need not start again. */
  get canStartBuild(): boolean {
    return this.builds.size === 0;
  }

  get queuedCount(): number {
    return this.#queue.size;
  }

  enqueue(hold: Holder, waiter: Waiter): void {
    this.#queue.set(hold, waiter);
    this.admitQueued();
  }

  dequeue(hold: Holder): void {
    this.#queue.delete(hold);
  }

  admitQueued(): void {
    if (this.#queue.size > 0) this.#admit(this.#queue);
  }

  /**
   * Disconnects stalled clients until some of the share is free. The newest requests get that
   * memory, because those that arrived together with stalled ones are likely to stall as well.
   */
  evictIfFull(findStalled: (seconds: number) => readonly Holder[]): void {
    if (!this.isFull) return;
    for (const hold of findStalled(stallSeconds)) {
      if (hold.share !== this || !hold.isCharged || this.usedBytes < this.limitBytes) continue;
      this.#isAdmitting = true;
      hold.evict();
      this.#isAdmitting = false;
      this.#admit([...this.#queue].reverse());
    }
  }

  #admit(waiters: Iterable<readonly [Holder, Waiter]>): void {
    // An admission changes `usedBytes`, which calls `admitQueued` again.
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    for (const [hold, { isBuild, admit }] of waiters) {
      if (this.isFull || (isBuild && !this.canStartBuild)) break;
      this.#queue.delete(hold);
      admit();
    }
    this.#isAdmitting = false;
  }
}
