// Decides the result of one planned fault, such as a crash after a certain write, by attempting it
// until the result is certain. An attempt "deviates" if a step of the scenario ends differently
// than in the clean runs, which have no fault. That becomes a finding only after two checks:
//
//   1. A "long run", which is a clean run that waits for the whole timeout at that step, must not
//      end in the same way. Otherwise the fault has only made the controller act sooner.
//   2. A repeat of the attempt must deviate at the same step. Warnings need no repeat.
//
// A `Suspicion` is a difference that the controller still has time to correct. Both checks may
// start as soon as there is one, to save time.
import type { Exit } from './controller-process.js';
import type { Deviation, Suspicion } from './deviation.js';
import { NeverFiredError, NotApplicableError } from './fault-context.js';
import { targetsLaterWrite, type PlannedRun } from './planned-run.js';
import { InconclusiveError } from './settings.js';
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
  /** Whether an earlier attempt is waiting for this one. */
  readonly isRepeat: boolean;
  /** The step at which a deviation would confirm an earlier one. */
  readonly confirmsIndex?: number;
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
}

export interface ConfirmationDeps {
  /** Performs the scenario once with the planned fault, on a new cluster. */
  readonly attempt: (planned: PlannedRun, options: AttemptOptions) => Promise<Attempt>;
  /** Starts the long run of a step, unless it has been started. */
  readonly startLongRun: (stepIndex: number) => void;
  /** Resolves when the long run of a step has ended, and counts among the clean runs. */
  readonly addLongRun: (stepIndex: number) => Promise<void>;
  /** Is called if an attempt is discarded because of an object such as the Job of a CronJob. */
  readonly onScheduledWork: (object: string) => void;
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
  firstExit: Exit | undefined;
  /** The reason to report if no attempt decides the result. */
  lastError: InconclusiveError;
}

/** An attempt decides the result, or calls for another attempt. */
type Decision = Judgement | { readonly result: 'undecided' };
const undecided: Decision = { result: 'undecided' };

const maxAttempts = 4;
/** The first attempts aim at exactly the planned request. Later ones use `atFirstRequest`. */
const exactAttempts = 2;
/** Only the first attempts are discarded if a schedule, as of a CronJob, may explain the result. */
const discardableAttempts = 2;
/** A deviation that none of this many repeats shows again is inconclusive. */
const maxRepeats = 3;
/** The timeout for confirming a deviation that has already outlasted the full timeout. */
const repeatTimeoutMs = 5000;

export class Confirmation {
  readonly #deps: ConfirmationDeps;
  /**
   * Whether a repeat has shown a deviation again, by a signature of its step and differences. Other
   * runs with the same signature share the result.
   */
  readonly #repeats = new Map<string, Promise<boolean>>();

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
      if (context.earlierAttempts === exactAttempts) context.planned = atFirstRequest(planned);
      const decision = await this.#attempt(context);
      if (decision.result !== 'undecided') return decision;
    }
    // How often a controller writes the same object depends on timing. If the fault was planned for
    // a second or later write that never came, it does not apply.
    const wasNotSent = targetsLaterWrite(planned) && context.lastError instanceof NeverFiredError;
    return judgementOf(wasNotSent ? 'not-applicable' : 'inconclusive', context.lastError);
  }

  async #attempt(context: AttemptContext): Promise<Decision> {
    const { planned, timeoutMs, earlierAttempts } = context;
    const attempt = await this.#deps.attempt(planned, {
      timeoutMs,
      isRepeat: earlierAttempts > 0,
      onSuspicion: this.#deps.startsEarly ? this.#createEarlyStart(context) : undefined,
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

  /** Starts the runs that a deviation would need, while the attempt still waits for its timeout. */
  #createEarlyStart({ planned, timeoutMs }: AttemptContext): (suspicion: Suspicion) => void {
    let hasStarted = false;
    return (suspicion) => {
      if (hasStarted) return;
      hasStarted = true;
      if (needsLongRun(planned)) this.#deps.startLongRun(suspicion.stepIndex);
      if (!suspicion.isWarning)
        void this.#sharedRepeat(planned, suspicion, Math.min(timeoutMs, repeatTimeoutMs));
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
    const limitMs = deviation.hasTimedOut ? Math.min(timeoutMs, repeatTimeoutMs) : timeoutMs;
    // The repeat can proceed alongside the long run. `#confirm` picks up its result.
    if (startsEarly && !deviation.isWarning) void this.#sharedRepeat(planned, deviation, limitMs);

    if (needsLongRun(planned)) await addLongRun(deviation.stepIndex);
    const unexplained = deviation.recheck();
    if (unexplained === undefined) {
      context.lastError = new VariationError('the clean runs vary too much', deviation);
      return undecided;
    }
    return this.#confirm(planned, unexplained, limitMs);
  }

  /** The run cannot pass any more. It is inconclusive unless it deviates again at the same step. */
  async #confirm(planned: PlannedRun, deviation: Deviation, limitMs: number): Promise<Judgement> {
    if (deviation.isWarning) return { result: 'confirmed', deviation };
    let isRepeated = await this.#sharedRepeat(planned, deviation, limitMs);
    for (let repeats = 1; repeats < maxRepeats && !isRepeated; repeats++)
      isRepeated = await this.#repeat(planned, deviation, limitMs);
    if (isRepeated) return { result: 'confirmed', deviation };
    const reason = `seen once and not again: ${deviation.summary}`;
    return judgementOf('inconclusive', new VariationError(reason, deviation));
  }

  /** Repeats a run, unless a run with the same differences has been repeated. */
  #sharedRepeat(planned: PlannedRun, suspicion: Suspicion, timeoutMs: number): Promise<boolean> {
    const { signature } = suspicion;
    const repeat = this.#repeats.get(signature) ?? this.#repeat(planned, suspicion, timeoutMs);
    this.#repeats.set(signature, repeat);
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
 * If the clean runs sent two updates without effect before the real one, the fault skips two. That
 * number varies, so the fault can miss its write. The returned variant of the run skips none.
 */
function atFirstRequest(planned: PlannedRun): PlannedRun {
  const { target } = planned;
  return target === undefined ? planned : { ...planned, target: { ...target, skip: 0 } };
}

const judgementOf = (
  result: 'inconclusive' | 'not-applicable',
  { message, details }: InconclusiveError,
): Judgement => ({ result, reason: message, details });
