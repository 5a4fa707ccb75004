// Connects the CRD finalizer to the garbage collector, which starts later in each leadership term.
import { stopOnAbort } from './leader-election.ts';

type Collect = (ownerKind: string) => Promise<void>;

export class CollectorHandle {
  #collect: Collect | undefined;
  readonly #waiters: (() => void)[] = [];

  /** The garbage collector calls this once it has listed the local resources. */
  attach(collect: Collect, term: AbortSignal): void {
    if (term.aborted) return;
    this.#collect = collect;
    stopOnAbort(term, () => (this.#collect = undefined));
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  /**
   * Resolves when the garbage collector has examined each object that has an owner of this kind.
   * @throws UnknownStateError if an object that cannot be read may have such an owner.
   */
  async collectDependentsOf(ownerKind: string): Promise<void> {
    while (this.#collect === undefined)
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    await this.#collect(ownerKind);
  }
}
