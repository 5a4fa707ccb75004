// Fault injection for a member: breakpoints that hold a write, a slow disk and a network partition.
// It is optional. While a write is held, `requestClock` stops, so that requests do not time out
// during a demonstration. Leases and heartbeats continue.
import type { Clock } from '../runtime/clock.js';
import { StoreError } from './errors.js';

/**
 * The stages before which a write can be held. `disk` holds it in the queue before the WAL, along
 * with all later writes. `followers` also holds it there until `holdsReplies` is set on the leader.
 * After its release, it waits for a quorum.
 */
export type Breakpoint = 'admission' | 'transaction' | 'disk' | 'followers';

export interface HeldWrite {
  readonly id: string;
  readonly breakpoint: Breakpoint;
}

export interface SentMessage {
  /** `commit` is an append without entries, and `forward` passes writes on to the leader. */
  readonly type:
    | 'forward'
    | 'append'
    | 'append-reply'
    | 'commit'
    | 'heartbeat'
    | `${'pre-vote' | 'vote'}${'' | '-reply'}`;
  readonly to: bigint;
  readonly term: number;
  /** The last entry that is sent, acknowledged or committed, or else 0. */
  readonly index: number;
  readonly isRefusal: boolean;
}

export interface FaultListener {
  /** Called for each message to a peer, also if a partition drops it. */
  sent?(message: SentMessage): void;
  held?(write: HeldWrite): void;
  /** Called when a write is released explicitly, by a client disconnect or by the hold timeout. */
  released?(write: HeldWrite): void;
  /** Called when the injected faults change, so that the member can re-check its pending work. */
  changed?(): void;
}

interface TrackedWrite {
  /** The breakpoints that the write has not reached yet. */
  readonly breakpoints: Set<Breakpoint>;
  /** Set while the write is held. */
  hold?: {
    readonly breakpoint: Breakpoint;
    readonly cancelExpiry: () => void;
    readonly resume: (error?: Error) => void;
  };
}

/** Holds expire after this time, in case the user has left. */
export const maxHoldMs = 5 * 60_000;

export class FaultInjector {
  /**
   * A clock for request deadlines. Its monotonic time excludes periods in which a write was held.
   */
  readonly requestClock: Clock;
  readonly #clock: Clock;
  readonly #listeners = new Set<FaultListener>();
  /** Armed breakpoints, each with a User-Agent predicate that selects the next write to hold. */
  readonly #armed = new Map<Breakpoint, (userAgent: string) => boolean>();
  readonly #writes = new Map<string, TrackedWrite>();
  #isPartitioned = false;
  #holdsReplies = false;
  #cancelReplyHoldExpiry = (): void => undefined;
  #suspendsDeadlines = false;
  #cancelSuspensionExpiry = (): void => undefined;
  /** The total duration of past holds. `#heldSinceMs` is the start of the current hold. */
  #heldMs = 0;
  #heldSinceMs: number | undefined;
  syncDelayMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.requestClock = {
      now: () => clock.now(),
      monotonic: () => (this.#heldSinceMs ?? clock.monotonic()) - this.#heldMs,
      // No deadline can expire during a hold, so timers that poll for deadlines are slowed down.
      after: (delayMs, task) =>
        clock.after(this.#heldSinceMs === undefined ? delayMs : Math.max(delayMs, 100), task),
    };
  }

  listen(listener: FaultListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  reportSent(message: SentMessage): void {
    this.#notify((listener) => listener.sent?.(message));
  }

  /** True if this member is partitioned from its peers in both directions. */
  get isPartitioned(): boolean {
    return this.#isPartitioned;
  }

  set isPartitioned(isPartitioned: boolean) {
    this.#isPartitioned = isPartitioned;
    this.#changed();
  }

  /** True if this leader holds back its followers' append acknowledgments. */
  get holdsReplies(): boolean {
    return this.#holdsReplies;
  }

  set holdsReplies(holdsReplies: boolean) {
    this.#holdsReplies = holdsReplies;
    this.#cancelReplyHoldExpiry();
    this.#cancelReplyHoldExpiry = this.#scheduleExpiry(holdsReplies, () => {
      this.holdsReplies = false;
    });
    this.#changed();
  }

  /**
   * True if a write is held on another member, which pauses request deadlines here for at most
   * `maxHoldMs`.
   */
  get suspendsDeadlines(): boolean {
    return this.#suspendsDeadlines;
  }

  set suspendsDeadlines(suspendsDeadlines: boolean) {
    this.#suspendsDeadlines = suspendsDeadlines;
    this.#cancelSuspensionExpiry();
    this.#cancelSuspensionExpiry = this.#scheduleExpiry(suspendsDeadlines, () => {
      this.suspendsDeadlines = false;
    });
    this.#changed();
  }

  /** Schedules the fault's expiry, in case it is never cleared. Returns a cancel function. */
  #scheduleExpiry(isActive: boolean, clear: () => void): () => void {
    return isActive ? this.#clock.after(maxHoldMs, clear) : (): void => undefined;
  }

  /** Sets a breakpoint for the next write whose User-Agent satisfies `matches`. */
  arm(breakpoint: Breakpoint, matches: (userAgent: string) => boolean): void {
    this.#armed.set(breakpoint, matches);
  }

  disarm(breakpoint: Breakpoint): void {
    this.#armed.delete(breakpoint);
  }

  get armed(): readonly Breakpoint[] {
    return [...this.#armed.keys()];
  }

  /** Registers an incoming write. Returns true if it matches an armed breakpoint. */
  track(id: string, userAgent: string): boolean {
    if (this.#armed.size === 0) return false;
    const matched = [...this.#armed]
      .filter(([, matches]) => matches(userAgent))
      .map(([breakpoint]) => breakpoint);
    if (matched.length === 0) return false;
    for (const breakpoint of matched) this.#armed.delete(breakpoint);
    this.#writes.set(id, { breakpoints: new Set(matched) });
    return true;
  }

  /**
   * Returns undefined if the write may continue, or else a promise for its release. The promise
   * rejects if the client disconnects, in which case nothing has been written.
   */
  holdAt(
    breakpoint: 'admission' | 'transaction',
    id: string | undefined,
  ): Promise<void> | undefined {
    if (this.#writes.size === 0 || id === undefined) return undefined;
    const write = this.#writes.get(id);
    if (write?.breakpoints.has(breakpoint) !== true) return undefined;
    return new Promise((resolve, reject) => {
      this.#hold(id, write, breakpoint, (error) => {
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  /**
   * Reports whether the write's command must stay in the queue before the WAL. Listeners are
   * notified when it is released.
   */
  holdIfQueued(id: string | undefined): boolean {
    if (this.#writes.size === 0 || id === undefined) return false;
    const write = this.#writes.get(id);
    if (write === undefined) return false;
    if (write.hold !== undefined) return true;
    const breakpoint = (['disk', 'followers'] as const).find((each) => write.breakpoints.has(each));
    if (breakpoint === undefined) return false;
    this.#hold(id, write, breakpoint, () => undefined);
    return true;
  }

  /** Lets a held write continue to its next breakpoint. */
  release(id: string): void {
    this.#writes.get(id)?.hold?.resume();
  }

  /** Drops a write's breakpoints once its client has disconnected or received the response. */
  forget(id: string): void {
    const write = this.#writes.get(id);
    if (write === undefined) return;
    this.#writes.delete(id);
    write.breakpoints.clear();
    write.hold?.resume(new StoreError('stopped'));
  }

  #hold(
    id: string,
    write: TrackedWrite,
    breakpoint: Breakpoint,
    onRelease: (error?: Error) => void,
  ): void {
    write.breakpoints.delete(breakpoint);
    const resume = (error?: Error): void => {
      write.hold?.cancelExpiry();
      delete write.hold;
      onRelease(error);
      this.#notify((listener) => listener.released?.({ id, breakpoint }));
      this.#changed();
    };
    write.hold = { breakpoint, resume, cancelExpiry: this.#clock.after(maxHoldMs, resume) };
    this.#notify((listener) => listener.held?.({ id, breakpoint }));
    this.#changed();
  }

  #changed(): void {
    const isHolding =
      this.#suspendsDeadlines ||
      this.#holdsReplies ||
      [...this.#writes.values()].some(({ hold }) => hold !== undefined);
    const nowMs = this.#clock.monotonic();
    if (isHolding) this.#heldSinceMs ??= nowMs;
    else if (this.#heldSinceMs !== undefined) {
      this.#heldMs += nowMs - this.#heldSinceMs;
      this.#heldSinceMs = undefined;
    }
    this.#notify((listener) => listener.changed?.());
  }

  #notify(callback: (listener: FaultListener) => void): void {
    for (const listener of [...this.#listeners]) callback(listener);
  }
}
