// Performs the steps of the test scenario once, with one fault, such as a crash after a certain
// write. After each step, it waits until the cluster's state matches the baseline, which holds the
// states of the clean runs (those without a fault). A step that still differs at the timeout, or in
// a way that cannot be undone, ends the run with a `Deviation`.
//
// This file gathers the observations. compare-step.ts finds the differences, and verdict.ts decides
// whether to keep waiting. Times are idle time, in which the controller could act but does not; see
// idle-time.ts.
import type { Baseline } from '../compare/baseline.js';
import { isWriteOfNextStep } from '../compare/compare-work.js';
import { NeverFiredError, OptionalWriteError, type ActiveFault } from '../faults/fault-context.js';
import { applyFault } from '../faults/faults.js';
import type { PlannedRun } from '../faults/planned-run.js';
import { isAccepted, type AcceptRule, type NoteType } from '../model/acceptance.js';
import { messagesOf, type Difference, type Subject } from '../model/difference.js';
import { InconclusiveError } from '../model/errors.js';
import { resourceNameOf } from '../model/request-records.js';
import { describeStep, type Step } from '../model/scenario.js';
import type { State } from '../model/state.js';
import { unmetConditions } from '../run/actions.js';
import { collectEvidence, summarizeNotableRequests } from '../run/evidence.js';
import type { Run } from '../run/run.js';
import { seconds, Stopwatch } from '../run/stopwatch.js';
import type { Classification, Remark } from './assumptions.js';
import { compareStep, type StepResult } from './compare-step.js';
import { createDeviation, createSuspicion, type Deviation, type Suspicion } from './deviation.js';
import { VariationError } from './variation-error.js';
import {
  judgeStep,
  minQuietMs,
  phaseOf,
  summarize,
  type Limits,
  type Observation,
  type StepVerdict,
} from './verdict.js';

export interface FaultRunOptions {
  readonly baseline: Baseline;
  /** The fault to inject. Without one, the run only verifies that the baseline still holds. */
  readonly planned: PlannedRun | undefined;
  /** The idle time that the controller has to recover, on top of what a step normally takes. */
  readonly timeoutMs: number;
  /** Whether to also report work that only the clean runs did (`--faults skipped-work`). */
  readonly checksSkippedWork: boolean;
  /** The warnings that the user has accepted with --accept. */
  readonly accept: readonly AcceptRule[];
  /** Is called when the state has differed for a whole --quiet-period, but the wait goes on. */
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
}

/** Is used in the steps before and after the fault. It counts as fired, so no step waits for it. */
const noFault: ActiveFault = { hasFired: () => true, requiredQuietMs: minQuietMs };

/** A state, and what its differences from the clean runs mean. */
interface ComparedState extends Classification {
  readonly state: State;
}

/** Where the run stood when its fault began. A finding shows only later requests and log lines. */
interface BeforeFault {
  lastRequestId: number;
  logLineCount: number;
  /** Only a fault that acts when its step is finished, such as `restart`, records the state. */
  state?: State;
}

export class FaultRun {
  /** The warnings and notes about the steps that have passed. */
  readonly warnings: Remark[] = [];
  readonly notes: Remark<NoteType>[] = [];
  /** The objects and fields that differed at the end of a step, as an error, a warning or a note. */
  readonly subjects: Subject[] = [];
  readonly #run: Run;
  readonly #options: FaultRunOptions;
  /** `options.planned` once its fault has been applied, and undefined until then. */
  #appliedPlan: PlannedRun | undefined;
  /** Further lines for a finding, such as the old data that the fault showed the controller. */
  #faultDetails: readonly string[] = [];
  readonly #beforeFault: BeforeFault = { lastRequestId: 0, logLineCount: 0 };
  /** The latest state. It is valid until `Run.activity` changes, as it does after a write. */
  #cached: { readonly activity: string; readonly state: State } | undefined;

  constructor(run: Run, options: FaultRunOptions) {
    this.#run = run;
    this.#options = options;
  }

  /**
   * Performs the steps before the fault, the fault, and the steps after it. Returns the first deviation.
   * @throws InconclusiveError if the run deviates before the fault, or the fault never fires.
   */
  async perform(): Promise<Deviation | undefined> {
    const run = this.#run;
    const { planned } = this.#options;
    const { steps } = run.settings.scenario;
    const stepsBeforeFault = planned === undefined ? steps : steps.slice(0, planned.index);
    for (const [stepIndex, step] of stepsBeforeFault.entries())
      await this.#performCleanStep(stepIndex, step);
    if (planned === undefined) return undefined;

    // The fault itself performs the steps from `planned.index` to `planned.endIndex`.
    const fault = await this.#applyFault(planned);
    this.#appliedPlan = planned;
    this.#faultDetails = fault.details ?? planned.details ?? [];

    // The last of those steps, and each later one, must now end as in the clean runs.
    for (const [stepIndex, step] of steps.entries()) {
      if (stepIndex < planned.endIndex) continue;
      let deviation: Deviation | undefined;
      if (stepIndex === planned.endIndex) {
        // The fault has already performed this step, so only its result is left to check.
        deviation = await this.#waitForVerdict(stepIndex, step, fault);
      } else {
        if (!continuesWith(planned, step)) break;
        await run.perform(step);
        deviation = await this.#waitForVerdict(stepIndex, step, noFault);
      }
      if (deviation !== undefined) return deviation;
      // The fault's rules in the API server must not affect the next step.
      for (const rule of run.environment.controls.faults()) rule.remove();
    }
    return undefined;
  }

  /**
   * Performs a step without a fault, and waits until it has the result of the clean runs.
   * @throws VariationError, which is an InconclusiveError, if it ends with another result.
   */
  async #performCleanStep(stepIndex: number, step: Step): Promise<void> {
    await this.#run.perform(step);
    const deviation = await this.#waitForVerdict(stepIndex, step, noFault);
    if (deviation === undefined) return;
    throw new VariationError('the run differed from the clean runs before the fault', deviation);
  }

  #applyFault(planned: PlannedRun): Promise<ActiveFault> {
    const run = this.#run;
    const { baseline } = this.#options;
    const { type, index: stepIndex, endIndex, step } = planned;
    // Step 0 starts the controller.
    const startUpMs = baseline.maxCost(0).idleMs;
    this.#beforeFault.lastRequestId = run.tracker.lastId;
    this.#beforeFault.logLineCount = run.controller.lineCount;
    return applyFault[type]({
      run,
      planned,
      steps: run.settings.scenario.steps.slice(stepIndex, endIndex + 1),
      cleanIdleMs: startUpMs + baseline.maxCost(stepIndex).idleMs,
      finishStep: () => this.#performCleanStep(stepIndex, step),
      recordState: async () => {
        this.#beforeFault.lastRequestId = run.tracker.lastId;
        this.#beforeFault.state = await this.#currentState();
        return this.#beforeFault.state;
      },
      isReady: () => this.#isControllerReady(),
    });
  }

  #limitsOf(stepIndex: number, fault: ActiveFault): Limits {
    // A fault can perform several steps without waiting in between. Its last step is then allowed
    // the time and the writes of all of them.
    const plan = this.#appliedPlan;
    const isLastStepOfFault = stepIndex === plan?.endIndex;
    const firstIndex = isLastStepOfFault ? plan.index : stepIndex;
    // This is the most idle time and the most writes that the clean runs needed for these steps.
    const usual = this.#options.baseline.maxCost(firstIndex, stepIndex);
    // Before the fault, there is nothing to recover from.
    const extraMs = this.#appliedPlan ? this.#options.timeoutMs : this.#run.settings.quietMs;
    return {
      timeoutMs: usual.idleMs + extraMs,
      requiredQuietMs: fault.requiredQuietMs,
      // Recovery may repeat some work, so only a multiple of the usual writes suggests a loop.
      maxWrites: 5 * usual.writeCount + 20,
    };
  }

  /** Waits until the step has a verdict, and returns undefined if it has passed. */
  async #waitForVerdict(
    stepIndex: number,
    step: Step,
    fault: ActiveFault,
  ): Promise<Deviation | undefined> {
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
      if (verdict.type !== 'wait')
        return this.#concludeStep(stepIndex, verdict, observation, compared);
      const isAfterFault = this.#appliedPlan !== undefined && observation.fault === 'fired';
      if (isAfterFault && this.#hasQuietPeriodPassed())
        this.#options.onSuspicion?.(createSuspicion(stepIndex, observation));
    }
  }

  /** Records what differed, and returns the step's deviation, or undefined if it has passed. */
  #concludeStep(
    stepIndex: number,
    verdict: Exclude<StepVerdict, { type: 'wait' }>,
    observation: Observation,
    compared: ComparedState,
  ): Deviation | undefined {
    this.subjects.push(...differencesOf(compared));
    switch (verdict.type) {
      case 'never-fired':
        throw differencesOf(compared).length === 0
          ? new OptionalWriteError()
          : new NeverFiredError();
      case 'never-ready':
        throw new InconclusiveError('the controller did not start its watches again');
      case 'passed':
        if (this.#appliedPlan !== undefined) this.warnings.push(...compared.warnings);
        this.notes.push(...compared.notes);
        return undefined;
      case 'warning':
        return this.#createDeviation(stepIndex, 'warning', observation, compared);
      case 'finding':
        this.#throwIfStepEndedEarly(stepIndex, observation);
        return this.#createDeviation(stepIndex, verdict.finding, observation, compared);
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
    if (previous?.state === state && step.conditions.length === 0) return previous;
    const unmet = await unmetConditions(this.#run, step);
    return this.#compare({ stepIndex, state, unmetConditions: unmet });
  }

  #hasQuietPeriodPassed(): boolean {
    return this.#run.quietForMs >= this.#run.settings.quietMs;
  }

  #observe(
    phase: Observation['phase'],
    { errors, warnings }: Classification,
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
      errors,
      // There is no need to wait for the controller to correct what the user has accepted.
      warnings: warnings
        .filter(({ type, message }) => !isAccepted(this.#options.accept, type, message))
        .map(({ difference }) => difference),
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
      const state = this.#options.baseline.normalize(await this.#run.snapshot());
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
      this.#options.baseline.watchedResources.every((resource) => watched.has(resource))
    );
  }

  #compare(result: StepResult): ComparedState {
    const classification = compareStep(result, {
      baseline: this.#options.baseline,
      fault: this.#appliedPlan,
      stateBeforeFault: this.#beforeFault.state,
      requestsSinceFault: () => this.#run.requests(this.#beforeFault.lastRequestId),
      checksSkippedWork: this.#options.checksSkippedWork,
    });
    return { state: result.state, ...classification };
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
    const cleanStates = this.#options.baseline.statesOfFirstRun;
    if (!writes.every((write) => isWriteOfNextStep(write, cleanStates, stepIndex))) return;
    const { quietMs } = this.#run.settings;
    throw new InconclusiveError(
      `the clean runs made the same writes one step later, so steps may end too early; raise --quiet-period above ${seconds(quietMs)}`,
      messagesOf(writes),
    );
  }

  #createDeviation(
    stepIndex: number,
    type: Deviation['type'],
    observation: Observation,
    { state, warnings }: ComparedState,
  ): Deviation {
    const run = this.#run;
    const { lastRequestId, logLineCount } = this.#beforeFault;
    const cleanLogs = this.#options.baseline.runs[0]?.map(({ log }) => log);
    return createDeviation({
      stepIndex,
      type,
      summary: this.#summarize(stepIndex, type, observation),
      warnings,
      faultDetails: this.#faultDetails,
      observation,
      state,
      compareAgain: () => this.#compare({ stepIndex, state, unmetConditions: [] }),
      collectEvidence: (objects) =>
        collectEvidence(run, lastRequestId, { objects, cleanLogs, earlierLines: logLineCount }),
      summarizeNotableRequests: () => summarizeNotableRequests(run, lastRequestId),
    });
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

/** Whether a run goes on with a step after its fault, to see if the fault has a delayed effect. */
function continuesWith({ type }: PlannedRun, step: Step): boolean {
  // The damage of these two faults is only a warning, and would cause errors in later steps.
  if (type === 'drift' || type === 'fresh-creation') return false;
  // The scenario may end with an added step that creates the deleted samples again. It is performed
  // only by the runs whose fault is in that step.
  return step.isRecreation !== true;
}

const differencesOf = ({ errors, warnings, notes }: Classification): Difference[] => [
  ...errors,
  ...[...warnings, ...notes].map(({ difference }) => difference),
];
