// Bounds the memory that responses hold until their clients have read them, for all of a server's
// APIs. A response that needs much memory waits for it. Clients that have stopped reading are then
// disconnected, so that they cannot keep it waiting.
import type { Timer } from '../time/timer.ts';
import { ResponseHold, snapshotBytes, type HoldOwner } from './response-hold.ts';
import { ResponseShare } from './response-share.ts';

export const maxResponseBudgetBytes = 256 * 2 ** 20;
/** A snapshot also keeps old pages of the database file from being reused. */
const maxSnapshots = 4;
const sweepIntervalMs = 1_000;

export class ResponseBudget {
  // Each kind of response has its own share, so that no kind can make another wait.
  /** Single objects, watch events, and the buffers of streams. */
  readonly small = new ResponseShare();
  /** Lists and ranges that were read from the store. */
  readonly large = new ResponseShare();
  /** The data that the etcd API's writes return. */
  readonly writes = new ResponseShare();
  readonly snapshots = new ResponseShare();
  /** Called when a build has read further bytes, even if it must discard them. */
  onGrowth: ((bytes: number) => void) | undefined;
  /** The number of clients that were disconnected. */
  evictedCount = 0;
  /** The number of requests that were refused after they had waited. */
  refusedCount = 0;
  readonly #shares = [this.small, this.large, this.writes, this.snapshots];
  readonly #clock: Timer;
  /** The holds that have used the budget, and are not closed yet. */
  readonly #holds = new Set<ResponseHold>();
  /** The number of holds for each buffer that responses can have in common. */
  readonly #sharedBuffers = new Map<ArrayBufferLike, number>();
  #cancelSweep: (() => void) | undefined;

  constructor(clock: Timer, limitBytes = maxResponseBudgetBytes) {
    this.#clock = clock;
    this.snapshots.limitBytes = maxSnapshots * snapshotBytes;
    this.setLimit(limitBytes);
  }

  get usedBytes(): number {
    return this.#shares.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
  }

  get limitBytes(): number {
    return this.#shares.reduce((sum, { limitBytes }) => sum + limitBytes, 0);
  }

  get queuedCount(): number {
    return this.#shares.reduce((sum, { queuedCount }) => sum + queuedCount, 0);
  }

  /** Divides the bytes among the shares other than that of snapshots. */
  setLimit(limitBytes: number): void {
    this.large.limitBytes = limitBytes / 2;
    this.small.limitBytes = (limitBytes * 3) / 8;
    this.writes.limitBytes = limitBytes / 8;
  }

  /** Returns an empty hold, which its owner must close when the response has ended. */
  open(owner: HoldOwner): ResponseHold {
    return new ResponseHold(this, owner);
  }

  /** Disconnects every client that has read nothing for this long. Returns their number. */
  evictStalled(seconds: number): number {
    const stalled = this.#stalledFor(seconds);
    for (const hold of stalled) hold.evict();
    return stalled.length;
  }

  // The remaining methods are for ResponseHold.

  track(hold: ResponseHold): void {
    this.#holds.add(hold);
    this.#cancelSweep ??= this.#clock.after(sweepIntervalMs, this.#sweep);
  }

  untrack(hold: ResponseHold): void {
    if (!this.#holds.delete(hold) || this.#holds.size > 0) return;
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
  }

  retainBuffer(buffer: ArrayBufferLike): void {
    const count = this.#sharedBuffers.get(buffer) ?? 0;
    this.#sharedBuffers.set(buffer, count + 1);
    if (count === 0) this.small.usedBytes += buffer.byteLength;
  }

  releaseBuffer(buffer: ArrayBufferLike): void {
    const count = this.#sharedBuffers.get(buffer) ?? 0;
    if (count > 1) this.#sharedBuffers.set(buffer, count - 1);
    else if (this.#sharedBuffers.delete(buffer)) this.small.usedBytes -= buffer.byteLength;
  }

  /** Time is counted in sweeps, so that a blocked event loop makes no client look stalled. */
  readonly #sweep = (): void => {
    this.#cancelSweep = this.#clock.after(sweepIntervalMs, this.#sweep);
    for (const share of this.#shares) {
      // Unread output enters the small share without waiting. The others stop growing when full.
      if (share === this.small || share.queuedCount > 0) share.evictIfFull(this.#stalledFor);
    }
    for (const hold of [...this.#holds]) hold.onSecond();
    for (const share of this.#shares) share.admitQueued();
  };

  /** The longest stall comes first. */
  readonly #stalledFor = (seconds: number): ResponseHold[] =>
    [...this.#holds]
      .filter(({ stalledSeconds }) => stalledSeconds >= seconds)
      .sort((a, b) => b.stalledSeconds - a.stalledSeconds);
}
