// Holds the state of one CEL evaluation: variable slots, accumulated cost and the point at which it
// yields to the event loop. Expressions are limited by cost and work units, never by wall-clock
// time.
import type { Result } from '../checker/declarations.js';

/** Aborts the evaluation when the cost or work limit is exceeded. */
export class OverBudget extends Error {
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

/** Signals that the evaluation has used its time slice. It continues when it is run again. */
export class Paused extends Error {}

/** The size of a time slice, in cost and in work units. Each takes about 10 ms. */
export const costOfTurn = 100_000;
const effortOfTurn = 40_000;
/**
 * The work that one function may do beyond the time slice, about 15 ms. A function cannot pause.
 */
const effortOfCall = 100_000;
/** The work limit for a whole evaluation, across all time slices. */
const effortMax = 400_000;

let effort = 0;
let effortAtPause = 0;
let effortAtEnd = effortMax;
/**
 * The innermost running frame. A policy variable is evaluated inside the expression that uses it.
 */
let running: Frame | undefined;

/** The result of a completed call, and the total cost at that point. */
export interface Kept {
  readonly result: Result;
  readonly cost: number;
}

/** The saved progress of a comprehension. */
export interface LoopPlace {
  readonly items: Iterator<readonly [Result, Result]>;
  /** The item being processed, or undefined between iterations. */
  current: readonly [Result, Result] | undefined;
  /** The total cost before the current item. */
  cost: number;
  isOver: boolean;
}

/**
 * Saves completed calls and loop progress so that a paused evaluation can resume. Entries are
 * indexed by the node ID assigned at compile time.
 */
export class Keeping {
  readonly calls: (Kept | undefined)[] = [];
  readonly loops: (LoopPlace | undefined)[] = [];

  /** Clears the entries of a loop body, which is evaluated again for each item. */
  forget(from: number, to: number): void {
    this.calls.fill(undefined, from, to);
    this.loops.fill(undefined, from, to);
  }
}

export class Frame {
  /** Variable values, indexed by the slot assigned at compile time. */
  readonly slots: Result[];
  cost = 0;
  /** Undefined for the fast variant, which discards its progress when it pauses. */
  readonly keeping: Keeping | undefined;
  readonly #costMax: number;
  #pauseAt = 0;
  /** The cost at which `spend` throws: the cost limit, or the pause point if that applies first. */
  #limit = 0;
  /** The cost and work at the last pause. */
  #costBefore = 0;
  #effortBefore = 0;

  constructor(values: readonly Result[], slots: number, costMax: number, keeping?: Keeping) {
    this.slots = [...values, ...Array<null>(slots - values.length).fill(null)];
    this.#costMax = costMax;
    this.keeping = keeping;
  }

  spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.#limit) throw this.cost > this.#costMax ? new OverBudget() : new Paused();
  }

  get isTired(): boolean {
    return this.cost > this.#pauseAt || effort > effortAtPause;
  }

  /** Runs one time slice of an evaluation. Nested frames share the slice of the outer frame. */
  static run<T>(frame: Frame, work: (frame: Frame) => T): T {
    const outer = running;
    if (outer === undefined) {
      effort = frame.#effortBefore;
      effortAtPause = effort + effortOfTurn;
      effortAtEnd = Math.min(effortMax, effortAtPause + effortOfCall);
    }
    frame.cost = 0;
    frame.#pauseAfter(outer === undefined ? costOfTurn : outer.#pauseAt - outer.cost);
    running = frame;
    try {
      return work(frame);
    } finally {
      running = outer;
      const spent = Math.max(0, frame.cost - frame.#costBefore);
      if (outer) outer.#pauseAfter(outer.#pauseAt - outer.#costBefore - spent);
      frame.#costBefore += spent;
      frame.#effortBefore = effort;
    }
  }

  #pauseAfter(cost: number): void {
    this.#pauseAt = this.#costBefore + cost;
    this.#limit = this.keeping ? this.#costMax : Math.min(this.#costMax, this.#pauseAt);
  }
}

/** Runs `work` with a fresh work budget. Used to traverse values outside an evaluation. */
export function withStrength<T>(work: () => T): T {
  effort = 0;
  effortAtEnd = effortMax;
  return work();
}

/**
 * Charges work before a function visits nested values. The Kubernetes cost model ignores this work:
 * a value that contains the same child twice, 60 levels deep, has almost no cost but takes
 * exponential time to traverse.
 */
export function look(values = 1): void {
  effort += values;
  if (effort > effortAtEnd) throw new OverBudget();
  if (effort > effortAtPause && running !== undefined && running.keeping === undefined)
    throw new Paused();
}
