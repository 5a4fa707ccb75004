// Performs the three initial clean runs, and the long runs.
import assert from 'node:assert/strict';
import { sleep } from '../../../runtime/clock.js';
import { Baseline } from '../compare/baseline.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import { DiagnosisError, InconclusiveError } from '../model/errors.js';
import { ignoreFlagFor } from '../model/rule-flags.js';
import { describeStep, type Step } from '../model/scenario.js';
import { groupOf, type State } from '../model/state.js';
import type { Evidence, SweepDiagnosis } from '../model/types.js';
import { collectEvidence } from '../run/evidence.js';
import type { RunPool } from '../run/run-pool.js';
import type { Run } from '../run/run.js';
import { cleanRunId, type Settings } from '../run/settings.js';
import { seconds } from '../run/stopwatch.js';
import { findShortSteps } from './clean-remarks.js';
import {
  describeUnfinishedStep,
  performCleanStep,
  throwIfNothingToTest,
  waitForLateWrites,
} from './clean-step.js';

export interface CleanRunsDeps {
  readonly settings: Settings;
  readonly pool: RunPool;
  readonly isParallel: boolean;
  readonly onProgress: (line: string) => void;
  /** Is called when an initial run has finished its steps, while its cluster is still up. */
  readonly onInitialRunEnd: (run: Run) => Promise<void>;
  /** Is called with an object whose name holds the current time, such as the Job of a CronJob. */
  readonly onScheduledWork: (object: string) => void;
}

/** A clean run that has waited for the whole timeout after its last step. */
interface LongRun {
  readonly step: Step;
  readonly checkpoints: readonly Checkpoint[];
  /** The state after the wait. */
  readonly state: State;
  /** The longest idle time that was followed by a change. */
  readonly longestPauseMs: number;
  readonly evidence: Evidence;
}

/** The lines, requests and log that a report prints below an error's message. */
type Explanation = Omit<SweepDiagnosis, 'message'>;

const initialRunCount = 3;
/** The last initial run starts later, so that a value based on the current second is seen to vary. */
const lateStartMs = 1100;

export class CleanRuns {
  readonly #deps: CleanRunsDeps;
  /** The long runs that have been started, by the index of their last step. */
  readonly #longRuns = new Map<number, Promise<LongRun>>();
  /** Those that `addLongRun` has already added to the baseline. */
  readonly #addedLongRuns = new Set<LongRun>();
  #finishedCount = 0;
  /** The cause of the first interrupted run's wait, kept for `explainSpentBudget`. */
  #interruptedStep: Explanation | undefined;

  constructor(deps: CleanRunsDeps) {
    this.#deps = deps;
  }

  /**
   * Performs the initial runs.
   * @throws DiagnosisError if the controller does not get through the scenario.
   */
  async createBaseline(): Promise<Baseline> {
    const { settings, isParallel, onProgress } = this.#deps;
    onProgress(`Running the scenario ${initialRunCount} times without faults`);
    const runs: Checkpoint[][] = [];
    const performInitialRun = async (position: number): Promise<void> => {
      if (isParallel && position === initialRunCount - 1)
        await sleep(settings.clock, lateStartMs, settings.signal);
      await this.#performSteps(settings.scenario.steps, async (run, checkpoints) => {
        throwIfNothingToTest(run);
        await this.#deps.onInitialRunEnd(run);
        runs.push(checkpoints);
        this.#finishedCount = runs.length;
        onProgress(`[${runs.length}/${initialRunCount}] clean run finished`);
      });
    };
    await Promise.all(
      Array.from({ length: initialRunCount }, (_, position) => performInitialRun(position)),
    );
    // A controller that polls less often than --quiet-period may have missed a whole step.
    const diagnosis = findShortSteps(runs, settings);
    if (diagnosis !== undefined) throw new DiagnosisError(diagnosis);
    return new Baseline(runs, settings.scenario);
  }

  /** Says why the initial runs have used up the time budget, and what to do about it. */
  explainSpentBudget(): Explanation {
    const { settings, isParallel } = this.#deps;
    const { details = [], requests = [], log = [] } = this.#interruptedStep ?? {};
    // Step 0 only starts the controller, and has a shorter wait.
    const minRunMs = (settings.scenario.steps.length - 1) * settings.quietMs;
    const minMs = isParallel ? minRunMs : initialRunCount * minRunMs;
    return {
      details: [
        `Only ${this.#finishedCount} of the ${initialRunCount} runs without a fault had finished, so no fault was tested.`,
        `Raise --time-budget. These runs alone take over ${seconds(minMs)}, because each step waits for --quiet-period.`,
        ...details,
      ],
      requests,
      log,
    };
  }

  /**
   * Starts the long run of a step, unless it has been started. It reveals work that the controller
   * has only postponed, as with `RequeueAfter`, and that a restart would make it do at once.
   */
  startLongRun(baseline: Baseline, stepIndex: number): Promise<LongRun> {
    const started = this.#longRuns.get(stepIndex) ?? this.#performLongRun(baseline, stepIndex);
    this.#longRuns.set(stepIndex, started);
    return started;
  }

  /**
   * Adds the long run of a step to the baseline, once.
   * @throws DiagnosisError if it shows that the initial runs ended the step too early.
   */
  async addLongRun(baseline: Baseline, stepIndex: number): Promise<void> {
    const longRun = await this.startLongRun(baseline, stepIndex);
    if (this.#addedLongRuns.has(longRun)) return;
    this.#addedLongRuns.add(longRun);
    const { step, checkpoints, state, longestPauseMs, evidence } = longRun;
    const lateChanges = baseline.addLongRun(checkpoints, state);
    if (lateChanges.length === 0) return;
    // A new Job of a CronJob, for example, is due to the time and is not late work of the step.
    const scheduled = lateChanges.find(({ object }) => groupOf(state, object).isScheduled);
    if (scheduled !== undefined) {
      this.#deps.onScheduledWork(scheduled.object);
      return;
    }
    throw new DiagnosisError({
      message: `without any fault: the controller went on with ${describeStep(step)} after a pause of more than ${seconds(this.#deps.settings.quietMs)}`,
      details: [
        `It paused for ${seconds(longestPauseMs)}. Raise --quiet-period above that, add a wait step for the final state, or ignore these fields:`,
        ...lateChanges.map((change) => `${change.message} (${ignoreFlagFor(change)})`),
      ],
      ...evidence,
    });
  }

  #performLongRun(baseline: Baseline, stepIndex: number): Promise<LongRun> {
    const { scenario, timeoutMs } = this.#deps.settings;
    const step = scenario.steps[stepIndex];
    assert(step);
    return this.#performSteps(scenario.steps.slice(0, stepIndex + 1), async (run, checkpoints) => {
      const { snapshot, longestPauseMs } = await waitForLateWrites(run, timeoutMs);
      const state = baseline.normalize(snapshot);
      return { step, checkpoints, state, longestPauseMs, evidence: collectEvidence(run) };
    });
  }

  async #recordInterruptedStep(run: Run, step: Step): Promise<void> {
    if (this.#interruptedStep !== undefined) return;
    const stillAwaited = await describeUnfinishedStep(run, step);
    const details = [`One of them was still in ${describeStep(step)}.`, ...stillAwaited];
    this.#interruptedStep = { details, ...collectEvidence(run, run.stepStartId) };
  }

  /** Performs the steps in a new run, and then calls `atEnd` while the run is still up. */
  #performSteps<T>(
    steps: readonly Step[],
    atEnd: (run: Run, checkpoints: Checkpoint[]) => Promise<T>,
  ): Promise<T> {
    const { pool, settings } = this.#deps;
    // It goes to the front of the queue, because runs with a fault wait for its result.
    const withoutFault = { id: cleanRunId, isUrgent: true };
    return pool.withRun(withoutFault, async (run) => {
      const checkpoints: Checkpoint[] = [];
      try {
        for (const step of steps) checkpoints.push(await performCleanStep(run, step));
        return await atEnd(run, checkpoints);
      } catch (error) {
        const failedStep = steps[checkpoints.length];
        if (settings.signal.aborted) {
          if (failedStep !== undefined) await this.#recordInterruptedStep(run, failedStep);
          throw error;
        }
        if (!(error instanceof InconclusiveError)) throw error;
        pool.keepFailed(run, cleanRunId);
        const place = failedStep === undefined ? '' : `, in ${describeStep(failedStep)}`;
        const message = `without any fault${place}: ${error.message}`;
        throw new DiagnosisError({ message, details: error.details, ...collectEvidence(run) });
      }
    });
  }
}
