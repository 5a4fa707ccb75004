// Decides the result of one planned run, by attempting it until the result is certain. A deviation
// becomes a finding only after two checks:
//
//   1. The long run of its step must not end in the same way. Otherwise the fault has only made the
//      controller act sooner.
//   2. A repeat must deviate at the same step. Warnings need no repeat.
import type { PlannedRun } from '../faults/fault.ts';
import { targetsLaterWrite } from '../faults/plan.ts';
import type { ObjectKey } from '../model/object-key.ts';
import type { SweepRun } from '../model/types.ts';
import type { Exit } from '../run/controller-process.ts';
import {
  findScheduledObject,
  hasOnlyWarnings,
  hasTimedOut,
  type Deviation,
  type Suspicion,
} from './deviation.ts';
import { Precedents } from './precedents.ts';
import { Repeats, type PerformAttempt } from './repeats.ts';
import { VariationError } from './variation-error.ts';
import { shortTimeoutMs } from './verdict.ts';

export interface RunResult extends Pick<SweepRun, 'result' | 'reason' | 'details' | 'sampledOut'> {
  /** The confirmed deviation. If its type is `warning`, the run has still passed. */
  readonly deviation?: Deviation;
}

export interface ConfirmationDeps {
  readonly attempt: PerformAttempt;
  /** Starts the long run of a step, unless it has been started. */
  readonly startLongRun: (stepIndex: number) => void;
  /** Waits for the long run of a step, and adds it to the expectation. */
  readonly addLongRun: (stepIndex: number) => Promise<void>;
  /** Returns what remains of a deviation against the present expectation. */
  readonly recheck: (deviation: Deviation) => Deviation | undefined;
  /** Is called if an attempt is discarded because of an object such as the Job of a CronJob. */
  readonly onScheduledWork: (object: ObjectKey) => void;
  /** Is called if the controller exited by itself. `isRepeated` says whether it did so again. */
  readonly onExit: (planned: PlannedRun, exit: Exit, isRepeated: boolean) => void;
  readonly onProgress: (line: string) => void;
  /** Whether the long run and the repeat may start before it is certain that they are needed. */
  readonly startsEarly: boolean;
}

/** The results of the attempts at one run so far. */
interface AttemptContext {
  /** The run as the current attempt performs it. */
  planned: PlannedRun;
  readonly timeoutMs: number;
  /** The number of attempts before the current one. */
  earlierAttempts: number;
  /** Defined once an attempt has passed in which the controller exited by itself. */
  firstExit: Exit | undefined;
  /** The result to report if no attempt decides it. */
  fallback: RunResult;
}

const neverFiredReason = 'the fault never applied, because the request was not sent';
const maxAttempts = 4;

/** The first attempts aim the fault as planned, and the rest use `aimAtFirstRequest`. */
const attemptsAsPlanned = 2;

/**
 * The first attempts are discarded if a schedule, as of a CronJob, may explain their deviation. In
 * the rest, such a deviation counts like any other.
 */
const discardableAttempts = 2;

/**
 * An attempt that waits for the full timeout shows that the controller does not recover. Its repeat
 * only has to show that the step deviates again, so it need not wait as long.
 */
const shortenForRepeat = (timeoutMs: number): number => Math.min(timeoutMs, shortTimeoutMs);

export class Confirmation {
  readonly #deps: ConfirmationDeps;
  readonly #repeats: Repeats;
  readonly #precedents = new Precedents();

  constructor(deps: ConfirmationDeps) {
    this.#deps = deps;
    this.#repeats = new Repeats(deps.attempt);
  }

  async judge(planned: PlannedRun, timeoutMs: number): Promise<RunResult> {
    const context: AttemptContext = {
      planned,
      timeoutMs,
      earlierAttempts: 0,
      firstExit: undefined,
      fallback: inconclusive('no attempt was decisive'),
    };
    for (; context.earlierAttempts < maxAttempts; context.earlierAttempts++) {
      if (context.earlierAttempts === attemptsAsPlanned)
        context.planned = aimAtFirstRequest(planned);
      const result = await this.#attempt(context);
      if (result !== 'retry') return result;
    }
    return context.fallback;
  }

  async #attempt(context: AttemptContext): Promise<RunResult | 'retry'> {
    const { planned, timeoutMs, earlierAttempts } = context;
    const result = await this.#deps.attempt(planned, {
      timeoutMs,
      isRepeat: earlierAttempts > 0,
      onSuspicion: this.#deps.startsEarly ? this.#createSuspicionHandler(context) : undefined,
      findPrecedent: (suspicion) => {
        // A run that corrects a warning late goes on, and a later step may then show an error.
        const mayHideError = hasOnlyWarnings(suspicion) && planned.fault.stopsAfterItsStep !== true;
        return mayHideError ? undefined : this.#precedents.find(suspicion, timeoutMs);
      },
    });
    switch (result.type) {
      case 'passed':
        return this.#afterPass(context, result.exit);
      case 'deviated':
        return this.#afterDeviation(context, result.deviation);
      case 'not-applicable':
        return { result: 'not-applicable', reason: result.reason, details: [] };
      case 'never-fired': {
        // Some writes depend on timing, although all clean runs happened to send them: a later write,
        // or one that the step's result does not need. If such a write never comes, its fault does
        // not apply, and the report lists it as not checked.
        const dependsOnTiming = result.isOptional || targetsLaterWrite(planned);
        const fallback = dependsOnTiming ? 'not-applicable' : 'inconclusive';
        context.fallback = { result: fallback, reason: neverFiredReason, details: [] };
        return this.#announceRetry(planned, neverFiredReason);
      }
      case 'inconclusive': {
        const { error } = result;
        context.fallback = inconclusive(error.message, error.details);
        return this.#announceRetry(
          planned,
          error instanceof VariationError ? error.line : error.message,
        );
      }
    }
  }

  #announceRetry({ id }: PlannedRun, reason: string): 'retry' {
    this.#deps.onProgress(`Inconclusive attempt at ${id}: ${reason}`);
    return 'retry';
  }

  /** The handler starts the long run and the repeat at an attempt's first suspicion. */
  #createSuspicionHandler({ planned, timeoutMs }: AttemptContext): (suspicion: Suspicion) => void {
    let hasStarted = false;
    return (suspicion) => {
      if (hasStarted) return;
      hasStarted = true;
      if (planned.fault.skipsLongRun !== true) this.#deps.startLongRun(suspicion.stepIndex);
      if (!hasOnlyWarnings(suspicion))
        this.#repeats.startEarly(planned, suspicion, shortenForRepeat(timeoutMs));
    };
  }

  /** After the first exit of the controller, one more attempt shows whether the exit repeats. */
  #afterPass(context: AttemptContext, exit: Exit | undefined): RunResult | 'retry' {
    if (context.firstExit !== undefined) {
      const hasExitedAgain = exit !== undefined;
      this.#deps.onExit(context.planned, context.firstExit, hasExitedAgain);
      return { result: 'passed' };
    }
    if (exit === undefined) return { result: 'passed' };
    context.firstExit = exit;
    context.fallback = inconclusive(`seen once: the controller ${exit.description}`);
    return 'retry';
  }

  async #afterDeviation(
    context: AttemptContext,
    deviation: Deviation,
  ): Promise<RunResult | 'retry'> {
    const { addLongRun, onProgress, onScheduledWork, startsEarly } = this.#deps;
    const { planned, timeoutMs, earlierAttempts } = context;
    // A schedule that happened to be due during this attempt is unlikely to be due in the next.
    const scheduledObject = findScheduledObject(deviation);
    if (scheduledObject !== undefined && earlierAttempts < discardableAttempts) {
      onScheduledWork(scheduledObject);
      return 'retry';
    }
    const [firstDifference] = deviation.differences;
    const detail = firstDifference === undefined ? '' : ` (${firstDifference})`;
    onProgress(`Confirming ${planned.id}: ${deviation.summary}${detail}`);
    const needsRepeat = !hasOnlyWarnings(deviation);
    const repeatTimeoutMs = hasTimedOut(deviation) ? shortenForRepeat(timeoutMs) : timeoutMs;
    if (startsEarly && needsRepeat) this.#repeats.startEarly(planned, deviation, repeatTimeoutMs);

    // Check 1: the deviation must remain when the long run is part of the expectation.
    if (planned.fault.skipsLongRun !== true) await addLongRun(deviation.stepIndex);
    const unexplained = this.#deps.recheck(deviation);
    if (unexplained === undefined) {
      context.fallback = varies('the clean runs vary too much', deviation);
      return 'retry';
    }

    // Check 2: the deviation must occur again.
    if (needsRepeat && !(await this.#repeats.confirm(planned, unexplained, repeatTimeoutMs)))
      return varies(`seen once and not again: ${unexplained.summary}`, unexplained);
    if (hasTimedOut(deviation)) this.#precedents.add(planned.id, deviation, timeoutMs);
    return unexplained.type === 'warning'
      ? { result: 'passed', deviation: unexplained }
      : { result: 'failed', reason: unexplained.summary, deviation: unexplained };
  }
}

/**
 * Returns a variant of the run whose fault strikes the first matching request. Normally, if the
 * clean runs sent two updates without effect before the real one, the fault skips two requests.
 * That number varies between runs, so the fault can miss its write.
 */
function aimAtFirstRequest(planned: PlannedRun): PlannedRun {
  const { write } = planned;
  if (write?.target === undefined) return planned;
  return { ...planned, write: { ...write, target: { ...write.target, skip: 0 } } };
}

const inconclusive = (reason: string, details: readonly string[] = []): RunResult => ({
  result: 'inconclusive',
  reason,
  details,
});

const varies = (reason: string, deviation: Deviation): RunResult =>
  inconclusive(reason, new VariationError(reason, deviation).details);

/** Returns the result of a run that is listed, but not performed. */
export function resultIfOmitted({
  notApplicable,
  isSampledOut,
  similarRunId,
}: PlannedRun): RunResult | undefined {
  if (notApplicable !== undefined) return { result: 'not-applicable', reason: notApplicable };
  if (similarRunId !== undefined)
    return {
      result: 'not-run',
      reason: `--quick performs ${similarRunId} instead`,
      sampledOut: true,
    };
  if (isSampledOut !== true) return undefined;
  return { result: 'not-run', reason: 'similar writes were sampled', sampledOut: true };
}
