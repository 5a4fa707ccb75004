// Fault injection for a member: breakpoints that hold a write, a slow disk and a network partition.
// It is optional. While a write is held, `requestClock` stops, so that requests do not time out
// during a demonstration. Leases and heartbeats continue.
import type { Clock } from '../runtime/clock.js';
import { StoreError } from './errors.js';

/**
 * The stages before which a write can be held. `disk` holds it in the queue before the WAL, along
 * with all later writes. `followers` also holds it there until `parksReplies` is set on the leader.
 * After its release, it waits for a quorum.
 */
export const gates = ['admission', 'transaction', 'disk', 'followers'] as const;
export type Gate = (typeof gates)[number];

export interface HeldWrite {
  readonly id: string;
  readonly gate: Gate;
}

export interface FaultListener {
  held?(write: HeldWrite): void;
  /** Called when a write is released explicitly, by a client disconnect or by the hold timeout. */
  released?(write: HeldWrite): void;
  /** Called when the injected faults change, so that the member can re-check its pending work. */
  changed?(): void;
}

interface TrackedWrite {
  /** The breakpoints that the write has not reached yet. */
  readonly gates: Set<Gate>;
  waits?: {
    readonly gate: Gate;
    readonly cancel: () => void;
    readonly go: (error?: Error) => void;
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
  readonly #armed = new Map<Gate, (agent: string) => boolean>();
  readonly #writes = new Map<string, TrackedWrite>();
  #isCutOff = false;
  #parksReplies = false;
  #cancelParking = (): void => undefined;
  #isPatient = false;
  #cancelDeadlinePause = (): void => undefined;
  /** The total duration of past holds. `#heldSinceMs` is the start of the current hold. */
  #heldMs = 0;
  #heldSinceMs: number | undefined;
  /** The delay added to each WAL sync. */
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

  /** True if this member is partitioned from its peers in both directions. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  set isCutOff(isCutOff: boolean) {
    this.#isCutOff = isCutOff;
    this.#changed();
  }

  /** True if this leader holds back its followers' append acknowledgments. */
  get parksReplies(): boolean {
    return this.#parksReplies;
  }

  set parksReplies(parksReplies: boolean) {
    this.#parksReplies = parksReplies;
    this.#cancelParking();
    this.#cancelParking = this.#scheduleExpiry(parksReplies, () => {
      this.parksReplies = false;
    });
    this.#changed();
  }

  /**
   * True if a write is held on another member, which pauses request deadlines here for at most
   * `maxHoldMs`.
   */
  get isPatient(): boolean {
    return this.#isPatient;
  }

  set isPatient(isPatient: boolean) {
    this.#isPatient = isPatient;
    this.#cancelDeadlinePause();
    this.#cancelDeadlinePause = this.#scheduleExpiry(isPatient, () => {
      this.isPatient = false;
    });
    this.#changed();
  }

  /** Schedules the fault's expiry, in case it is never cleared. Returns a cancel function. */
  #scheduleExpiry(isOn: boolean, end: () => void): () => void {
    return isOn ? this.#clock.after(maxHoldMs, end) : (): void => undefined;
  }

  /** Sets a breakpoint for the next write whose User-Agent satisfies `matches`. */
  arm(gate: Gate, matches: (agent: string) => boolean): void {
    this.#armed.set(gate, matches);
  }

  disarm(gate: Gate): void {
    this.#armed.delete(gate);
  }

  get armed(): readonly Gate[] {
    return [...this.#armed.keys()];
  }

  /** Registers an incoming write. Returns true if it matches an armed breakpoint. */
  track(id: string, agent: string): boolean {
    if (this.#armed.size === 0) return false;
    const matched = [...this.#armed].filter(([, matches]) => matches(agent)).map(([gate]) => gate);
    if (matched.length === 0) return false;
    for (const gate of matched) this.#armed.delete(gate);
    this.#writes.set(id, { gates: new Set(matched) });
    return true;
  }

  /**
   * Returns undefined if the write may continue, or else a promise for its release. The promise
   * rejects if the client disconnects, in which case nothing has been written.
   */
  at(gate: 'admission' | 'transaction', id: string | undefined): Promise<void> | undefined {
    if (this.#writes.size === 0 || id === undefined) return undefined;
    const write = this.#writes.get(id);
    if (write?.gates.has(gate) !== true) return undefined;
    return new Promise((resolve, reject) => {
      this.#hold(id, write, gate, (error) => {
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  /**
   * Reports whether the write's command must stay in the queue before the WAL. Listeners are
   * notified when it is released.
   */
  staysQueued(id: string | undefined): boolean {
    if (this.#writes.size === 0 || id === undefined) return false;
    const write = this.#writes.get(id);
    if (write === undefined) return false;
    if (write.waits !== undefined) return true;
    const gate = (['disk', 'followers'] as const).find((each) => write.gates.has(each));
    if (gate === undefined) return false;
    this.#hold(id, write, gate, () => undefined);
    return true;
  }

  /** Lets a held write continue to its next breakpoint. */
  release(id: string): void {
    this.#writes.get(id)?.waits?.go();
  }

  /** Drops a write's breakpoints once its client has disconnected or received the response. */
  forget(id: string): void {
    const write = this.#writes.get(id);
    if (write === undefined) return;
    this.#writes.delete(id);
    write.gates.clear();
    write.waits?.go(new StoreError('stopped'));
  }

  #hold(id: string, write: TrackedWrite, gate: Gate, resume: (error?: Error) => void): void {
    write.gates.delete(gate);
    const go = (error?: Error): void => {
      write.waits?.cancel();
      delete write.waits;
      resume(error);
      this.#notify((listener) => listener.released?.({ id, gate }));
      this.#changed();
    };
    write.waits = { gate, go, cancel: this.#clock.after(maxHoldMs, go) };
    this.#notify((listener) => listener.held?.({ id, gate }));
    this.#changed();
  }

  #changed(): void {
    const isHolding =
      this.#isPatient ||
      this.#parksReplies ||
      [...this.#writes.values()].some(({ waits }) => waits !== undefined);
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
