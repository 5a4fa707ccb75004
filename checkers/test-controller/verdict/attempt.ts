// Performs one attempt at a planned run. After each step, it waits until the state matches the
// expectation. A step that still differs at the timeout, or in a way that cannot be undone, ends the
// attempt with a deviation.
//
// This file gathers the observations. compare-step.ts finds the differences, and verdict.ts decides
// whether to keep waiting.
import assert from 'node:assert/strict';
import type { Expectation } from '../compare/expectation.ts';
import { isWriteOfNextStep } from '../compare/compare-work.ts';
import {
  MissedFaultError,
  type ActiveFault,
  type FaultContext,
  type MissedFault,
} from '../faults/fault-context.ts';
import type { PlannedRun } from '../faults/fault.ts';
import { isAccepted, type AcceptRule } from '../model/acceptance.ts';
import { isIrreversible, messagesOf, type Subject } from '../model/difference.ts';
import { InconclusiveError } from '../model/errors.ts';
import { resourceNameOf } from '../model/request-records.ts';
import { describeStep, type Step } from '../model/scenario.ts';
import type { State } from '../model/state.ts';
import { unmetConditions } from '../run/actions.ts';
import type { Exit } from '../run/controller-process.ts';
import { collectEvidence, summarizeNotableRequests } from '../run/evidence.ts';
import type { Run } from '../run/run.ts';
import { seconds, Stopwatch } from '../run/stopwatch.ts';
import {
  errorsIn,
  downgradedTo,
  type DowngradedDifference,
  type RatedDifference,
} from './assumptions.ts';
import { compareStep, type StepResult } from './compare-step.ts';
import { selectShown, type Deviation, type Suspicion } from './deviation.ts';
import { VariationError } from './variation-error.ts';
import {
  judgeStep,
  minQuietMs,
  phaseOf,
  shortTimeoutMs,
  summarize,
  type Limits,
  type Observation,
  type StepVerdict,
} from './verdict.ts';

export type AttemptResult =
  /** `exit` is defined if the controller exited by itself, and recovered after its restart. */
  | { readonly type: 'passed'; readonly exit?: Exit | undefined }
  | { readonly type: 'deviated'; readonly deviation: Deviation }
  | { readonly type: 'inconclusive'; readonly error: InconclusiveError }
  | MissedFault;

interface AttemptOptions {
  readonly expectation: Expectation;
  readonly planned: PlannedRun;
  /** The idle time that the controller has to recover, on top of what a step normally takes. */
  readonly timeoutMs: number;
  /** Whether to also report work that only the clean runs did (`--faults skipped-work`). */
  readonly checksSkippedWork: boolean;
  /** The warnings that the user has accepted with --accept. */
  readonly accept: readonly AcceptRule[];
  /** Is called when the state has differed for a whole --quiet-period, but the wait goes on. */
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
  /** Returns the ID of a run in which the same differences have lasted for the whole timeout. */
  readonly findPrecedent?: (suspicion: Suspicion) => string | undefined;
}

/** Is used in the steps before and after the fault. It counts as fired, so no step waits for it. */
const noFault: ActiveFault = { hasFired: () => true, requiredQuietMs: minQuietMs };

/** A state, and what its differences from the clean runs mean. */
interface ComparedState {
  readonly result: StepResult;
  readonly differences: readonly RatedDifference[];
}

/** Where the run stood when its fault began. A finding shows only later requests and log lines. */
interface BeforeFault {
  lastRequestId: number;
  logLineCount: number;
  rejectionCount: number;
  /** Only a fault that acts when its step is finished, such as `restart`, records the state. */
  state?: State;
}

export class Attempt {
  /** The warnings and notes about the steps that have passed. */
  readonly remarks: DowngradedDifference[] = [];
  /** The objects and fields that differed at the end of a step, as an error, a warning or a note. */
  readonly subjects: Subject[] = [];
  readonly #run: Run;
  readonly #options: AttemptOptions;
  /** `options.planned` once its fault has been applied, and undefined until then. */
  #appliedPlan: PlannedRun | undefined;
  /** Further lines for a finding, such as the old data that the fault showed the controller. */
  #faultDetails: readonly string[] = [];
  readonly #beforeFault: BeforeFault = { lastRequestId: 0, logLineCount: 0, rejectionCount: 0 };
  /** The latest state. It is valid until `Run.activity` changes, as it does after a write. */
  #cached: { readonly activity: string; readonly state: State } | undefined;

  constructor(run: Run, options: AttemptOptions) {
    this.#run = run;
    this.#options = options;
    run.expectation = options.expectation;
  }

  async perform(): Promise<AttemptResult> {
    try {
      return await this.#performSteps();
    } catch (error) {
      if (this.#run.settings.signal.aborted) throw error;
      if (error instanceof MissedFaultError) return error.result;
      if (error instanceof InconclusiveError) return { type: 'inconclusive', error };
      throw error;
    }
  }

  /** Performs the steps before the fault, the fault, and the steps after it, until one does not pass. */
  async #performSteps(): Promise<AttemptResult> {
    const run = this.#run;
    const { planned } = this.#options;
    const { steps } = run.settings.scenario;
    for (const [stepIndex, step] of steps.slice(0, planned.index).entries())
      await this.#performCleanStep(stepIndex, step);

    // The fault itself performs the steps from `planned.index` to `planned.endIndex`.
    const fault = await this.#applyFault(planned);
    this.#appliedPlan = planned;
    this.#faultDetails = fault.faultDetails ?? planned.faultDetails ?? [];

    // The last of those steps must now end as in the clean runs. So must each later one, in case the
    // fault has a delayed effect.
    for (const [stepIndex, step] of steps.entries()) {
      if (stepIndex < planned.endIndex) continue;
      const isAfterFault = stepIndex > planned.endIndex;
      // The recreation step is performed only by the runs whose fault is in it.
      if (isAfterFault && (planned.fault.stopsAfterItsStep === true || step.isRecreation === true))
        break;
      if (isAfterFault) await run.perform(step);
      const result = await this.#waitForRecovery(stepIndex, step, isAfterFault ? noFault : fault);
      if (result.type !== 'passed') return result;
      // The fault's rules in the API server must not affect the next step.
      for (const rule of run.environment.controls.faults()) rule.remove();
      // A difference that was only a warning or a note may still do harm in a later step.
      if (stepIndex === planned.lastIndex && this.subjects.length === 0) break;
    }
    return { type: 'passed', exit: run.controller.exits[0] };
  }

  /**
   * Performs a step without a fault, and waits until it has the result of the clean runs.
   * @throws VariationError, which is an InconclusiveError, if it ends with another result.
   */
  async #performCleanStep(stepIndex: number, step: Step): Promise<void> {
    await this.#run.perform(step);
    const result = await this.#waitForRecovery(stepIndex, step, noFault);
    if (result.type !== 'deviated') return;
    throw new VariationError(
      'the run differed from the clean runs before the fault',
      result.deviation,
    );
  }

  #applyFault(planned: PlannedRun): Promise<ActiveFault> {
    const run = this.#run;
    const { expectation } = this.#options;
    const { index: stepIndex, endIndex, step } = planned;
    // Step 0 starts the controller.
    const startUpMs = expectation.maxCost(0).idleMs;
    this.#beforeFault.lastRequestId = run.tracker.lastId;
    this.#beforeFault.logLineCount = run.controller.lineCount;
    this.#beforeFault.rejectionCount = run.tracker.rejectionCount;
    const context: FaultContext = {
      run,
      planned,
      steps: run.settings.scenario.steps.slice(stepIndex, endIndex + 1),
      cleanIdleMs: startUpMs + expectation.maxCost(stepIndex).idleMs,
      finishStep: () => this.#performCleanStep(stepIndex, step),
      recordState: async () => {
        this.#beforeFault.lastRequestId = run.tracker.lastId;
        this.#beforeFault.state = await this.#currentState();
        return this.#beforeFault.state;
      },
      isReady: () => this.#isControllerReady(),
    };
    return planned.fault.apply(context, planned.params);
  }

  #limitsOf(stepIndex: number, fault: ActiveFault): Limits {
    // A fault can perform several steps without waiting in between. Its last step is then allowed
    // the time and the writes of all of them.
    const plan = this.#appliedPlan;
    const isLastStepOfFault = stepIndex === plan?.endIndex;
    const firstIndex = isLastStepOfFault ? plan.index : stepIndex;
    // This is the most idle time and the most writes that the clean runs needed for these steps.
    const usual = this.#options.expectation.maxCost(firstIndex, stepIndex);
    // Before the fault, there is nothing to recover from.
    const extraMs = this.#appliedPlan ? this.#options.timeoutMs : this.#run.settings.quietMs;
    return {
      timeoutMs: usual.idleMs + extraMs,
      requiredQuietMs: fault.requiredQuietMs,
      // Recovery may repeat some work, so only a multiple of the usual writes suggests a loop.
      maxWrites: 5 * usual.writeCount + 20,
    };
  }

  /**
   * Long simulated timers are held back, but a recovery may need one, such as the end of
   * a Pod's grace period. So after a timeout, the controller gets a second wait in which they fire.
   * If that fails too, the first result counts, because the clean runs have not reached those timers.
   */
  async #waitForRecovery(
    stepIndex: number,
    step: Step,
    fault: ActiveFault,
  ): Promise<AttemptResult> {
    const first = await this.#waitForVerdict(stepIndex, step, fault);
    const hasTimedOut =
      first.type === 'deviated' && first.deviation.observation.phase === 'timed-out';
    if (!hasTimedOut || !this.#run.hasOverdueTimer) return first;
    this.#run.timers.release();
    const second = await this.#waitForVerdict(stepIndex, step, fault);
    return second.type === 'passed' ? second : first;
  }

  async #waitForVerdict(stepIndex: number, step: Step, fault: ActiveFault): Promise<AttemptResult> {
    const run = this.#run;
    const limits = this.#limitsOf(stepIndex, fault);
    const stopwatch = new Stopwatch(run);
    let compared: ComparedState | undefined;
    for (;;) {
      await run.tick();
      stopwatch.throwIfBusyTooLong(limits.timeoutMs);
      const phase = phaseOf(stopwatch, limits);
      // The state is compared once nothing has happened for a while (`quiet`), or at the timeout.
      if (phase === 'working') continue;
      // A controller that is still starting is quiet too, but has not done its work yet.
      if (phase === 'quiet' && !this.#isControllerReady()) continue;
      compared = await this.#compareIfChanged(stepIndex, step, compared);
      const observation = this.#observe(phase, compared, fault, stopwatch);
      const verdict = judgeStep(observation);
      if (verdict.type !== 'wait') return this.#concludeStep(verdict, observation, compared);
      const isAfterFault = this.#appliedPlan !== undefined && observation.fault === 'fired';
      if (!isAfterFault || !this.#hasQuietPeriodPassed()) continue;
      const suspicion = { stepIndex, observation, hasFailedWrite: this.#hasFailedWrite() };
      this.#options.onSuspicion?.(suspicion);
      if (Math.min(stopwatch.idleMs, stopwatch.quietForMs) < shortTimeoutMs) continue;
      const precedentId = this.#options.findPrecedent?.(suspicion);
      if (precedentId !== undefined)
        return this.#followPrecedent(precedentId, observation, compared);
    }
  }

  /** Ends the step as if its timeout had passed. */
  #followPrecedent(
    precedentId: string,
    latest: Observation,
    compared: ComparedState,
  ): AttemptResult {
    const observation: Observation = {
      ...latest,
      phase: 'timed-out',
      hasResumed: this.#hasResumed(),
    };
    const verdict = judgeStep(observation);
    assert(verdict.type !== 'wait');
    const result = this.#concludeStep(verdict, observation, compared);
    if (result.type !== 'deviated') return result;
    const summary = `the same differences as in ${precedentId}`;
    return { type: 'deviated', deviation: { ...result.deviation, summary, precedentId } };
  }

  #hasFailedWrite(): boolean {
    return this.#run.tracker.rejectionCount > this.#beforeFault.rejectionCount;
  }

  /** Records what differed, and turns the step's verdict into a result. */
  #concludeStep(
    verdict: Exclude<StepVerdict, { type: 'wait' }>,
    observation: Observation,
    compared: ComparedState,
  ): AttemptResult {
    const { differences, result } = compared;
    this.subjects.push(...differences);
    switch (verdict.type) {
      case 'never-fired':
        return { type: 'never-fired', isOptional: differences.length === 0 };
      case 'never-ready':
        throw new InconclusiveError('the controller did not start its watches again');
      case 'passed':
        if (this.#appliedPlan !== undefined)
          this.remarks.push(...downgradedTo('warning', differences));
        this.remarks.push(...downgradedTo('note', differences));
        return { type: 'passed' };
      case 'warning':
        return { type: 'deviated', deviation: this.#describe('warning', observation, compared) };
      case 'finding':
        this.#throwIfStepEndedEarly(result.stepIndex, observation);
        return {
          type: 'deviated',
          deviation: this.#describe(verdict.finding, observation, compared),
        };
    }
  }

  async #compareIfChanged(
    stepIndex: number,
    step: Step,
    previous: ComparedState | undefined,
  ): Promise<ComparedState> {
    const state = await this.#currentState();
    // A step's wait conditions are checked every time, because they may read a field that the
    // state leaves out.
    if (previous?.result.state === state && step.conditions.length === 0) return previous;
    const result: StepResult = {
      stepIndex,
      state,
      unmetConditions: await unmetConditions(this.#run, step),
      planned: this.#appliedPlan,
      stateBeforeFault: this.#beforeFault.state,
      requestsSinceFault: this.#run.requests(this.#beforeFault.lastRequestId),
      checksSkippedWork: this.#options.checksSkippedWork,
    };
    return { result, differences: compareStep(result, this.#options.expectation) };
  }

  #hasQuietPeriodPassed(): boolean {
    return this.#run.quietForMs >= this.#run.settings.quietMs;
  }

  #observe(
    phase: Observation['phase'],
    { differences }: ComparedState,
    fault: ActiveFault,
    stopwatch: Stopwatch,
  ): Observation {
    const hasTimedOut = phase === 'timed-out' || phase === 'write-loop';
    const whyNotFired = this.#hasQuietPeriodPassed() ? 'overdue' : 'pending';
    const whyNotReady = stopwatch.isCrashLooping ? 'crash-looping' : 'starting';
    return {
      phase,
      fault: fault.hasFired() ? 'fired' : whyNotFired,
      controller: this.#isControllerReady() ? 'ready' : whyNotReady,
      // Only a verdict at the timeout needs this, and reading all requests at each tick is costly.
      hasResumed: hasTimedOut && this.#hasResumed(),
      errors: errorsIn(differences),
      // There is no need to wait for the controller to correct what the user has accepted.
      warnings: downgradedTo('warning', differences).filter(
        ({ assumption, remark }) => !isAccepted(this.#options.accept, assumption, remark),
      ),
    };
  }

  /** Whether the controller has changed something since the last request that a fault affected. */
  #hasResumed(): boolean {
    const lastChangeOrFault = this.#run
      .requests(this.#beforeFault.lastRequestId)
      .findLast(({ changed, fault }) => changed === true || fault !== undefined);
    if (lastChangeOrFault === undefined) return false;
    // If no fault affected that request, it is a change, and it came after every affected one.
    return lastChangeOrFault.fault === undefined;
  }

  /** A snapshot lists every written kind, so it is reused until something happens. */
  async #currentState(): Promise<State> {
    const { activity } = this.#run;
    if (this.#cached?.activity !== activity) {
      const state = this.#options.expectation.normalize(await this.#run.snapshot());
      this.#cached = { activity, state };
    }
    return this.#cached.state;
  }

  /** Whether the controller has opened its usual watches. Until then, its silence means nothing. */
  #isControllerReady(): boolean {
    const run = this.#run;
    const watched = new Set(run.tracker.watches().map(resourceNameOf));
    return (
      run.controller.isRunning &&
      run.tracker.isConnected &&
      this.#options.expectation.watchedResources.every((resource) => watched.has(resource))
    );
  }

  /**
   * An error of type `write` says that the controller wrote merely because it was restarted. But if
   * --quiet-period is too short, the step ends while work is left, and the write is just that work.
   * A clean run then shows the same write in its next step.
   * @throws InconclusiveError if a clean run made the same writes, only one step later.
   */
  #throwIfStepEndedEarly(stepIndex: number, { errors }: Observation): void {
    const writes = errors.filter(({ type }) => type === 'write');
    if (writes.length === 0) return;
    const cleanStates = this.#options.expectation.statesOfFirstRun;
    if (!writes.every((write) => isWriteOfNextStep(write, cleanStates, stepIndex))) return;
    const { quietMs } = this.#run.settings;
    throw new InconclusiveError(
      `the clean runs made the same writes one step later, so steps may end too early; raise --quiet-period above ${seconds(quietMs)}`,
      messagesOf(writes),
    );
  }

  #describe(
    type: Deviation['type'],
    observation: Observation,
    { result, differences }: ComparedState,
  ): Deviation {
    const run = this.#run;
    const { lastRequestId, logLineCount } = this.#beforeFault;
    const shown = selectShown(observation.errors, observation.warnings);
    // If the controller keeps writing, the correctable differences depend on the moment at which the
    // wait ended. Its writes are shown in their place.
    const lines =
      type === 'never-at-rest'
        ? [
            ...messagesOf(shown.filter(isIrreversible)),
            ...summarizeNotableRequests(run, lastRequestId),
          ]
        : messagesOf(shown);
    return {
      stepIndex: result.stepIndex,
      observation,
      hasFailedWrite: this.#hasFailedWrite(),
      stepResult: result,
      type,
      summary: this.#summarize(result.stepIndex, type, observation),
      subjects: shown,
      differences: lines,
      warnings: downgradedTo('warning', differences),
      faultDetails: this.#faultDetails,
      ...collectEvidence(run, lastRequestId, {
        objects: shown.map(({ object }) => object),
        cleanLogs: this.#options.expectation.runs[0]?.map(({ log }) => log),
        earlierLines: logLineCount,
      }),
    };
  }

  /** Returns a line such as `no recovery within 70 s, at the end of step 3 (delete the samples)`. */
  #summarize(stepIndex: number, type: Deviation['type'], observation: Observation): string {
    const { settings, controller } = this.#run;
    const lastExit = controller.exits.at(-1)?.description;
    const { timeoutMs } = this.#options;
    const findingType = type === 'warning' ? 'different-end-state' : type;
    const summary = summarize(findingType, observation, { timeoutMs, lastExit });
    const step = settings.scenario.steps[stepIndex];
    const isAtOtherStep =
      this.#appliedPlan && step !== undefined && step !== this.#appliedPlan.step;
    return isAtOtherStep ? `${summary}, at the end of ${describeStep(step)}` : summary;
  }
}
