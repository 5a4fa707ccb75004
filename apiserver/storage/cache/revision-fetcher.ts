// Fetches the store's current revision, batching concurrent callers. A caller never joins a request
// that is already in flight, so the result covers every write acknowledged before the call.
import { setImmediate } from 'node:timers/promises';
import { encodeKey } from '../keys.ts';
import { mapStoreErrors } from '../store-errors.ts';
import type { KeyValueStore } from '../../../store/index.ts';

export class RevisionFetcher {
  readonly #store: KeyValueStore;
  readonly #probe: Uint8Array;
  /** Resolves when the latest request has ended. It never rejects. */
  #previous: Promise<unknown> | undefined;
  /** The request that has not been sent yet, which callers can still join. */
  #next: Promise<number> | undefined;

  constructor(store: KeyValueStore, root: string) {
    this.#store = store;
    // The key is inside the prefix, because an etcd user may have no permission outside it.
    this.#probe = encodeKey(`${root}/`);
  }

  revision(): Promise<number> {
    if (this.#next === undefined) {
      this.#next = this.#fetchAfter(this.#previous);
      this.#previous = this.#next.catch(() => undefined);
    }
    return this.#next;
  }

  async #fetchAfter(previous: Promise<unknown> | undefined): Promise<number> {
    await previous;
    // Requests start in batches. Without this wait, the first of each would get a read to itself.
    if (this.#store.currentRevision === undefined) await setImmediate();
    this.#next = undefined;
    const query = { key: this.#probe, countOnly: true, linearizable: true };
    return (await mapStoreErrors(this.#store.range(query))).revision;
  }
}
