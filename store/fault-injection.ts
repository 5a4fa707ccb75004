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

export interface ObstacleListener {
  held?(write: HeldWrite): void;
  /** Called when a write is released explicitly, by a client disconnect or by the hold timeout. */
  released?(write: HeldWrite): void;
  /** Called when the injected faults change, so that the member can re-check its pending work. */
  changed?(): void;
}

interface Chosen {
  /** The breakpoints that the write has not reached yet. */
  readonly gates: Set<Gate>;
  waits?: {
    readonly gate: Gate;
    readonly cancel: () => void;
    readonly go: (error?: Error) => void;
  };
}

/** Holds expire after this time, in case the user has left. */
export const holdMsMax = 5 * 60_000;

export class Obstacles {
  /**
   * A clock for request deadlines. Its monotonic time excludes periods in which a write was held.
   */
  readonly patience: Clock;
  readonly #clock: Clock;
  readonly #listeners = new Set<ObstacleListener>();
  /** Armed breakpoints, each with a User-Agent predicate that selects the next write to hold. */
  readonly #armed = new Map<Gate, (agent: string) => boolean>();
  readonly #chosen = new Map<string, Chosen>();
  #isCutOff = false;
  #parksReplies = false;
  #cancelParking = (): void => undefined;
  #isPatient = false;
  #cancelPatience = (): void => undefined;
  /** The total duration of past holds. `#heldSinceMs` is the start of the current hold. */
  #heldMs = 0;
  #heldSinceMs: number | undefined;
  /** The delay added to each WAL sync. */
  syncDelayMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.patience = {
      now: () => clock.now(),
      monotonic: () => (this.#heldSinceMs ?? clock.monotonic()) - this.#heldMs,
      // No deadline can expire during a hold, so timers that poll for deadlines are slowed down.
      after: (delayMs, task) =>
        clock.after(this.#heldSinceMs === undefined ? delayMs : Math.max(delayMs, 100), task),
    };
  }

  listen(listener: ObstacleListener): () => void {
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
    this.#cancelParking = this.#endsLater(parksReplies, () => {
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
    this.#cancelPatience();
    this.#cancelPatience = this.#endsLater(isPatient, () => {
      this.isPatient = false;
    });
    this.#changed();
  }

  /** Schedules the fault's expiry, in case it is never cleared. Returns a cancel function. */
  #endsLater(isOn: boolean, end: () => void): () => void {
    return isOn ? this.#clock.after(holdMsMax, end) : (): void => undefined;
  }

  /** Sets a breakpoint for the next write whose User-Agent satisfies `matches`. */
  arm(gate: Gate, picks: (agent: string) => boolean): void {
    this.#armed.set(gate, picks);
  }

  disarm(gate: Gate): void {
    this.#armed.delete(gate);
  }

  get armed(): readonly Gate[] {
    return [...this.#armed.keys()];
  }

  /** Registers an incoming write. Returns true if it matches an armed breakpoint. */
  meet(id: string, agent: string): boolean {
    if (this.#armed.size === 0) return false;
    const shut = [...this.#armed].filter(([, picks]) => picks(agent)).map(([gate]) => gate);
    if (shut.length === 0) return false;
    for (const gate of shut) this.#armed.delete(gate);
    this.#chosen.set(id, { gates: new Set(shut) });
    return true;
  }

  /**
   * Returns undefined if the write may continue, or else a promise for its release. The promise
   * rejects if the client disconnects, in which case nothing has been written.
   */
  at(gate: 'admission' | 'transaction', id: string | undefined): Promise<void> | undefined {
    if (this.#chosen.size === 0 || id === undefined) return undefined;
    const chosen = this.#chosen.get(id);
    if (chosen?.gates.has(gate) !== true) return undefined;
    return new Promise((resolve, reject) => {
      this.#hold(id, chosen, gate, (error) => {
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
    if (this.#chosen.size === 0 || id === undefined) return false;
    const chosen = this.#chosen.get(id);
    if (chosen === undefined) return false;
    if (chosen.waits !== undefined) return true;
    const gate = (['disk', 'followers'] as const).find((each) => chosen.gates.has(each));
    if (gate === undefined) return false;
    this.#hold(id, chosen, gate, () => undefined);
    return true;
  }

  /** Lets a held write continue to its next breakpoint. */
  release(id: string): void {
    this.#chosen.get(id)?.waits?.go();
  }

  /** Drops a write's breakpoints once its client has disconnected or received the response. */
  forget(id: string): void {
    const chosen = this.#chosen.get(id);
    if (chosen === undefined) return;
    this.#chosen.delete(id);
    chosen.gates.clear();
    chosen.waits?.go(new StoreError('stopped'));
  }

  #hold(id: string, chosen: Chosen, gate: Gate, goOn: (error?: Error) => void): void {
    chosen.gates.delete(gate);
    const go = (error?: Error): void => {
      chosen.waits?.cancel();
      delete chosen.waits;
      goOn(error);
      this.#tell((listener) => listener.released?.({ id, gate }));
      this.#changed();
    };
    chosen.waits = { gate, go, cancel: this.#clock.after(holdMsMax, go) };
    this.#tell((listener) => listener.held?.({ id, gate }));
    this.#changed();
  }

  #changed(): void {
    const isHolding =
      this.#isPatient ||
      this.#parksReplies ||
      [...this.#chosen.values()].some(({ waits }) => waits !== undefined);
    const nowMs = this.#clock.monotonic();
    if (isHolding) this.#heldSinceMs ??= nowMs;
    else if (this.#heldSinceMs !== undefined) {
      this.#heldMs += nowMs - this.#heldSinceMs;
      this.#heldSinceMs = undefined;
    }
    this.#tell((listener) => listener.changed?.());
  }

  #tell(say: (listener: ObstacleListener) => void): void {
    for (const listener of [...this.#listeners]) say(listener);
  }
}
