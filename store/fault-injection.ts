// Obstacles: what somebody who looks into a cluster puts in a member's way, to see what happens: a write that waits, a slow disk, a
// cut cable. Whoever runs a member may give it one; without one nothing is asked. While something waits here the deadlines of all
// requests stand still (`patience`), so that what is shown in minutes is no timeout. Leases and heartbeats go on.
import type { Clock } from '../runtime/clock.js';
import { StoreError } from './errors.js';

/**
 * The step before which a write waits. `disk`: in the queue before the log, with all that comes behind it. `followers`: there, too,
 * until `parksReplies` is set where the leader is; then let go, it waits for a majority.
 */
export const gates = ['admission', 'transaction', 'disk', 'followers'] as const;
export type Gate = (typeof gates)[number];

export interface HeldWrite {
  readonly id: string;
  readonly gate: Gate;
}

export interface ObstacleListener {
  held?(write: HeldWrite): void;
  /** Let go: by somebody, by its client, or because its time was over. */
  released?(write: HeldWrite): void;
  /** What waits in the member may go on, or must not. */
  changed?(): void;
}

interface Chosen {
  /** Still before it. */
  readonly gates: Set<Gate>;
  waits?: {
    readonly gate: Gate;
    readonly cancel: () => void;
    readonly go: (error?: Error) => void;
  };
}

/** Nobody holds a write for longer: who looked may have gone home. */
export const holdMsMax = 5 * 60_000;

export class Obstacles {
  /** As the others' clock, but for the time in which something was held. */
  readonly patience: Clock;
  readonly #clock: Clock;
  readonly #listeners = new Set<ObstacleListener>();
  /** Gates that are shut for the next write that one of these picks. */
  readonly #armed = new Map<Gate, (agent: string) => boolean>();
  readonly #chosen = new Map<string, Chosen>();
  #isCutOff = false;
  #parksReplies = false;
  #cancelParking = (): void => undefined;
  #isPatient = false;
  #cancelPatience = (): void => undefined;
  /** Of past holds, and since when one lasts. */
  #heldMs = 0;
  #heldSinceMs: number | undefined;
  /** Each sync of the log takes so much longer. */
  syncDelayMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.patience = {
      now: () => clock.now(),
      monotonic: () => (this.#heldSinceMs ?? clock.monotonic()) - this.#heldMs,
      // Whoever looks for what is due need not look all the time while nothing can be.
      after: (delayMs, task) =>
        clock.after(this.#heldSinceMs === undefined ? delayMs : Math.max(delayMs, 100), task),
    };
  }

  listen(listener: ObstacleListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Nothing reaches this member from the others, nor them from it. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  set isCutOff(isCutOff: boolean) {
    this.#isCutOff = isCutOff;
    this.#changed();
  }

  /** This leader does not hear what the others have saved. */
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

  /** Something is held elsewhere in the cluster, and requests here may wait for it: no longer than it can be held. */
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

  /** Whoever is to end it may be gone. Returns how to forget that. */
  #endsLater(isOn: boolean, end: () => void): () => void {
    return isOn ? this.#clock.after(holdMsMax, end) : (): void => undefined;
  }

  /** Shuts a gate for the next write whose client's User-Agent `picks` likes. */
  arm(gate: Gate, picks: (agent: string) => boolean): void {
    this.#armed.set(gate, picks);
  }

  disarm(gate: Gate): void {
    this.#armed.delete(gate);
  }

  get armed(): readonly Gate[] {
    return [...this.#armed.keys()];
  }

  /** A write comes in. True: it is the one that somebody waits for. */
  meet(id: string, agent: string): boolean {
    if (this.#armed.size === 0) return false;
    const shut = [...this.#armed].filter(([, picks]) => picks(agent)).map(([gate]) => gate);
    if (shut.length === 0) return false;
    for (const gate of shut) this.#armed.delete(gate);
    this.#chosen.set(id, { gates: new Set(shut) });
    return true;
  }

  /** Undefined: go on. Rejects when its client left meanwhile: nothing has been written then. */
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

  /** Whether this write's command must stay in the queue before the log. `go` is called when it need not any more. */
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

  /** Lets a write go on to the next gate that is shut for it. */
  release(id: string): void {
    this.#chosen.get(id)?.waits?.go();
  }

  /** Its client is gone, or has its answer: nothing holds it any more. */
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
