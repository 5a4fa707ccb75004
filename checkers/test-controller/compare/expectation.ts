// The expected result of each step, and what else the clean runs have shown about the controller.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Difference, Subject } from '../model/difference.ts';
import type { ObjectKey } from '../model/object-key.ts';
import { isWatch, resourceNameOf } from '../model/request-records.ts';
import type { Scenario } from '../model/scenario.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { groupOf, type State } from '../model/state.ts';
import { normalize, normalizedKeyOf, type NormalizeOptions } from '../normalize/normalize.ts';
import { learnRandomSuffixes } from '../normalize/random-suffixes.ts';
import { findConstants, type Constants } from '../normalize/varying-text.ts';
import type { Checkpoint } from './checkpoint.ts';
import { writesBetween } from './compare-work.ts';
import { compare, variesIn } from './compare.ts';
import {
  hasLateValue,
  isStatusChange,
  toLateStatus,
  undoChanges,
  type LateStatus,
} from './late-status.ts';

/** The controller's idle time and its number of writes in one step. */
type Cost = Pick<Checkpoint, 'idleMs' | 'writeCount'>;

/** Steps are identified by their index in `Scenario.steps`. */
export class Expectation {
  /** The checkpoints of the three clean runs, as `runs[run][step]`. Long runs are not added. */
  readonly runs: readonly (readonly Checkpoint[])[];
  /** The resources that the controller watches once it has started, such as `deployments.apps`. */
  readonly watchedResources: readonly string[];
  /** The objects and fields that the controller writes from time to time, without a cause. */
  readonly periodicWrites: Subject[] = [];
  readonly #normalizeOptions: NormalizeOptions;
  /** The normalized states of all clean runs, including long runs, as `#states[step][run]`. */
  readonly #states: State[][] = [];
  /** The second correct values that the long runs have shown, by the index of the step. */
  readonly #lateStatus = new Map<number, readonly LateStatus[]>();

  constructor(
    runs: readonly (readonly Checkpoint[])[],
    { ignore, steps }: Pick<Scenario, 'ignore' | 'steps'>,
  ) {
    this.runs = runs;
    // A time or a UID that the scenario itself contains is the same in each run, so it is kept.
    const constants = findConstants(steps);
    // A name that differs among the runs, such as `db-7f3a` and `db-c019`, is reduced to `db-*`.
    const reduceKey = learnRandomSuffixes(runs.map((run) => listObjectKeys(run, constants)));
    this.#normalizeOptions = { ignore, reduceKey, constants };
    for (const run of runs) this.#addStates(run);
    // Step 0 starts the controller.
    this.watchedResources = findWatchedInAll(this.checkpoints(0));
  }

  /** Returns the checkpoint of each of the three clean runs after a step. */
  checkpoints(stepIndex: number): Checkpoint[] {
    return this.runs.flatMap((run) => run[stepIndex] ?? []);
  }

  /** Returns the state of each clean run after a step, including the long runs. */
  states(stepIndex: number): readonly State[] {
    return this.#states[stepIndex] ?? [];
  }

  /** The state of the first clean run after each step. */
  get statesOfFirstRun(): State[] {
    return this.#states.flatMap((statesOfStep) => statesOfStep.slice(0, 1));
  }

  /** Returns the most idle time and the most writes of any run, for a step or a range of steps. */
  maxCost(firstIndex: number, lastIndex = firstIndex): Cost {
    const ranges = this.runs.map((run) => run.slice(firstIndex, lastIndex + 1));
    const maxTotalOf = (measure: keyof Cost): number => {
      const totals = ranges.map((range) => range.reduce((sum, step) => sum + step[measure], 0));
      return Math.max(...totals);
    };
    return { idleMs: maxTotalOf('idleMs'), writeCount: maxTotalOf('writeCount') };
  }

  /** Returns the simulated timers that fired in a step, in the clean run that had the fewest. */
  timerDelaysMs(stepIndex: number): readonly number[] {
    const delaysByRun = this.runs.map((run) => run.map(({ timerDelaysMs }) => timerDelaysMs));
    const [fewest] = delaysByRun.sort((a, b) => a.flat().length - b.flat().length);
    return fewest?.[stepIndex] ?? [];
  }

  /** Returns the objects that a step's own action has created, changed or deleted. */
  changedByStep(stepIndex: number): ObjectHistory[] {
    const histories = this.checkpoints(stepIndex)[0]?.snapshot.histories ?? [];
    return histories.filter(({ stepChanges }) => stepChanges.length > 0);
  }

  /** The controller's requests in the three clean runs. */
  get requests(): RequestRecord[] {
    return this.runs.flat().flatMap(({ requests }) => requests);
  }

  /**
   * Returns the name under which a normalized state lists the object, such as `Pod default/web-*`.
   */
  keyOf(history: ObjectHistory, { timeMs }: Snapshot): ObjectKey {
    const { reduceKey, constants } = this.#normalizeOptions;
    return reduceKey(normalizedKeyOf(history, { nowMs: timeMs, constants }));
  }

  normalize(snapshot: Snapshot): State {
    return normalize(snapshot, this.#normalizeOptions);
  }

  /** Whether a field is set in all clean runs after some step, but with different values. */
  readonly variesInSomeStep = ({ object, field }: Subject): boolean =>
    field !== undefined &&
    this.#states.some((states) => {
      const groups = states.map((state) => groupOf(state, object));
      const isSetInAllRuns = groups.every((group) => group.fields().has(field));
      return isSetInAllRuns && variesIn(groups, field);
    });

  #addStates(run: readonly Checkpoint[]): void {
    for (const [stepIndex, { snapshot }] of run.entries())
      (this.#states[stepIndex] ??= []).push(this.normalize(snapshot));
  }

  /**
   * Adds a long run, and records the writes during its wait in `periodicWrites`.
   * @param afterWait The state at the end of the wait that followed the run's last step.
   * @returns The work that the controller did only during the wait. If that is more than a
   * status, the clean runs have ended the step too early.
   */
  addLongRun(run: readonly Checkpoint[], afterWait: State): Difference[] {
    this.#addStates(run);
    const statesOfLastStep = this.#states[run.length - 1] ?? [];
    // The newest state is the one that was just added: this run's, before it began to wait.
    const beforeWait = statesOfLastStep.at(-1) ?? afterWait;
    const unfinishedWork = compare(statesOfLastStep, afterWait).filter(isUnfinishedWork);
    this.periodicWrites.push(...writesBetween(beforeWait, afterWait));
    const lateStatus = unfinishedWork
      .filter(isStatusChange)
      .map((it) => toLateStatus(it, beforeWait, afterWait));
    this.#lateStatus.set(run.length - 1, lateStatus);
    // The controller reached this state without a fault, so it also counts as a clean result. It is
    // added last, or the comparison above would have accepted everything in it. A late status is
    // left out, because the field would count as varying, and so accept a third value too.
    statesOfLastStep.push(undoChanges(lateStatus, beforeWait, afterWait));
    return unfinishedWork;
  }

  /** Whether a field differs only in having the value that it got late in the step's long run. */
  isLateStatus(stepIndex: number, difference: Difference): boolean {
    return this.#lateStatus.get(stepIndex)?.some((it) => hasLateValue(difference, it)) === true;
  }
}

/** Returns the key of each object that has existed in a run, such as `Secret default/db-7f3a`. */
function listObjectKeys(run: readonly Checkpoint[], constants: Constants): ObjectKey[] {
  const keys = run.flatMap(({ snapshot: { histories, timeMs } }) =>
    histories.map((history) => normalizedKeyOf(history, { nowMs: timeMs, constants })),
  );
  return [...new Set(keys)];
}

/** Returns the resources for which every one of the checkpoints has a watch request. */
function findWatchedInAll(checkpoints: readonly Checkpoint[]): string[] {
  return checkpoints
    .map(({ requests }) => requests.filter(isWatch).map(resourceNameOf))
    .reduce((common, watched) => common.filter((resource) => watched.includes(resource)));
}

function isUnfinishedWork(difference: Difference): boolean {
  // A random value, such as a token, may be generated again at any time.
  if (difference.type === 'changes') return false;
  return difference.type !== 'surplus' || difference.excess > 0;
}
