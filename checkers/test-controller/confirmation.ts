// Decides the result of one planned run. A deviation counts only if a longer clean run does not
// explain it, and a finding or an exit only if a second run shows it too.
import type { Exit } from './controller-process.js';
import type { Deviation, Suspicion } from './fault-run.js';
import { NeverFiredError, NotApplicableError } from './faults.js';
import type { PlannedRun } from './plan.js';
import { InconclusiveError } from './settings.js';

export type Attempt =
  /** `exit` is the first exit of the controller, whose restart hides it from the comparison. */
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
  readonly attempt: (planned: PlannedRun, options: AttemptOptions) => Promise<Attempt>;
  /** Starts the longer clean run of a step, unless it has been started. */
  readonly startLongRun: (index: number) => void;
  /** Resolves when the baseline has the longer clean run of a step. */
  readonly addLongRun: (index: number) => Promise<void>;
  readonly onScheduledWork: (object: string) => void;
  readonly onExit: (planned: PlannedRun, exit: Exit, isRepeated: boolean) => void;
  readonly onProgress: (line: string) => void;
  /** Whether other runs may start while a run is waiting for its timeout. */
  readonly startsEarly: boolean;
}

const maxAttempts = 4;
/** The timeout for confirming a deviation that has already outlasted the full timeout. */
const repeatTimeoutMs = 5000;

export class Confirmation {
  readonly #deps: ConfirmationDeps;
  /** Whether a second run has shown a deviation, by its signature. Other runs need not repeat it. */
  readonly #repeats = new Map<string, Promise<boolean>>();

  constructor(deps: ConfirmationDeps) {
    this.#deps = deps;
  }

  async judge(planned: PlannedRun, timeoutMs: number): Promise<Judgement> {
    const { attempt, addLongRun, startLongRun, onProgress, onScheduledWork } = this.#deps;
    // The controller undoes drift or does not, whatever a clean run does later.
    const needsLongRun = planned.type !== 'drift';
    // This initial reason stands if the clean runs explain the deviation of every attempt.
    let lastError = new InconclusiveError('the clean runs vary too much');
    let exit: Exit | undefined;
    for (let count = 0; count < maxAttempts; count++) {
      // The number of writes that change nothing varies, so `skip` can pass over the target. After
      // two attempts without a result, the fault therefore applies to the first matching request.
      const { target } = planned;
      const variant =
        count > 1 && target ? { ...planned, target: { ...target, skip: 0 } } : planned;
      let isSuspected = !this.#deps.startsEarly;
      const onSuspicion = (suspicion: Suspicion): void => {
        if (isSuspected) return;
        isSuspected = true;
        if (needsLongRun) startLongRun(suspicion.index);
        if (suspicion.isWarning) return;
        void this.#repeatOnce(variant, suspicion, Math.min(timeoutMs, repeatTimeoutMs));
      };
      const outcome = await attempt(variant, { timeoutMs, isRepeat: count > 0, onSuspicion });
      if (outcome.type === 'passed' && outcome.exit !== undefined && exit === undefined) {
        exit = outcome.exit;
        lastError = new InconclusiveError(`seen once: the controller ${exit.description}`);
        continue;
      }
      if (outcome.type === 'passed') {
        if (exit !== undefined) this.#deps.onExit(planned, exit, outcome.exit !== undefined);
        return { result: 'passed' };
      }
      if (outcome.type === 'inconclusive') {
        lastError = outcome.error;
        if (lastError instanceof NotApplicableError) break;
        onProgress(`Inconclusive attempt at ${planned.id}: ${lastError.message}`);
        continue;
      }
      const { deviation } = outcome;
      // A schedule that happened to be due during this attempt is unlikely to be due in the next.
      if (deviation.scheduledObject !== undefined && count < 2) {
        onScheduledWork(deviation.scheduledObject);
        continue;
      }
      onProgress(`Confirming ${planned.id}: ${deviation.summary}`);
      const limitMs = deviation.hasTimedOut ? Math.min(timeoutMs, repeatTimeoutMs) : timeoutMs;
      if (this.#deps.startsEarly && !deviation.isWarning)
        void this.#repeatOnce(variant, deviation, limitMs);
      if (needsLongRun) await addLongRun(deviation.index);
      if (deviation.persists()) return this.#confirm(variant, deviation, limitMs);
    }
    // How often a controller writes the same object depends on timing.
    const isOptional = lastError instanceof NeverFiredError && planned.target?.earlierWrites;
    const isInapplicable = lastError instanceof NotApplicableError || Boolean(isOptional);
    const { message: reason, details } = lastError;
    return { result: isInapplicable ? 'not-applicable' : 'inconclusive', reason, details };
  }

  /** The run cannot pass any more. It is inconclusive unless it deviates again at the same step. */
  async #confirm(planned: PlannedRun, deviation: Deviation, limitMs: number): Promise<Judgement> {
    let isConfirmed = deviation.isWarning || (await this.#repeatOnce(planned, deviation, limitMs));
    for (let count = 2; count < maxAttempts && !isConfirmed; count++)
      isConfirmed = await this.#repeat(planned, deviation, limitMs);
    if (isConfirmed) return { result: 'confirmed', deviation };
    const reason = `seen once and not again: ${deviation.summary}`;
    return { result: 'inconclusive', reason, details: deviation.differences };
  }

  #repeatOnce(planned: PlannedRun, suspicion: Suspicion, timeoutMs: number): Promise<boolean> {
    const { signature } = suspicion;
    const repeat = this.#repeats.get(signature) ?? this.#repeat(planned, suspicion, timeoutMs);
    this.#repeats.set(signature, repeat);
    // If the sweep ends, nothing may be waiting for the repeat.
    repeat.catch(() => undefined);
    return repeat;
  }

  async #repeat(planned: PlannedRun, { index }: Suspicion, timeoutMs: number): Promise<boolean> {
    const options = { timeoutMs, isRepeat: true, confirmsIndex: index };
    const outcome = await this.#deps.attempt(planned, options);
    return outcome.type === 'deviated' && outcome.deviation.index === index;
  }
}
