// The baseline is the expected result of each step of the test scenario. It comes from three clean
// runs, which perform the scenario without a fault and record a checkpoint (the objects and
// requests) after each step. Runs with a fault are compared with its states, which are normalized:
// UIDs, times and random names are replaced, so that `Pod default/web-x7k2p` becomes `Pod
// default/web-*`.
//
// A "long run" is a further clean run that keeps waiting after a step. It is added later, to show
// what the controller does by itself if it has more time.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import type { Checkpoint } from './clean-step.js';
import { writesBetween } from './compare-work.js';
import { compare, isMaskedIn } from './compare.js';
import type { Difference, Subject } from './difference.js';
import type { ObjectHistory, Snapshot } from './journal.js';
import { digestSecrets, keyOf, normalize, type NormalizeOptions } from './normalize.js';
import { learnRandomSuffixes } from './random-suffixes.js';
import { isWatch, resourceNameOf } from './request-records.js';
import type { Scenario } from './scenario.js';
import { groupOf, type State } from './state.js';
import { findConstants } from './varying-text.js';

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
    const constants = findConstants(steps);
    const keysOf = ({ histories, timeMs }: Snapshot): string[] =>
      histories.map((history) => keyOf(history, { nowMs: timeMs, constants }));
    const reduceKey = learnRandomSuffixes(
      runs.map((run) => [...new Set(run.flatMap(({ snapshot }) => keysOf(snapshot)))]),
    );
    this.#options = { ignore, reduceKey, constants };
    for (const run of runs) this.#add(run);
    // Step 0 starts the controller. Only a resource that it watches in every run counts.
    this.watchedResources = this.checkpoints(0)
      .map(({ requests }) => requests.filter(isWatch).map(resourceNameOf))
      .reduce((common, ofRun) => common.filter((resource) => ofRun.includes(resource)));
  }

  /** Returns the checkpoint of each of the first clean runs after a step. */
  checkpoints(index: number): Checkpoint[] {
    return this.runs.flatMap((run) => run[index] ?? []);
  }

  /** Returns the state of each clean run after a step, including the long runs. */
  states(index: number): readonly State[] {
    return this.#states[index] ?? [];
  }

  /** Returns the objects that a step's own action has created, changed or deleted. */
  changedByStep(index: number): ObjectHistory[] {
    const histories = this.checkpoints(index)[0]?.snapshot.histories ?? [];
    return histories.filter(({ stepChanges }) => stepChanges.length > 0);
  }

  /** The controller's requests in all clean runs. */
  get requests(): RequestRecord[] {
    return this.runs.flat().flatMap(({ requests }) => requests);
  }

  /**
   * Returns the name under which a normalized state lists the object, such as `Pod default/web-*`.
   */
  keyOf(history: ObjectHistory, { timeMs }: Snapshot): string {
    const { reduceKey, constants } = this.#options;
    return reduceKey(keyOf(history, { nowMs: timeMs, constants }));
  }

  normalize(snapshot: Snapshot): State {
    return normalize(snapshot, this.#options);
  }

  /** Whether a field is set in all clean runs after some step, but with different values. */
  readonly variesInSomeStep = ({ object, field = '' }: Subject): boolean =>
    this.#states.some((states) => {
      const groups = states.map((state) => groupOf(state, object));
      return groups.every((group) => group.fields().has(field)) && isMaskedIn(groups, field);
    });

  /** Returns `runs` with digests in place of the values of Secrets. They give the same baseline. */
  runsWithDigests(): Checkpoint[][] {
    return this.runs.map((run) =>
      run.map((it) => ({ ...it, snapshot: digestSecrets(it.snapshot, this.#options) })),
    );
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
    // Two differences are not unfinished work: a random value that was generated again (`changes`),
    // and objects that were created after the deletion of their owner (`surplus` without `excess`).
    const isUnfinishedWork = ({ type, excess = 0 }: Difference): boolean =>
      type === 'surplus' ? excess > 0 : type !== 'changes';
    const differences = compare(states, state).filter(isUnfinishedWork);
    this.periodicWrites.push(...writesBetween(states.at(-1) ?? state, state));
    states.push(state);
    return differences;
  }
}
