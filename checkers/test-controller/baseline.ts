// Holds the state after each step of the clean runs (the runs without faults). Runs with a fault
// are compared with it.
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import type { Checkpoint } from './clean-step.js';
import { writesBetween } from './compare-work.js';
import { compare } from './compare.js';
import type { Difference, Subject } from './difference.js';
import type { ObjectHistory, Snapshot } from './journal.js';
import { findTimestamps, keyOf, normalize, type NormalizeOptions } from './normalize.js';
import { learnRandomSuffixes } from './random-suffixes.js';
import { isWatch, resourceNameOf } from './request-records.js';
import type { Scenario } from './scenario.js';
import type { State } from './state.js';

/** Steps are identified by their index in `Scenario.steps`. */
export class Baseline {
  /** The checkpoints of the first clean runs, by run and step. */
  readonly runs: readonly (readonly Checkpoint[])[];
  /** The resources that the controller watches once it has started, by `resourceNameOf`. */
  readonly watchedResources: readonly string[];
  /** The objects and fields that the controller writes from time to time, without a cause. */
  readonly periodicWrites: Subject[] = [];
  readonly #options: NormalizeOptions;
  /** The normalized states, by step and run. */
  readonly #states: State[][] = [];

  constructor(
    runs: readonly (readonly Checkpoint[])[],
    { ignore, steps }: Pick<Scenario, 'ignore' | 'steps'>,
  ) {
    this.runs = runs;
    const keysOf = ({ histories, timeMs }: Snapshot) => histories.map((it) => keyOf(it, timeMs));
    const reduceKey = learnRandomSuffixes(
      runs.map((run) => [...new Set(run.flatMap(({ snapshot }) => keysOf(snapshot)))]),
    );
    const manifests = steps.flatMap(({ action }) =>
      'manifests' in action ? action.manifests : [],
    );
    const timestamps = manifests.flatMap(({ object }) => findTimestamps(stringifyJson(object)));
    this.#options = { ignore, reduceKey, fixedTimestamps: new Set(timestamps) };
    for (const run of runs) this.#add(run);
    // Step 0 starts the controller. Only a resource that it watches in every run counts.
    this.watchedResources = this.checkpoints(0)
      .map(({ requests }) => requests.filter(isWatch).map(resourceNameOf))
      .reduce((common, ofRun) => common.filter((resource) => ofRun.includes(resource)));
  }

  checkpoints(index: number): Checkpoint[] {
    return this.runs.flatMap((run) => run[index] ?? []);
  }

  states(index: number): readonly State[] {
    return this.#states[index] ?? [];
  }

  /** The controller's requests in all clean runs. */
  get requests(): RequestRecord[] {
    return this.runs.flat().flatMap(({ requests }) => requests);
  }

  keyOf(history: ObjectHistory, { timeMs }: Snapshot): string {
    return this.#options.reduceKey(keyOf(history, timeMs));
  }

  normalize(snapshot: Snapshot): State {
    return normalize(snapshot, this.#options);
  }

  #add(run: readonly Checkpoint[]): void {
    for (const [index, { snapshot }] of run.entries())
      (this.#states[index] ??= []).push(this.normalize(snapshot));
  }

  /**
   * Adds a clean run that went on waiting after its last step. Returns how the state changed
   * during that wait. Any such difference means that the clean runs were cut short.
   */
  addLongRun(run: readonly Checkpoint[], state: State): Difference[] {
    this.#add(run);
    const states = this.#states[run.length - 1] ?? [];
    // A value that is generated again, or a child of a deleted owner, is not unfinished work.
    const isUnfinishedWork = ({ type, excess = 0 }: Difference): boolean =>
      type === 'surplus' ? excess > 0 : type !== 'changes';
    const differences = compare(states, state).filter(isUnfinishedWork);
    this.periodicWrites.push(...writesBetween(states.at(-1) ?? state, state));
    states.push(state);
    return differences;
  }
}
