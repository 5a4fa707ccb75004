// Performs the steps of the test scenario once, with one fault, such as a crash after a certain
// write. After each step, it waits until the cluster's state matches the baseline, which holds the
// states of the clean runs (those without a fault). A step that still differs at the timeout, or in
// a way that cannot be undone, ends the run with a `Deviation`.
//
// This file gathers the observations. compare.ts finds the differences, assumptions.ts sorts them
// into errors, warnings and notes, and verdict.ts decides whether to keep waiting. Times are idle
// time, in which the controller could act but does not; see idle-time.ts.
import { isAccepted, type AcceptRule } from './acceptance.js';
import { unmetConditions } from './actions.js';
import { classify, type Classification, type Remark } from './assumptions.js';
import type { Baseline } from './baseline.js';
import {
  compareWork,
  findRejected,
  findReplaced,
  isWriteOfNextStep,
  writesBetween,
} from './compare-work.js';
import { compare } from './compare.js';
import { isCorrectable, isPermanent, type Difference, type Subject } from './difference.js';
import { collectEvidence, summarizeWrites } from './evidence.js';
import { NeverFiredError, type ActiveFault } from './fault-context.js';
import { applyFault } from './faults.js';
import type { PlannedRun } from './planned-run.js';
import { resourceNameOf } from './request-records.js';
import type { Run } from './run.js';
import { describeStep, type Step } from './scenario.js';
import { InconclusiveError } from './settings.js';
import { groupOf, type State } from './state.js';
import { seconds, Stopwatch } from './stopwatch.js';
import type { ControllerFindingType, Evidence } from './types.js';
import { VariationError } from './variation-error.js';
import {
  judgeStep,
  minQuietMs,
  phaseOf,
  summarize,
  type Limits,
  type Observation,
} from './verdict.js';

/** The differences after a step, which the controller may yet correct. */
export interface Suspicion {
  /** The index of the step. */
  readonly index: number;
  /** It is the same for two runs with the same differences. */
  readonly signature: string;
  /** Whether all differences are warnings. */
  readonly isWarning: boolean;
}

/** A step that ended differently from the clean runs. */
export interface Deviation extends Suspicion, Evidence {
  /** Undefined if all differences are warnings. */
  readonly type: ControllerFindingType | undefined;
  readonly summary: string;
  readonly differences: readonly string[];
  readonly subjects: readonly Subject[];
  readonly warnings: readonly Remark[];
  /** Whether the controller has had the whole timeout to correct it. */
  readonly hasTimedOut: boolean;
  /** An additional object whose name holds the current time, such as the Job of a CronJob. */
  readonly scheduledObject: string | undefined;
  /** Lines for the finding that say more about the fault, such as what old data was served. */
  readonly faultDetails: readonly string[];
  /** Compares again with the clean runs that have been added since. Undefined if they explain it. */
  recheck(): Deviation | undefined;
}

export interface FaultRunOptions {
  readonly baseline: Baseline;
  /** Undefined for a run that only verifies the baseline. */
  readonly planned: PlannedRun | undefined;
  /** The idle time that the controller has to recover, on top of what a step normally takes. */
  readonly timeoutMs: number;
  /** Whether the fault `skipped-work` is selected, which adds a comparison to each run. */
  readonly checksSkippedWork: boolean;
  readonly accept: readonly AcceptRule[];
  /** Is called when the state has differed for a whole quiet period. */
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
}

/** Takes the place of the fault in the steps before and after it. */
const noFault: ActiveFault = { hasFired: () => true, quietMs: minQuietMs };

/** A state, and what its differences from the clean runs mean. */
interface ComparedState extends Classification {
  readonly state: State;
}

export class FaultRun {
  /** The warnings and notes about the steps that have passed. */
  readonly warnings: Remark[] = [];
  readonly notes: Remark[] = [];
  /** Everything that has differed at the end of a step, whatever it meant. */
  readonly subjects: Subject[] = [];
  readonly #run: Run;
  readonly #options: FaultRunOptions;
  /** The fault, once it has been applied. */
  #applied: PlannedRun | undefined;
  #faultDetails: readonly string[] = [];
  /** The ID of the last request before the fault. */
  #afterId = 0;
  /** The number of log lines before the fault, which a reader would take for a reaction to it. */
  #earlierLines = 0;
  /** For a fault that follows its step, the state before it. */
  #before: State | undefined;
  /** The latest state, with the value of `Run.activity` at which it was taken. */
  #observed: { readonly activity: string; readonly state: State } | undefined;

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
    for (const [index, step] of steps.slice(0, planned?.index).entries())
      await this.#finishStep(index, step);
    if (planned === undefined) return undefined;
    const fault = await this.#applyFault(planned);
    this.#applied = planned;
    this.#faultDetails = fault.details ?? planned.details ?? [];
    // The fault has performed the steps from `planned.index` to `planned.endIndex`. The last of
    // them and each later step must now end as in the clean runs.
    for (const [index, step] of steps.entries()) {
      if (index < planned.endIndex) continue;
      const followsFault = index > planned.endIndex;
      if (followsFault && !continuesWith(planned, step)) break;
      if (followsFault) await run.perform(step);
      const deviation = await this.#wait(index, step, followsFault ? noFault : fault);
      if (deviation !== undefined) return deviation;
      for (const rule of run.environment.controls.faults()) rule.remove();
    }
    return undefined;
  }

  /** Performs a step without a fault, and waits until it has the result of the clean runs. */
  async #finishStep(index: number, step: Step): Promise<void> {
    await this.#run.perform(step);
    const deviation = await this.#wait(index, step, noFault);
    if (deviation === undefined) return;
    throw new VariationError('the run differed from the clean runs before the fault', deviation);
  }

  #applyFault(planned: PlannedRun): Promise<ActiveFault> {
    const run = this.#run;
    const { type, index, endIndex, step } = planned;
    this.#afterId = run.tracker.lastId;
    this.#earlierLines = run.controller.lineCount;
    return applyFault[type]({
      run,
      planned,
      steps: run.settings.scenario.steps.slice(index, endIndex + 1),
      cleanIdleMs: this.#maxClean(index, 'idleMs') + this.#maxClean(0, 'idleMs'),
      finishStep: () => this.#finishStep(index, step),
      recordState: async () => {
        this.#afterId = run.tracker.lastId;
        this.#before = await this.#observeState();
        return this.#before;
      },
      isReady: () => this.#isReady(),
    });
  }

  /** Returns the most that a clean run has spent on a step, or on all steps of the fault. */
  #maxClean(index: number, measure: 'idleMs' | 'writeCount'): number {
    const { baseline } = this.#options;
    // A fault can perform several steps without waiting, so its last step gets the sum of them all.
    const from = index === this.#applied?.endIndex ? this.#applied.index : index;
    const totals = baseline.runs.map((run) =>
      run.slice(from, index + 1).reduce((sum, checkpoint) => sum + checkpoint[measure], 0),
    );
    return Math.max(...totals);
  }

  #limitsOf(index: number, fault: ActiveFault): Limits {
    // Before the fault, there is nothing to recover from.
    const extraMs = this.#applied ? this.#options.timeoutMs : this.#run.settings.quietMs;
    return {
      timeoutMs: this.#maxClean(index, 'idleMs') + extraMs,
      quietMs: fault.quietMs,
      // Recovery may repeat some work, so only a multiple of the usual writes suggests a loop.
      maxWrites: 5 * this.#maxClean(index, 'writeCount') + 20,
    };
  }

  /** Waits until the step has a verdict, and returns undefined if it has passed. */
  async #wait(index: number, step: Step, fault: ActiveFault): Promise<Deviation | undefined> {
    const run = this.#run;
    const limits = this.#limitsOf(index, fault);
    const stopwatch = new Stopwatch(run);
    let compared: ComparedState | undefined;
    for (;;) {
      await run.tick();
      stopwatch.checkProgress(limits.timeoutMs);
      const phase = phaseOf(stopwatch, limits);
      if (phase === 'working' || (phase === 'quiet' && !this.#isReady())) continue;
      const state = await this.#observeState();
      // A wait condition may concern a field that is not compared, and changes without activity.
      if (compared?.state !== state || step.conditions.length > 0)
        compared = this.#compare(index, state, await unmetConditions(run, step));
      const observation = this.#observe(phase, compared, fault, stopwatch);
      const verdict = judgeStep(observation);
      if (verdict.type !== 'wait') this.subjects.push(...differencesOf(compared));
      switch (verdict.type) {
        case 'never-fired':
          throw new NeverFiredError();
        case 'never-ready':
          throw new InconclusiveError('the controller did not start its watches again');
        case 'passed':
          if (this.#applied !== undefined) this.warnings.push(...compared.warnings);
          this.notes.push(...compared.notes);
          return undefined;
        case 'warning':
          return this.#describe(index, undefined, observation, compared);
        case 'finding':
          this.#checkStepWasFinished(index, observation);
          return this.#describe(index, verdict.finding, observation, compared);
        case 'wait':
          if (this.#applied && observation.fault === 'fired' && this.#hasBeenQuietForLong())
            this.#options.onSuspicion?.(suspicionOf(index, observation));
      }
    }
  }

  #hasBeenQuietForLong(): boolean {
    return this.#run.quietMs >= this.#run.settings.quietMs;
  }

  #observe(
    phase: Observation['phase'],
    { errors, warnings }: Classification,
    fault: ActiveFault,
    stopwatch: Stopwatch,
  ): Observation {
    const whyNotFired = this.#hasBeenQuietForLong() ? 'overdue' : 'pending';
    const whyNotReady = stopwatch.isCrashLooping ? 'crash-looping' : 'starting';
    return {
      phase,
      fault: fault.hasFired() ? 'fired' : whyNotFired,
      controller: this.#isReady() ? 'ready' : whyNotReady,
      // Only a verdict at the timeout needs this, and reading all requests at each tick is costly.
      hasResumed: phase !== 'quiet' && this.#hasResumed(),
      errors,
      // There is no need to wait for the controller to correct what the user has accepted.
      warnings: warnings
        .filter(({ type, message }) => !isAccepted(this.#options.accept, type, message))
        .map(({ difference }) => difference),
    };
  }

  /** Whether the controller has changed something since the last request that a fault affected. */
  #hasResumed(): boolean {
    const last = this.#run
      .requests(this.#afterId)
      .findLast(({ changed, fault }) => changed === true || fault !== undefined);
    return last !== undefined && last.fault === undefined;
  }

  /** A snapshot lists every written kind, so it is reused until something happens. */
  async #observeState(): Promise<State> {
    const { activity } = this.#run;
    if (this.#observed?.activity !== activity) {
      const state = this.#options.baseline.normalize(await this.#run.snapshot());
      this.#observed = { activity, state };
    }
    return this.#observed.state;
  }

  /** A process that has just started is quiet, but has not yet had a chance to act. */
  #isReady(): boolean {
    const run = this.#run;
    const watched = new Set(run.tracker.watches().map(resourceNameOf));
    return (
      run.controller.isRunning &&
      run.tracker.isConnected &&
      this.#options.baseline.watchedResources.every((resource) => watched.has(resource))
    );
  }

  /** @param unmet The wait conditions that do not hold. */
  #compare(index: number, state: State, unmet: readonly Difference[]): ComparedState {
    const circumstances = {
      fault: this.#applied?.type,
      span: this.#applied?.span,
      hidesUpdate: this.#applied?.hidesUpdate,
      state,
      before: this.#before,
      periodicWrites: this.#options.baseline.periodicWrites,
      variesInSomeStep: this.#options.baseline.variesInSomeStep,
    };
    return { state, ...classify(this.#findDifferences(index, state, unmet), circumstances) };
  }

  #findDifferences(index: number, state: State, unmet: readonly Difference[]): Difference[] {
    const { baseline, checksSkippedWork } = this.#options;
    const planned = this.#applied;
    const clean = baseline.states(index);
    const differences = [...unmet, ...compare(clean, state)];
    // The state before the fault matters only in the fault's own step. In later steps, the
    // controller has new reasons to write.
    const before = index === planned?.endIndex ? this.#before : undefined;
    // The three faults below give the objects another history on purpose, so only differences in
    // the present state count, and not how often an object was created or changed.
    const present = differences.filter(isCorrectable);
    switch (planned?.type) {
      case 'drift':
        // Only the drift itself counts, and not an annotation that records its repair.
        return present.filter(
          ({ object, field = '' }) =>
            object === planned.drift?.key && !field.startsWith('metadata.annotations'),
        );
      case 'fresh-creation':
        return present;
      case 'upgrade':
        return [
          ...(before ? findReplaced(clean, before, state) : []),
          ...findRejected(this.#run.requests(this.#afterId), baseline.requests),
          ...present,
        ];
      default: {
        const writes = before && planned?.type === 'restart' ? writesBetween(before, state) : [];
        const comparesWork = checksSkippedWork && planned?.span === undefined;
        return [...writes, ...differences, ...(comparesWork ? compareWork(clean, state) : [])];
      }
    }
  }

  /** @throws InconclusiveError if the writes after a restart are work that the step had left. */
  #checkStepWasFinished(index: number, { errors }: Observation): void {
    const { baseline } = this.#options;
    const { scenario, quietMs } = this.#run.settings;
    const cleanRun = scenario.steps.flatMap((_, each) => baseline.states(each).slice(0, 1));
    const writes = errors.filter(({ type }) => type === 'write');
    if (writes.length === 0 || !writes.every((it) => isWriteOfNextStep(it, cleanRun, index)))
      return;
    throw new InconclusiveError(
      `the clean runs made the same writes one step later, so steps may end too early; raise --quiet-period above ${seconds(quietMs)}`,
      messagesOf(writes),
    );
  }

  /** @param type Undefined if all differences are warnings. */
  #describe(
    index: number,
    type: ControllerFindingType | undefined,
    observation: Observation,
    { state, warnings }: ComparedState,
  ): Deviation {
    const run = this.#run;
    const shown = selectShown(observation);
    // If the controller keeps writing, the present state is arbitrary, so its writes are shown.
    const differences =
      type === 'never-at-rest'
        ? [...messagesOf(shown.filter(isPermanent)), ...summarizeWrites(run, this.#afterId)]
        : messagesOf(shown);
    const hasPermanentError = observation.errors.some(isPermanent);
    const objects = shown.map(({ object }) => object);
    const cleanLogs = this.#options.baseline.runs[0]?.map(({ log }) => log);
    const deviation: Deviation = {
      ...suspicionOf(index, observation),
      type,
      summary: this.#summarize(index, type, observation),
      differences,
      subjects: shown,
      warnings,
      faultDetails: this.#faultDetails,
      hasTimedOut: observation.phase !== 'quiet' && !hasPermanentError,
      scheduledObject: shown.find(
        (it) => it.type === 'surplus' && groupOf(state, it.object).isScheduled,
      )?.object,
      ...collectEvidence(run, this.#afterId, {
        objects,
        cleanLogs,
        earlierLines: this.#earlierLines,
      }),
      recheck: () => {
        if (isBeyondCleanRuns(observation)) return deviation;
        const again = this.#compare(index, state, []);
        const warned = again.warnings.map(({ difference }) => difference);
        const remaining = type === undefined ? warned : again.errors;
        // An error that cannot be undone ends the wait early. The controller has then had no time
        // to correct the other differences, so those alone prove nothing.
        const isDecisive = hasPermanentError ? isPermanent : isCorrectable;
        if (!remaining.some(isDecisive)) return undefined;
        const subjects = selectShown({ errors: again.errors, warnings: warned });
        return {
          ...deviation,
          subjects,
          differences: messagesOf(subjects),
          warnings: again.warnings,
        };
      },
    };
    return deviation;
  }

  #summarize(index: number, type: ControllerFindingType | undefined, observation: Observation) {
    const { settings, controller } = this.#run;
    const lastExit = controller.exits.at(-1)?.description;
    const { timeoutMs } = this.#options;
    const summary = summarize(type ?? 'different-end-state', observation, { timeoutMs, lastExit });
    const step = settings.scenario.steps[index];
    const isAtOtherStep = this.#applied && step !== undefined && step !== this.#applied.step;
    return isAtOtherStep ? `${summary}, at the end of ${describeStep(step)}` : summary;
  }
}

/** Whether a run goes on with a step after its fault, to see if the fault has a delayed effect. */
function continuesWith({ type }: PlannedRun, step: Step): boolean {
  // The damage of these two faults is only a warning, and would cause errors in later steps.
  if (type === 'drift' || type === 'fresh-creation') return false;
  return step.isRecreation !== true;
}

const differencesOf = ({ errors, warnings, notes }: Classification): Difference[] => [
  ...errors,
  ...[...warnings, ...notes].map(({ difference }) => difference),
];

const messagesOf = (differences: readonly Difference[]): string[] =>
  differences.map(({ message }) => message);

/** Returns the most telling differences: the writes after a restart, the errors, or the warnings. */
function selectShown({
  errors,
  warnings,
}: Pick<Observation, 'errors' | 'warnings'>): readonly Difference[] {
  const writes = errors.filter(({ type }) => type === 'write');
  if (writes.length > 0) return writes;
  return errors.length > 0 ? errors : warnings;
}

/**
 * Whether no further clean run could explain the result: a write loop (`restless`), a crash loop or
 * an unmet wait condition.
 */
const isBeyondCleanRuns = (observation: Observation): boolean =>
  observation.phase === 'restless' ||
  observation.controller === 'crash-looping' ||
  selectShown(observation).some(({ type }) => type === 'condition');

function suspicionOf(index: number, observation: Observation): Suspicion {
  const { errors, warnings, phase, controller } = observation;
  return {
    index,
    signature: JSON.stringify([index, messagesOf([...errors, ...warnings])]),
    isWarning: errors.length === 0 && phase !== 'restless' && controller === 'ready',
  };
}
