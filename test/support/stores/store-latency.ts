// A store decorator that delays each transaction by a pseudo-random number of event-loop
// iterations. Data that was read earlier can change meanwhile, as with disk or network latency.
import type { KeyValueStore } from '../../../store/index.ts';

const maxIterations = 40;

export function withStoreLatency(store: KeyValueStore): KeyValueStore {
  let state = 1;
  const delay = async (): Promise<void> => {
    state = (state * 48271) % 2147483647;
    for (let iterations = state % maxIterations; iterations >= 0; iterations--) {
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return {
    range: (query) => store.range(query),
    txn: async (txn) => {
      await delay();
      return store.txn(txn);
    },
    watch: (query, signal) => store.watch(query, signal),
    compact: (revision) => store.compact(revision),
    grantLease: (ttlSeconds, id) => store.grantLease(ttlSeconds, id),
    keepLeaseAlive: (id) => store.keepLeaseAlive(id),
    revokeLease: (id) => store.revokeLease(id),
    status: () => store.status(),
    close: () => store.close(),
  };
}
