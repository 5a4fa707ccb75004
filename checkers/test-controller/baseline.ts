// Holds the state after each step of the clean runs (the runs without faults). Runs with a fault
// are compared with it.
import { isRejected } from '../../cluster/test-controls/match.js';
import type { Checkpoint } from './clean-run.js';
import { compare, writesBetween, type Difference } from './compare.js';
import type { Snapshot } from './journal.js';
import { keyOf, learnRandomSuffixes, normalize, type State } from './normalize.js';
import { isBackground } from './run.js';
import type { IgnoreRule } from './scenario.js';

/** Steps are identified by their index in `Scenario.steps`. */
export class Baseline {
  /** The checkpoints of the first clean runs, by run and step. */
  readonly runs: readonly (readonly Checkpoint[])[];
  /** Replaces the random suffix of an object's key with `*`. */
  readonly reduceKey: (key: string) => string;
  /** The resources that the controller watches once it has started. */
  readonly watchedResources: readonly string[];
  readonly #ignore: readonly IgnoreRule[];
  /** The normalized states, by step and run. */
  readonly #states: State[][] = [];
  /** The fields that the controller changes from time to time, without a cause. */
  readonly #periodic = new Set<string>();

  constructor(runs: readonly (readonly Checkpoint[])[], ignore: readonly IgnoreRule[]) {
    this.runs = runs;
    this.#ignore = ignore;
    this.reduceKey = learnRandomSuffixes(
      runs.map((run) =>
        [...(run.at(-1)?.snapshot.histories.values() ?? [])].map(({ latest }) => keyOf(latest)),
      ),
    );
    for (const run of runs) this.add(run);
    // Step 0 starts the controller. Only a resource that it watches in every run counts.
    const watched = this.checkpoints(0).map(({ requests }) =>
      requests
        .filter((record) => record.verb === 'watch' && !isRejected(record) && !isBackground(record))
        .map(({ resource }) => resource),
    );
    this.watchedResources = watched.reduce((common, ofRun) =>
      common.filter((resource) => ofRun.includes(resource)),
    );
  }

  checkpoints(index: number): Checkpoint[] {
    return this.runs.flatMap((run) => run[index] ?? []);
  }

  normalize(snapshot: Snapshot): State {
    return normalize(snapshot, { ignore: this.#ignore, reduceKey: this.reduceKey });
  }

  compare(index: number, state: State): Difference[] {
    return compare(this.#states[index] ?? [], state);
  }

  add(run: readonly Checkpoint[]): void {
    for (const [index, { snapshot }] of run.entries())
      (this.#states[index] ??= []).push(this.normalize(snapshot));
  }

  /**
   * Adds a clean run that went on waiting after its last step. Returns how the state changed
   * during that wait. Any such difference means that the clean runs were cut short.
   */
  addLongRun(run: readonly Checkpoint[], lateSnapshot: Snapshot): Difference[] {
    this.add(run);
    const index = run.length - 1;
    const states = this.#states[index] ?? [];
    const state = this.normalize(lateSnapshot);
    const differences = this.compare(index, state).filter(({ type }) => type !== 'changes');
    for (const { message } of writesBetween(states.at(-1) ?? state, state))
      this.#periodic.add(message);
    states.push(state);
    return differences;
  }

  isPeriodic({ message }: Difference): boolean {
    return this.#periodic.has(message);
  }
}
