// Simulates a store outage: running watches end with an error, and reads and transactions fail
// until the outage ends.
import { StoreError, type KeyValueStore } from '../../../store/index.ts';

export class StoreOutage {
  #cut = new AbortController();
  #isDown = false;
  /** The number of calls that failed. */
  failedCalls = 0;
  /** The underlying store, which the outage does not affect. */
  underlying!: KeyValueStore;

  readonly decorate = (store: KeyValueStore): KeyValueStore => {
    this.underlying = store;
    return {
      range: (query) => this.#pass(() => store.range(query)),
      txn: (txn) => this.#pass(() => store.txn(txn)),
      watch: (query, signal) => this.#watch(store, query, signal),
      compact: (revision) => store.compact(revision),
      grantLease: (ttlSeconds, id) => store.grantLease(ttlSeconds, id),
      keepLeaseAlive: (id) => store.keepLeaseAlive(id),
      revokeLease: (id) => store.revokeLease(id),
      status: () => store.status(),
      close: () => store.close(),
    };
  };

  begin(): void {
    this.#isDown = true;
    this.#cut.abort();
  }

  end(): void {
    this.#isDown = false;
    this.#cut = new AbortController();
  }

  async #pass<T>(call: () => Promise<T>): Promise<T> {
    if (this.#isDown) {
      this.failedCalls += 1;
      throw new StoreError('no-leader');
    }
    return call();
  }

  async *#watch(
    store: KeyValueStore,
    query: Parameters<KeyValueStore['watch']>[0],
    signal: AbortSignal,
  ): ReturnType<KeyValueStore['watch']> {
    await this.#pass(() => Promise.resolve());
    const cut = this.#cut.signal;
    yield* store.watch(query, AbortSignal.any([signal, cut]));
    if (cut.aborted && !signal.aborted) throw new StoreError('no-leader');
  }
}
