// Fault injection for a member: breakpoints that hold a write, a slow disk, a low quota, network
// partitions and forced elections. It is optional. While a write is held, `requestClock` stops, so
// that requests do not time out during a demonstration. Leases and heartbeats continue.
import type { Clock } from '../runtime/time/clock.ts';
import { StoreError } from './errors.ts';
import { RaftObserver } from './raft-observer.ts';

/**
 * The stages at which a write can be held:
 * - `admission`: before the admission plugins see it.
 * - `transaction`: before the API server sends it to the store.
 * - `disk`: in the queue before the WAL. All later writes wait behind it.
 * - `followers`: before a quorum has it. The write first waits in the same queue. The console then
 *   sets `holdsReplies` on the leader, which may be another member, and releases the write.
 */
export type Breakpoint = 'admission' | 'transaction' | 'disk' | 'followers';

export interface HeldWrite {
  readonly id: string;
  readonly breakpoint: Breakpoint;
}

export interface FaultListener {
  /** Called when the member must start an election. */
  timedOut?(): void;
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

/** No deadline can expire during a hold, so timers that poll for deadlines wait at least this long. */
const minDelayWhilePausedMs = 100;

/** A clock whose monotonic time leaves out the periods in which it was paused. */
class PausableClock implements Clock {
  readonly #clock: Clock;
  /** The total duration of the pauses that have ended. */
  #pausedMs = 0;
  #pausedSinceMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly now = (): number => this.#clock.now();

  readonly monotonic = (): number =>
    (this.#pausedSinceMs ?? this.#clock.monotonic()) - this.#pausedMs;

  readonly after: Clock['after'] = (delayMs, task) => {
    const isPaused = this.#pausedSinceMs !== undefined;
    return this.#clock.after(isPaused ? Math.max(delayMs, minDelayWhilePausedMs) : delayMs, task);
  };

  pause(): void {
    this.#pausedSinceMs ??= this.#clock.monotonic();
  }

  resume(): void {
    if (this.#pausedSinceMs === undefined) return;
    this.#pausedMs += this.#clock.monotonic() - this.#pausedSinceMs;
    this.#pausedSinceMs = undefined;
  }
}

/** A fault that is switched off after `maxHoldMs`, in case the user never does it. */
class ExpiringSwitch {
  readonly #clock: Clock;
  readonly #onChange: () => void;
  #isOn = false;
  #cancelExpiry: (() => void) | undefined;

  constructor(clock: Clock, onChange: () => void) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  set isOn(isOn: boolean) {
    this.#isOn = isOn;
    this.#cancelExpiry?.();
    const switchOff = (): void => {
      this.isOn = false;
    };
    this.#cancelExpiry = isOn ? this.#clock.after(maxHoldMs, switchOff) : undefined;
    this.#onChange();
  }
}

export class FaultInjector {
  readonly #requestClock: PausableClock;
  readonly #clock: Clock;
  readonly #listeners = new Set<FaultListener>();
  /** Armed breakpoints, each with a User-Agent predicate that selects the next write to hold. */
  readonly #armed = new Map<Breakpoint, (userAgent: string) => boolean>();
  readonly #writes = new Map<string, TrackedWrite>();
  #isPartitioned = false;
  /** The monotonic time before which no vote request leaves. */
  #votesDelayedUntilMs = -Infinity;
  readonly #replyHold: ExpiringSwitch;
  readonly #deadlineSuspension: ExpiringSwitch;
  /** The delay added to each WAL sync. */
  syncDelayMs = 0;
  /** Replaces the member's options of these names. */
  quota: { readonly quotaBytes: number; readonly autoDisarmNoSpace: boolean } | undefined;
  /** Selects the peers whose links to this member are cut, in both directions. */
  isLinkCut: (peer: bigint) => boolean = () => false;
  readonly observer: RaftObserver;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#requestClock = new PausableClock(clock);
    this.observer = new RaftObserver(clock);
    const onChange = (): void => {
      this.#changed();
    };
    this.#replyHold = new ExpiringSwitch(clock, onChange);
    this.#deadlineSuspension = new ExpiringSwitch(clock, onChange);
  }

  /** The clock for request deadlines. It is paused while a write is held. */
  get requestClock(): Clock {
    return this.#requestClock;
  }

  listen(listener: FaultListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Makes the member start an election now. Its vote requests take `voteDelayMs` longer, so that
   * members that are told to time out together all do so before they hear from each other.
   */
  timeOut(voteDelayMs: number): void {
    this.#votesDelayedUntilMs = this.#clock.monotonic() + voteDelayMs;
    this.#notify((listener) => listener.timedOut?.());
  }

  /** Calls `send` once vote requests may leave, which is usually at once. */
  afterVoteDelay(send: () => void): void {
    const delayMs = this.#votesDelayedUntilMs - this.#clock.monotonic();
    if (delayMs > 0) this.#clock.after(delayMs, send);
    else send();
  }

  /** Whether traffic with this peer is dropped. An unknown peer has no link that could be cut. */
  blocks(peer: bigint | undefined): boolean {
    return this.#isPartitioned || (peer !== undefined && this.isLinkCut(peer));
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
    return this.#replyHold.isOn;
  }

  set holdsReplies(holdsReplies: boolean) {
    this.#replyHold.isOn = holdsReplies;
  }

  /**
   * True if a write is held on another member, which pauses request deadlines here for at most
   * `maxHoldMs`.
   */
  get suspendsDeadlines(): boolean {
    return this.#deadlineSuspension.isOn;
  }

  set suspendsDeadlines(suspendsDeadlines: boolean) {
    this.#deadlineSuspension.isOn = suspendsDeadlines;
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
      this.suspendsDeadlines ||
      this.holdsReplies ||
      [...this.#writes.values()].some(({ hold }) => hold !== undefined);
    if (isHolding) this.#requestClock.pause();
    else this.#requestClock.resume();
    this.#notify((listener) => listener.changed?.());
  }

  #notify(callback: (listener: FaultListener) => void): void {
    for (const listener of [...this.#listeners]) callback(listener);
  }
}
