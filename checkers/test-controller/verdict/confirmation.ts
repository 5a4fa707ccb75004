// Decides the result of one planned fault, such as a crash after a certain write, by attempting it
// until the result is certain. An attempt "deviates" if a step of the scenario ends differently
// than in the clean runs, which have no fault. That becomes a finding only after two checks:
//
//   1. A "long run", which is a clean run that waits for the whole timeout at that step, must not
//      end in the same way. Otherwise the fault has only made the controller act sooner.
//   2. A repeat of the attempt must deviate at the same step. Warnings need no repeat.
//
// An attempt reports a `Suspicion` when it sees a difference that the controller still has time to
// correct. If the difference stays, it becomes a `Deviation`. To save time, both checks may start
// at the suspicion, while the attempt is still waiting.
import {
  NeverFiredError,
  NotApplicableError,
  OptionalWriteError,
} from '../faults/fault-context.js';
import { targetsLaterWrite, type PlannedRun } from '../faults/planned-run.js';
import { InconclusiveError } from '../model/errors.js';
import type { Exit } from '../run/controller-process.js';
import type { Deviation, Suspicion } from './deviation.js';
import { VariationError } from './variation-error.js';

export type Attempt =
  /** `exit` is defined if the controller exited by itself, and recovered after its restart. */
  | { readonly type: 'passed'; readonly exit?: Exit | undefined }
  | { readonly type: 'deviated'; readonly deviation: Deviation }
  | { readonly type: 'inconclusive'; readonly error: InconclusiveError };

export type Judgement =
  | { readonly result: 'passed' }
  | { readonly result: 'confirmed'; readonly deviation: Deviation }
  | {
      readonly result: 'inconclusive' | 'not-applicable';
      readonly reason: string;
      readonly details: readonly string[];
    };

export interface AttemptOptions {
  readonly timeoutMs: number;
  /** Whether the fault has been attempted before. A repeat goes ahead of other queued runs. */
  readonly isRepeat: boolean;
  /** In a repeat of an attempt that deviated, the index of the step at which it did. */
  readonly confirmsIndex?: number;
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
}

export interface ConfirmationDeps {
  /** Performs the scenario once with the planned fault, on a new cluster. */
  readonly attempt: (planned: PlannedRun, options: AttemptOptions) => Promise<Attempt>;
  /** Starts the long run of a step, unless it has been started. */
  readonly startLongRun: (stepIndex: number) => void;
  /** Waits for the long run of a step, and adds it to the clean runs. */
  readonly addLongRun: (stepIndex: number) => Promise<void>;
  /** Is called if an attempt is discarded because of an object such as the Job of a CronJob. */
  readonly onScheduledWork: (object: string) => void;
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
  /** The reason to report if no attempt decides the result. */
  lastError: InconclusiveError;
}

/** An attempt decides the result, or calls for another attempt. */
type Decision = Judgement | { readonly result: 'undecided' };
const undecided: Decision = { result: 'undecided' };

const maxAttempts = 4;
/** The first attempts aim the fault as planned, and the rest use `aimAtFirstRequest`. */
const attemptsAsPlanned = 2;
/**
 * The first attempts are discarded if a schedule, as of a CronJob, may explain their deviation. In
 * the rest, such a deviation counts like any other.
 */
const discardableAttempts = 2;
/** A deviation that none of this many repeats shows again is inconclusive. */
const maxRepeats = 3;
const shortTimeoutMs = 5000;

/**
 * An attempt that waits for the full timeout shows that the controller does not recover. Its repeat
 * only has to show that the step deviates again, so it need not wait as long.
 */
const shortenForRepeat = (timeoutMs: number): number => Math.min(timeoutMs, shortTimeoutMs);

export class Confirmation {
  readonly #deps: ConfirmationDeps;
  /**
   * The result of the first repeat of each deviation. Faults that cause the same differences at the
   * same step have the same `signature`, and share that repeat.
   */
  readonly #repeatsBySignature = new Map<string, Promise<boolean>>();

  constructor(deps: ConfirmationDeps) {
    this.#deps = deps;
  }

  async judge(planned: PlannedRun, timeoutMs: number): Promise<Judgement> {
    const context: AttemptContext = {
      planned,
      timeoutMs,
      earlierAttempts: 0,
      firstExit: undefined,
      lastError: new InconclusiveError('no attempt was decisive'),
    };
    for (; context.earlierAttempts < maxAttempts; context.earlierAttempts++) {
      if (context.earlierAttempts === attemptsAsPlanned)
        context.planned = aimAtFirstRequest(planned);
      const decision = await this.#attempt(context);
      if (decision.result !== 'undecided') return decision;
    }
    // Some writes depend on timing, although all clean runs happened to send them: a repeated write
    // to one object, or a write that the step's result does not need. If such a write never came,
    // its fault does not apply, and the report lists it as not checked.
    const { lastError } = context;
    const missedLaterWrite = targetsLaterWrite(planned) && lastError instanceof NeverFiredError;
    const dependsOnTiming = missedLaterWrite || lastError instanceof OptionalWriteError;
    return judgementOf(dependsOnTiming ? 'not-applicable' : 'inconclusive', lastError);
  }

  async #attempt(context: AttemptContext): Promise<Decision> {
    const { planned, timeoutMs, earlierAttempts } = context;
    const attempt = await this.#deps.attempt(planned, {
      timeoutMs,
      isRepeat: earlierAttempts > 0,
      onSuspicion: this.#deps.startsEarly ? this.#createSuspicionHandler(context) : undefined,
    });
    switch (attempt.type) {
      case 'passed':
        return this.#afterPass(context, attempt.exit);
      case 'inconclusive':
        return this.#afterError(context, attempt.error);
      case 'deviated':
        return this.#afterDeviation(context, attempt.deviation);
    }
  }

  /** The handler starts the long run and the repeat at an attempt's first suspicion. */
  #createSuspicionHandler({ planned, timeoutMs }: AttemptContext): (suspicion: Suspicion) => void {
    let hasStarted = false;
    return (suspicion) => {
      if (hasStarted) return;
      hasStarted = true;
      if (needsLongRun(planned)) this.#deps.startLongRun(suspicion.stepIndex);
      if (!suspicion.isWarning)
        void this.#startOrJoinRepeat(planned, suspicion, shortenForRepeat(timeoutMs));
    };
  }

  /** After the first exit of the controller, one more attempt shows whether the exit repeats. */
  #afterPass(context: AttemptContext, exit: Exit | undefined): Decision {
    if (context.firstExit !== undefined) {
      const hasExitedAgain = exit !== undefined;
      this.#deps.onExit(context.planned, context.firstExit, hasExitedAgain);
      return { result: 'passed' };
    }
    if (exit === undefined) return { result: 'passed' };
    context.firstExit = exit;
    context.lastError = new InconclusiveError(`seen once: the controller ${exit.description}`);
    return undecided;
  }

  #afterError(context: AttemptContext, error: InconclusiveError): Decision {
    if (error instanceof NotApplicableError) return judgementOf('not-applicable', error);
    context.lastError = error;
    const text = error instanceof VariationError ? error.line : error.message;
    this.#deps.onProgress(`Inconclusive attempt at ${context.planned.id}: ${text}`);
    return undecided;
  }

  async #afterDeviation(context: AttemptContext, deviation: Deviation): Promise<Decision> {
    const { addLongRun, onProgress, onScheduledWork, startsEarly } = this.#deps;
    const { planned, timeoutMs, earlierAttempts } = context;
    // A schedule that happened to be due during this attempt is unlikely to be due in the next.
    if (deviation.scheduledObject !== undefined && earlierAttempts < discardableAttempts) {
      onScheduledWork(deviation.scheduledObject);
      return undecided;
    }
    const [firstDifference] = deviation.differences;
    const detail = firstDifference === undefined ? '' : ` (${firstDifference})`;
    onProgress(`Confirming ${planned.id}: ${deviation.summary}${detail}`);
    const repeatTimeoutMs = deviation.hasTimedOut ? shortenForRepeat(timeoutMs) : timeoutMs;
    // The repeat can proceed alongside the long run. `#confirm` picks up its result.
    if (startsEarly && !deviation.isWarning)
      void this.#startOrJoinRepeat(planned, deviation, repeatTimeoutMs);

    // Check 1: add the long run to the clean runs, and compare the attempt with them again.
    if (needsLongRun(planned)) await addLongRun(deviation.stepIndex);
    const unexplained = deviation.recheck();
    if (unexplained === undefined) {
      // No difference is left, so the same can happen without the fault.
      context.lastError = new VariationError('the clean runs vary too much', deviation);
      return undecided;
    }

    // Check 2: the deviation must occur again.
    return this.#confirm(planned, unexplained, repeatTimeoutMs);
  }

  /** Repeats the attempt until it deviates at the same step. Otherwise it is inconclusive. */
  async #confirm(
    planned: PlannedRun,
    deviation: Deviation,
    repeatTimeoutMs: number,
  ): Promise<Judgement> {
    if (deviation.isWarning) return { result: 'confirmed', deviation };
    // The first repeat may have started early, or for another fault. Any further ones are new.
    let isRepeated = await this.#startOrJoinRepeat(planned, deviation, repeatTimeoutMs);
    for (let repeats = 1; repeats < maxRepeats && !isRepeated; repeats++)
      isRepeated = await this.#repeat(planned, deviation, repeatTimeoutMs);
    if (isRepeated) return { result: 'confirmed', deviation };
    const reason = `seen once and not again: ${deviation.summary}`;
    return judgementOf('inconclusive', new VariationError(reason, deviation));
  }

  /** Like `#repeat`, but reuses a repeat that has been started for the same signature. */
  #startOrJoinRepeat(
    planned: PlannedRun,
    suspicion: Suspicion,
    timeoutMs: number,
  ): Promise<boolean> {
    const { signature } = suspicion;
    const repeat =
      this.#repeatsBySignature.get(signature) ?? this.#repeat(planned, suspicion, timeoutMs);
    this.#repeatsBySignature.set(signature, repeat);
    // A repeat that was started early may never be awaited, so its rejection is handled here.
    repeat.catch(() => undefined);
    return repeat;
  }

  /** Resolves to true if the run deviates at the same step again. */
  async #repeat(
    planned: PlannedRun,
    { stepIndex }: Suspicion,
    timeoutMs: number,
  ): Promise<boolean> {
    const options = { timeoutMs, isRepeat: true, confirmsIndex: stepIndex };
    const attempt = await this.#deps.attempt(planned, options);
    return attempt.type === 'deviated' && attempt.deviation.stepIndex === stepIndex;
  }
}

/** In `drift`, another client changes an object, which a long run cannot explain. */
const needsLongRun = ({ type }: PlannedRun): boolean => type !== 'drift';

/**
 * Returns a variant of the run whose fault strikes the first matching request. Normally, if the
 * clean runs sent two updates without effect before the real one, the fault skips two requests.
 * That number varies between runs, so the fault can miss its write.
 */
function aimAtFirstRequest(planned: PlannedRun): PlannedRun {
  const { target } = planned;
  return target === undefined ? planned : { ...planned, target: { ...target, skip: 0 } };
}

const judgementOf = (
  result: 'inconclusive' | 'not-applicable',
  { message, details }: InconclusiveError,
): Judgement => ({ result, reason: message, details });
