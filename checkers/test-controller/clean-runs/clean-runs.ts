// Performs the three initial clean runs, and the long runs.
import assert from 'node:assert/strict';
import { sleep } from '../../../runtime/clock.js';
import { Baseline } from '../compare/baseline.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import { DiagnosisError, InconclusiveError, OptionError, SetupError } from '../model/errors.js';
import { ignoreFlagFor } from '../model/rule-flags.js';
import { describeStep, type Scenario, type Step } from '../model/scenario.js';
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
  findCause,
  performCleanStep,
  throwIfNothingToTest,
  waitForCause,
  waitForLateWrites,
} from './clean-step.js';
import { summarizeRun } from './run-summary.js';
import { hasNewRunningPods, type Sign } from './signs.js';
import { describeSign, findStuckSteps, type StuckStep } from './stuck-steps.js';

export interface CleanRunsDeps {
  readonly settings: Settings;
  readonly pool: RunPool;
  readonly isParallel: boolean;
  readonly onProgress: (line: string) => void;
  /** Must be called before progress quotes a run that has not ended. */
  readonly learnSecrets: (run: Run) => void;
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
  /** The cause of an unmet wait, if there is one that more time would not remove. */
  readonly cause: Sign | undefined;
}

/** The lines, requests and log that a report prints below an error's message. */
type Explanation = Omit<SweepDiagnosis, 'message'>;

const initialRunCount = 3;
/** The last initial run starts later, so that a value based on the current second is seen to vary. */
const lateStartMs = 1100;
/**
 * Real programs derive values from the time, as etcd does its member IDs. So with --pod-program, all
 * initial runs start in different seconds, with a margin for a busy machine.
 */
const programStartIntervalMs = 2100;
/** Clients commonly give up a connection after 30 s, and only then log an error. */
const maxConnectionWaitMs = 40_000;

function startDelayMsOf(position: number, { podPrograms }: Scenario): number {
  if (podPrograms.length > 0) return position * programStartIntervalMs;
  return position === initialRunCount - 1 ? lateStartMs : 0;
}

export class CleanRuns {
  /** The steps that look stuck in all initial runs. It is empty until those have finished. */
  stuckSteps: readonly StuckStep[] = [];
  readonly #deps: CleanRunsDeps;
  /** The long runs that have been started, by the index of their last step. */
  readonly #longRuns = new Map<number, Promise<LongRun>>();
  /** Those that `addLongRun` has already added to the baseline. */
  readonly #addedLongRuns = new Set<LongRun>();
  #finishedCount = 0;
  readonly #stepsWithReportedWait = new Set<Step>();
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
    const { steps } = settings.scenario;
    onProgress(`Running the scenario ${initialRunCount} times without faults`);
    const runs: Checkpoint[][] = [];
    let lateCause: Promise<StuckStep | undefined> | undefined;
    const performInitialRun = async (position: number): Promise<void> => {
      const delayMs = isParallel ? startDelayMsOf(position, settings.scenario) : 0;
      if (delayMs > 0) await sleep(settings.clock, delayMs, settings.signal);
      const finished = await this.#performSteps(steps, async (run, checkpoints) => {
        throwIfNothingToTest(run, checkpoints);
        const [unusedRule] = run.environment.programs?.describeUnusedRules() ?? [];
        if (unusedRule !== undefined) throw new OptionError('podProgram', unusedRule);
        await this.#deps.onInitialRunEnd(run);
        return checkpoints;
      });
      // The run has ended, so its Secrets are known, and progress may quote it.
      runs.push(finished);
      this.#finishedCount = runs.length;
      onProgress(`[${runs.length}/${initialRunCount}] clean run finished`);
      if (runs.length === 1) lateCause = this.#reportFirstRun(finished);
    };
    await Promise.all(
      Array.from({ length: initialRunCount }, (_, position) => performInitialRun(position)),
    );
    // A controller that polls less often than --quiet-period may have missed a whole step.
    const diagnosis = findShortSteps(runs, settings);
    if (diagnosis !== undefined) throw new DiagnosisError(diagnosis);
    const explained = await lateCause;
    this.stuckSteps = findStuckSteps(runs, settings.scenario).map((stuck) =>
      stuck.step === explained?.step ? explained : stuck,
    );
    return new Baseline(runs, settings.scenario);
  }

  /**
   * Prints what the controller did. If a step looks stuck without a cause although its Pods run, the
   * controller may be waiting for an answer from them. One more run then waits for its error.
   * @returns The step with the cause that this run has found. It never rejects.
   */
  async #reportFirstRun(checkpoints: readonly Checkpoint[]): Promise<StuckStep | undefined> {
    const { settings, onProgress } = this.#deps;
    const { steps } = settings.scenario;
    const stuckSteps = findStuckSteps([checkpoints], settings.scenario);
    for (const line of summarizeRun(checkpoints, steps, stuckSteps)) onProgress(line);

    const [first] = stuckSteps;
    if (first?.sign.type !== 'symptom' || first.step.conditions.length > 0) return undefined;
    const { step } = first;
    const index = steps.indexOf(step);
    const snapshot = checkpoints[index]?.snapshot;
    if (index === 0 || snapshot === undefined || !hasNewRunningPods(snapshot)) return undefined;
    const timeoutMs = Math.min(settings.timeoutMs, maxConnectionWaitMs);
    onProgress(`Waiting up to ${seconds(timeoutMs)} for the cause in ${describeStep(step)}`);
    // This run only adds an explanation, so its failure must not end the sweep.
    const sign = await this.#performSteps(steps.slice(0, index + 1), (run) =>
      waitForCause(run, step, timeoutMs),
    ).catch(() => undefined);
    if (sign === undefined) return undefined;
    for (const line of describeSign(sign)) onProgress(`  ${line}`);
    return { step, sign };
  }

  /** Prints the likely cause of an unmet wait at once, since its timeout is over a minute away. */
  readonly #reportUnmetWait = async (run: Run, step: Step): Promise<void> => {
    const { onProgress, learnSecrets } = this.#deps;
    const cause = await findCause(run, step);
    if (cause === undefined || this.#stepsWithReportedWait.has(step)) return;
    this.#stepsWithReportedWait.add(step);
    learnSecrets(run);
    onProgress(`The wait of ${describeStep(step)} is not met yet.`);
    for (const line of describeSign(cause)) onProgress(`  ${line}`);
  };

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
    const { step, checkpoints, state, longestPauseMs, evidence, cause } = longRun;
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
        ...(cause ? describeSign(cause) : []),
        cause
          ? `It paused for ${seconds(longestPauseMs)}. To test the work up to that point, ignore these fields:`
          : `It paused for ${seconds(longestPauseMs)}. Raise --quiet-period above that, add a wait step for the final state, or ignore these fields:`,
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
      const sign = await findCause(run, step);
      const cause = sign?.type === 'blocked' ? sign : undefined;
      return { step, checkpoints, state, longestPauseMs, evidence: collectEvidence(run), cause };
    });
  }

  async #recordInterruptedStep(run: Run, step: Step): Promise<void> {
    if (this.#interruptedStep !== undefined) return;
    const stillAwaited = await describeUnfinishedStep(run, step);
    const cause = await findCause(run, step);
    const details = [
      `One of them was still in ${describeStep(step)}.`,
      ...(cause ? describeSign(cause) : []),
      ...stillAwaited,
    ];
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
        for (const step of steps)
          checkpoints.push(await performCleanStep(run, step, this.#reportUnmetWait));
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
        if (error instanceof SetupError && error.line !== undefined) {
          const { details, line } = error;
          throw new DiagnosisError({ message, details, ...collectEvidence(run), log: [line] });
        }
        const cause = failedStep && (await findCause(run, failedStep));
        const details = [...(cause ? describeSign(cause) : []), ...error.details];
        throw new DiagnosisError({ message, details, ...collectEvidence(run) });
      }
    });
  }
}
