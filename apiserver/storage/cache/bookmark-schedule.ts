// The times of the next bookmarks of one kind's watchers. As in kube-apiserver, they are rounded to
// whole seconds. Thousands of watchers then need few timers, those of one second share an event, and
// those of one connection share a write to its socket.
import type { Clock } from '../../../runtime/time/clock.ts';
import type { Stop } from './watch-cache-types.ts';

interface Recipient {
  onBookmarkDue(): void;
}

interface Bucket {
  readonly recipients: Set<Recipient>;
  readonly cancelTimer: Stop;
}

export class BookmarkSchedule {
  readonly #clock: Clock;
  readonly #buckets = new Map<number, Bucket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The last whole second of the monotonic clock. */
  get currentSecond(): number {
    return Math.floor(this.#clock.monotonic() / 1000);
  }

  /** Returns the first whole second of the monotonic clock that is at least `delayMs` away. */
  secondAfter(delayMs: number): number {
    return Math.ceil((this.#clock.monotonic() + delayMs) / 1000);
  }

  add(second: number, recipient: Recipient): void {
    const bucket = this.#buckets.get(second) ?? this.#createBucket(second);
    bucket.recipients.add(recipient);
  }

  delete(second: number, recipient: Recipient): void {
    const bucket = this.#buckets.get(second);
    if (bucket?.recipients.delete(recipient) !== true || bucket.recipients.size > 0) return;
    bucket.cancelTimer();
    this.#buckets.delete(second);
  }

  #createBucket(second: number): Bucket {
    const recipients = new Set<Recipient>();
    const delayMs = Math.max(0, second * 1000 - this.#clock.monotonic());
    const cancelTimer = this.#clock.after(delayMs, () => {
      this.#buckets.delete(second);
      for (const recipient of recipients) recipient.onBookmarkDue();
    });
    const bucket = { recipients, cancelTimer };
    this.#buckets.set(second, bucket);
    return bucket;
  }
}
