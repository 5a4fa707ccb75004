// Bounds the work of one event-loop iteration, so that Raft heartbeats and small requests are not
// delayed by long computations. Costs are fractions of a budget of about 10 ms. They are counted
// rather than timed, so that a simulation with an injected `defer` is deterministic.
//
// An iteration has three parts, each with one budget: new work from sockets and timers, one large
// step, and the small steps that had to wait. No part can starve another.
import { setImmediate } from 'node:timers';
import { abandon, type Incremental } from './incremental.ts';

/** Runs a task after the current event-loop iteration's I/O, like setImmediate. */
export type Defer = (task: () => void) => void;

/** Charges below this total carry over, so that a few small requests schedule nothing. */
const minCostToReset = 0.25;

/** While urgent work is queued, large reads get one in this many of the large steps. */
const largeStepsPerRead = 4;

export class Scheduler {
  readonly defer: Defer;
  #used = 0;
  #isScheduled = false;
  #urgentCount = 0;
  readonly #large: (() => void)[] = [];
  /** True if the first large step was queued in an earlier iteration. */
  #isLargeDue = false;
  readonly #small: { readonly cost: number; readonly resume: () => void }[] = [];

  constructor(defer: Defer = setImmediate) {
    this.defer = defer;
  }

  /** Records work. Returns true if the budget is spent, and the caller should yield. */
  charge(cost: number): boolean {
    this.#used += cost;
    if (this.#used >= minCostToReset) this.#schedule();
    return this.#used >= 1;
  }

  /** Charges `cost` and returns true, unless `maxUsed` budgets have already been used. */
  tryCharge(cost: number, maxUsed = 1): boolean {
    if (this.#used >= maxUsed) return false;
    this.charge(cost);
    return true;
  }

  /** Call before a small step. Returns undefined if it may run now, or else a promise to await. */
  admit(cost: number): Promise<void> | undefined {
    if (this.tryCharge(cost)) return undefined;
    return new Promise((resume) => this.#small.push({ cost, resume }));
  }

  /** Call before a large step. Resolves in a later iteration, for one caller per iteration. */
  yield(): Promise<void> {
    this.#schedule();
    return new Promise((resume) => this.#large.push(resume));
  }

  /** Like `yield`, for a step of a large read, which gives way to urgent work but is not starved. */
  async yieldBeforeRead(): Promise<void> {
    await this.yield();
    for (let step = 1; step < largeStepsPerRead && this.#urgentCount > 0; step++)
      await this.yield();
  }

  /** Slows large reads while `work` runs. It is for work of many iterations that clients wait for. */
  async runUrgently(work: () => Promise<void>): Promise<void> {
    this.#urgentCount++;
    try {
      await work();
    } finally {
      this.#urgentCount--;
    }
  }

  /**
   * Runs the first step now, because it is usually the only one, and each further step as a large
   * step. `check` is called before each of those, and can throw to abort the work.
   */
  run<T>(steps: Incremental<T, Promise<void>>, check?: () => void): T | Promise<T> {
    const first = steps.next();
    return first.done === true ? first.value : this.#finish(steps, first.value, check);
  }

  async #finish<T>(
    steps: Incremental<T, Promise<void>>,
    pending: Promise<void> | undefined,
    check: (() => void) | undefined,
  ): Promise<T> {
    for (;;) {
      if (pending === undefined) this.charge(1);
      try {
        await (pending ?? this.yield());
        check?.();
      } catch (error) {
        abandon(steps);
        throw error;
      }
      const step = steps.next();
      if (step.done === true) return step.value;
      pending = step.value;
    }
  }

  /** Each part is its own task, so that the promise callbacks of one finish before the next. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.defer(this.#resumeLarge);
    this.defer(() => void this.#resumeSmall());
    this.defer(this.#endIteration);
  }

  readonly #resumeLarge = (): void => {
    this.#used = 0;
    if (this.#isLargeDue) this.#large.shift()?.();
  };

  /** A resumed loop runs until the budget is spent and then queues again, which is round-robin. */
  async #resumeSmall(): Promise<void> {
    this.#used = 0;
    for (let next = this.#small[0]; next && this.tryCharge(next.cost); next = this.#small[0]) {
      this.#small.shift();
      next.resume();
      await Promise.resolve();
    }
  }

  readonly #endIteration = (): void => {
    this.#used = 0;
    this.#isScheduled = false;
    this.#isLargeDue = this.#large.length > 0;
    if (this.#isLargeDue || this.#small.length > 0) this.#schedule();
  };
}

/** There is one scheduler per process, like the event loop. */
export const scheduler = new Scheduler();
