// One bug usually shows in many runs. Once a run has waited for the whole timeout and its deviation
// is confirmed, it is a precedent: another run with exactly the same differences waits only briefly.
// That cannot change the result of the sweep, which has the finding or warning already.
import { signatureOf, type Suspicion } from './deviation.ts';

export class Precedents {
  readonly #runIds = new Map<string, string>();

  add(runId: string, confirmed: Suspicion, timeoutMs: number): void {
    const key = precedentKeyOf(confirmed, timeoutMs);
    if (!this.#runIds.has(key)) this.#runIds.set(key, runId);
  }

  /** Returns the ID of the run in which these differences have lasted for the timeout. */
  find(suspicion: Suspicion, timeoutMs: number): string | undefined {
    return this.#runIds.get(precedentKeyOf(suspicion, timeoutMs));
  }
}

/** A controller that never recovers from a crash may still retry a failed write, as kopf does. */
const precedentKeyOf = (suspicion: Suspicion, timeoutMs: number): string =>
  [signatureOf(suspicion), suspicion.hasFailedWrite, timeoutMs].join(' ');
