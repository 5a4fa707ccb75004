// Holds the state of one CEL evaluation: variable slots, accumulated cost and the point at which it
// yields to the event loop. Expressions are limited by cost and work units, never by wall-clock
// time.
import type { CelResult } from '../checker/declarations.ts';

/** Aborts the evaluation when the cost or work limit is exceeded. */
export class CostLimitExceeded extends Error {
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

/** Signals that the evaluation has used its time slice. It continues when it is run again. */
export class Paused extends Error {}

/** The size of a time slice, in cost and in work units. Each takes about 10 ms. */
export const costPerTimeSlice = 100_000;
const workUnitsPerTimeSlice = 40_000;
/**
 * The work that one function may do beyond the time slice, about 15 ms. A function cannot pause.
 */
const maxWorkUnitsPerCall = 100_000;
/** The work limit for a whole evaluation, across all time slices. */
const maxWorkUnits = 400_000;

// Work units count the traversals that CEL's cost model ignores (see `chargeTraversal`). They are
// module state because library functions have no access to the frame. `Frame.run` restores them at
// the start of each time slice.
let workUnits = 0;
let pauseAtWorkUnits = 0;
let abortAtWorkUnits = maxWorkUnits;
/**
 * The innermost running frame. A policy variable is evaluated inside the expression that uses it.
 */
let runningFrame: Frame | undefined;

/** The result of a completed call, and the total cost at that point. */
export interface CachedResult {
  readonly result: CelResult;
  readonly cost: number;
}

export interface LoopState {
  readonly items: Iterator<readonly [CelResult, CelResult]>;
  /** The item being processed, or undefined between iterations. */
  current: readonly [CelResult, CelResult] | undefined;
  /** The total cost before the current item. */
  cost: number;
  isDone: boolean;
}

/**
 * Saves completed calls and loop progress so that a paused evaluation can resume. Entries are
 * indexed by the node ID assigned at compile time.
 */
export class ResumeState {
  readonly calls: (CachedResult | undefined)[] = [];
  readonly loops: (LoopState | undefined)[] = [];

  /** Clears the entries of a loop body, which is evaluated again for each item. */
  clear(from: number, to: number): void {
    this.calls.fill(undefined, from, to);
    this.loops.fill(undefined, from, to);
  }
}

export class Frame {
  /** Variable values, indexed by the slot assigned at compile time. */
  readonly slots: CelResult[];
  cost = 0;
  /** Undefined for the fast variant, which discards its progress when it pauses. */
  readonly resumeState: ResumeState | undefined;
  readonly #maxCost: number;
  /** The total cost at which the current time slice ends. */
  #pauseAt = 0;
  /** The cost at which `spend` throws: the cost limit, or the pause point if that applies first. */
  #limit = 0;
  /** The cost and work at the last pause. */
  #costBefore = 0;
  #workUnitsBefore = 0;

  constructor(
    values: readonly CelResult[],
    slots: number,
    maxCost: number,
    resumeState?: ResumeState,
  ) {
    this.slots = [...values, ...Array<null>(slots - values.length).fill(null)];
    this.#maxCost = maxCost;
    this.resumeState = resumeState;
  }

  spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.#limit)
      throw this.cost > this.#maxCost ? new CostLimitExceeded() : new Paused();
  }

  get shouldYield(): boolean {
    return this.cost > this.#pauseAt || workUnits > pauseAtWorkUnits;
  }

  /** Runs one time slice of an evaluation. Nested frames share the slice of the outer frame. */
  static run<T>(frame: Frame, work: (frame: Frame) => T): T {
    const outer = runningFrame;
    if (outer === undefined) {
      workUnits = frame.#workUnitsBefore;
      pauseAtWorkUnits = workUnits + workUnitsPerTimeSlice;
      abortAtWorkUnits = Math.min(maxWorkUnits, pauseAtWorkUnits + maxWorkUnitsPerCall);
    }
    // Each slice evaluates from the root again. Saved results restore the cost (see ResumeState).
    frame.cost = 0;
    frame.#pauseAfter(outer === undefined ? costPerTimeSlice : outer.#pauseAt - outer.cost);
    runningFrame = frame;
    try {
      return work(frame);
    } finally {
      runningFrame = outer;
      const spent = Math.max(0, frame.cost - frame.#costBefore);
      // The cost of a nested frame shortens the outer frame's slice.
      if (outer) outer.#pauseAfter(outer.#pauseAt - outer.#costBefore - spent);
      frame.#costBefore += spent;
      frame.#workUnitsBefore = workUnits;
    }
  }

  /**
   * Ends the slice after `cost` more. The fast variant pauses in `spend`. The resumable one pauses
   * only where it has saved its progress, by checking `shouldYield`.
   */
  #pauseAfter(cost: number): void {
    this.#pauseAt = this.#costBefore + cost;
    this.#limit = this.resumeState ? this.#maxCost : Math.min(this.#maxCost, this.#pauseAt);
  }
}

/** Runs `work` with a fresh work budget. Used to traverse values outside an evaluation. */
export function withFreshBudget<T>(work: () => T): T {
  workUnits = 0;
  abortAtWorkUnits = maxWorkUnits;
  return work();
}

/**
 * Charges work before a function visits nested values. The Kubernetes cost model ignores this work:
 * a value that contains the same child twice, 60 levels deep, has almost no cost but takes
 * exponential time to traverse.
 */
export function chargeTraversal(values = 1): void {
  workUnits += values;
  if (workUnits > abortAtWorkUnits) throw new CostLimitExceeded();
  if (
    workUnits > pauseAtWorkUnits &&
    runningFrame !== undefined &&
    runningFrame.resumeState === undefined
  )
    throw new Paused();
}
