// Performs the three initial clean runs, and the long runs.
import assert from 'node:assert/strict';
import { sleep } from '../../../runtime/time/clock.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { Expectation } from '../compare/expectation.ts';
import type { Checkpoint } from '../compare/checkpoint.ts';
import { isStatusChange, type StatusChange } from '../compare/late-status.ts';
import {
  DiagnosisError,
  InconclusiveError,
  OptionError,
  SampleError,
  SetupError,
} from '../model/errors.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { ignoreFlagFor } from '../model/rule-flags.ts';
import { describeStep, type Scenario, type Step } from '../model/scenario.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { groupOf, type State } from '../model/state.ts';
import type { Evidence, SweepDiagnosis } from '../model/types.ts';
import { collectEvidence } from '../run/evidence.ts';
import type { RunPool } from '../run/run-pool.ts';
import type { Run } from '../run/run.ts';
import { cleanRunId, type Settings } from '../run/settings.ts';
import { seconds } from '../run/stopwatch.ts';
import { CleanProgress, type CleanProgressDeps } from './clean-progress.ts';
import { findShortSteps } from './clean-remarks.ts';
import {
  describeUnfinishedStep,
  findCause,
  performCleanStep,
  throwIfNothingToTest,
  waitForLateWrites,
} from './clean-step.ts';
import type { Sign } from './sign.ts';
import { listStuckObjects, waitForFinalizers, type StuckObject } from './stuck-finalizers.ts';
import { describeSigns, findStuckSteps, toStuckNote, type StuckStep } from './stuck-steps.ts';

export interface CleanRunsDeps extends CleanProgressDeps {
  readonly settings: Settings;
  readonly pool: RunPool;
  readonly isParallel: boolean;
  /** Is called when an initial run has finished its steps, while its cluster is still up. */
  readonly onInitialRunEnd: (run: Run) => Promise<void>;
  /** Is called with an object whose name holds the current time, such as the Job of a CronJob. */
  readonly onScheduledWork: (object: string) => void;
  readonly onNote: (note: SweepNote) => void;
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

function startDelayMsOf(position: number, { podPrograms }: Scenario): number {
  if (podPrograms.length > 0) return position * programStartIntervalMs;
  return position === initialRunCount - 1 ? lateStartMs : 0;
}

function toLateStatusNote(change: StatusChange, { step, longestPauseMs }: LongRun): SweepNote {
  const { object, field, expected, actual } = change;
  return {
    assumption: 'late-status',
    message: `${object}: ${field} changes from ${expected} to ${actual} after a pause of ${seconds(longestPauseMs)} in ${describeStep(step)}; assuming that both values are correct (a wait step would test that write too)`,
  };
}

export class CleanRuns {
  /** The steps that look stuck in all initial runs. It is empty until those have finished. */
  stuckSteps: readonly StuckStep[] = [];
  readonly #deps: CleanRunsDeps;
  /** The long runs that have been started, by the index of their last step. */
  readonly #longRuns = new Map<number, Promise<LongRun>>();
  /** Those that `addLongRun` has already added to the expectation. */
  readonly #addedLongRuns = new Set<LongRun>();
  #finishedCount = 0;
  readonly #progress: CleanProgress;
  /** The cause of the first interrupted run's wait, kept for `explainSpentBudget`. */
  #interruptedStep: Explanation | undefined;

  constructor(deps: CleanRunsDeps) {
    this.#deps = deps;
    this.#progress = new CleanProgress(deps);
  }

  /**
   * Performs the initial runs.
   * @throws DiagnosisError if the controller does not get through the scenario.
   */
  async createExpectation(): Promise<Expectation> {
    const { settings, isParallel, onProgress } = this.#deps;
    onProgress(`Running the scenario ${initialRunCount} times without faults`);
    const runs: Checkpoint[][] = [];
    const performInitialRun = async (position: number): Promise<void> => {
      const delayMs = isParallel ? startDelayMsOf(position, settings.scenario) : 0;
      if (delayMs > 0) await sleep(settings.clock, delayMs, settings.signal);
      runs.push(await this.#performInitialRun());
      this.#finishedCount = runs.length;
      onProgress(`[${runs.length}/${initialRunCount}] clean run finished`);
    };
    await Promise.all(
      Array.from({ length: initialRunCount }, (_, position) => performInitialRun(position)),
    );
    // A controller that polls less often than --quiet-period may have missed a whole step.
    const diagnosis = findShortSteps(runs, settings);
    if (diagnosis !== undefined) throw new DiagnosisError(diagnosis);
    const explained = this.#progress.explainedStep;
    this.stuckSteps = findStuckSteps(runs, settings.scenario).map((stuck) =>
      stuck.step === explained?.step ? explained : stuck,
    );
    this.#throwIfFaultsTestNothing();
    return new Expectation(runs, settings.scenario);
  }

  #throwIfFaultsTestNothing(): void {
    const stuck = this.stuckSteps.find(
      (it) => it.sign.endsSweep === true && !this.#deps.isAcceptedNote(toStuckNote(it)),
    );
    if (stuck === undefined) return;
    // The diagnosis takes the place of the notes.
    this.stuckSteps = [];
    throw new DiagnosisError({
      message: `without any fault, in ${describeStep(stuck.step)}: ${stuck.sign.reason}`,
      details: [
        ...describeSigns(stuck.sign),
        'If this is the intended result, pass --accept clean-runs-stuck.',
      ],
      requests: [],
      log: [],
    });
  }

  async #performInitialRun(): Promise<Checkpoint[]> {
    const { settings, onInitialRunEnd } = this.#deps;
    const finished = await this.#withRun(async (run, perform, checkpoints) => {
      for (const step of settings.scenario.steps) {
        await perform(step);
        if ((await this.#progress.reportStep(run, step, checkpoints)) === 'waited') return 'waited';
      }
      throwIfNothingToTest(run, checkpoints);
      const [unusedRule] = run.environment.programs?.describeUnusedRules() ?? [];
      if (unusedRule !== undefined) throw new OptionError('podProgram', unusedRule);
      await onInitialRunEnd(run);
      return checkpoints;
    });
    return finished === 'waited' ? this.#performInitialRun() : finished;
  }

  /**
   * Returns the objects whose finalizers the controller does not remove by the end of the scenario.
   * It performs one more run if an initial run has ended with such an object.
   */
  async findStuckFinalizers(
    expectation: Expectation,
  ): Promise<(StuckObject & { readonly evidence: Evidence })[]> {
    const { settings, pool, onProgress, isAcceptedNote } = this.#deps;
    const steps = settings.scenario.steps.filter(({ isRecreation }) => isRecreation !== true);
    const listStuck = (snapshot: Snapshot): StuckObject[] =>
      listStuckObjects(snapshot, expectation, settings).filter(
        ({ message }) => !isAcceptedNote({ assumption: 'still-terminating', message }),
      );
    const [suspect] = expectation
      .checkpoints(steps.length - 1)
      .flatMap(({ snapshot }) => listStuck(snapshot));
    if (suspect === undefined) return [];
    onProgress(
      `${suspect.message}; waiting for up to ${seconds(settings.timeoutMs)} in one more run`,
    );
    return this.#withRun(async (run, perform) => {
      for (const step of steps) await perform(step);
      const stuck = await waitForFinalizers(run, listStuck);
      if (stuck.length > 0) pool.keepFailed(run, cleanRunId);
      const evidence = collectEvidence(run, run.stepStartId);
      return stuck.map((it) => ({ ...it, evidence }));
    });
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
  startLongRun(expectation: Expectation, stepIndex: number): Promise<LongRun> {
    return getOrCompute(this.#longRuns, stepIndex, () =>
      this.#performLongRun(expectation, stepIndex),
    );
  }

  /**
   * Adds the long run of a step to the expectation, once.
   * @throws DiagnosisError if it shows that the initial runs ended the step too early.
   */
  async addLongRun(expectation: Expectation, stepIndex: number): Promise<void> {
    const longRun = await this.startLongRun(expectation, stepIndex);
    if (this.#addedLongRuns.has(longRun)) return;
    this.#addedLongRuns.add(longRun);
    const { step, checkpoints, state, longestPauseMs, evidence, cause } = longRun;
    const lateChanges = expectation.addLongRun(checkpoints, state);
    if (lateChanges.length === 0) return;
    if (cause === undefined && lateChanges.every(isStatusChange)) {
      for (const change of lateChanges) this.#deps.onNote(toLateStatusNote(change, longRun));
      return;
    }
    // A new Job of a CronJob, for example, is due to the time and is not late work of the step.
    const scheduled = lateChanges.find(({ object }) => groupOf(state, object).isScheduled);
    if (scheduled !== undefined) {
      this.#deps.onScheduledWork(scheduled.object);
      return;
    }
    throw new DiagnosisError({
      message: `without any fault: the controller went on with ${describeStep(step)} after a pause of more than ${seconds(this.#deps.settings.quietMs)}`,
      details: [
        ...(cause ? describeSigns(cause) : []),
        cause
          ? `It paused for ${seconds(longestPauseMs)}. To test the work up to that point, ignore these fields:`
          : `It paused for ${seconds(longestPauseMs)}. Raise --quiet-period above that, add a wait step for the final state, or ignore these fields:`,
        ...lateChanges.map((change) => `${change.message} (${ignoreFlagFor(change)})`),
      ],
      ...evidence,
    });
  }

  #performLongRun(expectation: Expectation, stepIndex: number): Promise<LongRun> {
    const { scenario, timeoutMs } = this.#deps.settings;
    const step = scenario.steps[stepIndex];
    assert(step);
    return this.#withRun(async (run, perform, checkpoints) => {
      run.expectation = expectation;
      for (const earlier of scenario.steps.slice(0, stepIndex + 1)) await perform(earlier);
      const { snapshot, longestPauseMs } = await waitForLateWrites(run, timeoutMs);
      const state = expectation.normalize(snapshot);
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
      ...(cause ? describeSigns(cause) : []),
      ...stillAwaited,
    ];
    this.#interruptedStep = { details, ...collectEvidence(run, run.stepStartId) };
  }

  /** Calls `use` with a new run. Its `perform` performs a step, and adds to `checkpoints`. */
  #withRun<T>(
    use: (
      run: Run,
      perform: (step: Step) => Promise<void>,
      checkpoints: Checkpoint[],
    ) => Promise<T>,
  ): Promise<T> {
    const { pool, settings } = this.#deps;
    // It goes to the front of the queue, because runs with a fault wait for its result.
    const withoutFault = { id: cleanRunId, isUrgent: true };
    return pool.withRun(withoutFault, async (run) => {
      const checkpoints: Checkpoint[] = [];
      const startedSteps: Step[] = [];
      const perform = async (step: Step): Promise<void> => {
        startedSteps.push(step);
        checkpoints.push(await performCleanStep(run, step, this.#progress));
      };
      try {
        return await use(run, perform, checkpoints);
      } catch (error) {
        const failedStep = startedSteps[checkpoints.length];
        if (settings.signal.aborted) {
          if (failedStep !== undefined) await this.#recordInterruptedStep(run, failedStep);
          throw error;
        }
        if (!(error instanceof InconclusiveError)) throw error;
        pool.keepFailed(run, cleanRunId);
        throw await diagnose(error, run, failedStep);
      }
    });
  }
}

/** Explains why a run without a fault has failed, with the evidence that fits the kind of error. */
async function diagnose(
  error: InconclusiveError,
  run: Run,
  failedStep: Step | undefined,
): Promise<DiagnosisError> {
  const place = failedStep === undefined ? '' : `, in ${describeStep(failedStep)}`;
  const message = `without any fault${place}: ${error.message}`;
  if (error instanceof SampleError)
    return new DiagnosisError({
      message,
      details: error.details,
      requests: [],
      log: error.log,
    });
  if (error instanceof SetupError && error.line !== undefined) {
    const { details, line } = error;
    return new DiagnosisError({ message, details, ...collectEvidence(run), log: [line] });
  }
  const cause = failedStep && (await findCause(run, failedStep));
  const details = [...(cause ? describeSigns(cause) : []), ...error.details];
  return new DiagnosisError({ message, details, ...collectEvidence(run) });
}
