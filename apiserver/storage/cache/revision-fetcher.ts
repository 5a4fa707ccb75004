// Fetches the store's current revision, batching concurrent callers. A caller never joins a request
// that is already in flight, so the result covers every write acknowledged before the call.
import { encodeKey } from '../keys.js';
import { mapStoreErrors } from '../store-errors.js';
import type { KeyValueStore } from '../../../store/index.js';

export class RevisionFetcher {
  readonly #store: KeyValueStore;
  readonly #probe: Uint8Array;
  #inFlight: Promise<number> | undefined;
  #next: Promise<number> | undefined;

  constructor(store: KeyValueStore, root: string) {
    this.#store = store;
    // The key is inside the prefix, because an etcd user may have no permission outside it.
    this.#probe = encodeKey(`${root}/`);
  }

  revision(): Promise<number> {
    if (this.#inFlight === undefined) return this.#fetchRevision();
    this.#next ??= this.#inFlight.then(
      () => this.#fetchRevision(),
      () => this.#fetchRevision(),
    );
    return this.#next;
  }

  #fetchRevision(): Promise<number> {
    this.#next = undefined;
    const request = mapStoreErrors(
      this.#store.range({ key: this.#probe, countOnly: true, linearizable: true }),
    ).then(({ revision }) => revision);
    this.#inFlight = request;
    const clear = (): void => {
      if (this.#inFlight === request) this.#inFlight = undefined;
    };
    request.then(clear, clear);
    return request;
  }
}
