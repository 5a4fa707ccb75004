// Repeats an attempt that has deviated, to rule out chance. Faults that cause the same differences
// at the same step share their first repeat. It may start at a suspicion, so that its wait and that
// of the first attempt pass at the same time.
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import type { PlannedRun } from '../faults/fault.ts';
import type { AttemptResult } from './attempt.ts';
import { signatureOf, type Deviation, type Suspicion } from './deviation.ts';

/** A deviation that none of this many repeats shows again is inconclusive. */
const maxRepeats = 3;

export interface AttemptRequest {
  readonly timeoutMs: number;
  /** Whether the run has been attempted before. Such an attempt goes ahead of other queued runs. */
  readonly isRepeat: boolean;
  /** In a repeat of an attempt that deviated, the index of the step at which it did. */
  readonly confirmsIndex?: number;
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
  readonly findPrecedent?: (suspicion: Suspicion) => string | undefined;
}

/** Performs the scenario once with the planned fault, on a new cluster. */
export type PerformAttempt = (
  planned: PlannedRun,
  request: AttemptRequest,
) => Promise<AttemptResult>;

export class Repeats {
  readonly #attempt: PerformAttempt;
  readonly #firstBySignature = new Map<string, Promise<boolean>>();

  constructor(attempt: PerformAttempt) {
    this.#attempt = attempt;
  }

  /** Starts the first repeat before it is certain to be needed. `confirm` picks up its result. */
  startEarly(planned: PlannedRun, suspicion: Suspicion, timeoutMs: number): void {
    // If the result turns out to be needed, `confirm` reports the error.
    this.#startOrJoin(planned, suspicion, timeoutMs).catch(() => undefined);
  }

  /** Resolves to true if a repeat deviates at the same step. */
  async confirm(planned: PlannedRun, deviation: Deviation, timeoutMs: number): Promise<boolean> {
    let isRepeated = await this.#startOrJoin(planned, deviation, timeoutMs);
    for (let repeats = 1; repeats < maxRepeats && !isRepeated; repeats++)
      isRepeated = await this.#repeat(planned, deviation, timeoutMs);
    return isRepeated;
  }

  #startOrJoin(planned: PlannedRun, suspicion: Suspicion, timeoutMs: number): Promise<boolean> {
    const signature = signatureOf(suspicion);
    return getOrCompute(this.#firstBySignature, signature, () =>
      this.#repeat(planned, suspicion, timeoutMs),
    );
  }

  async #repeat(
    planned: PlannedRun,
    { stepIndex }: Suspicion,
    timeoutMs: number,
  ): Promise<boolean> {
    const result = await this.#attempt(planned, {
      timeoutMs,
      isRepeat: true,
      confirmsIndex: stepIndex,
    });
    return result.type === 'deviated' && result.deviation.stepIndex === stepIndex;
  }
}
