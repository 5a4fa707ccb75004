// Wraps a store so that write transactions can be traced and paused at a breakpoint.
import {
  requestIdKey,
  type KeyValueStore,
  type FaultInjector,
  type Tracer,
} from '../../store/index.js';

/** The part of a store that objects are written through. */
export type WritableStore = Pick<KeyValueStore, 'range' | 'txn'>;

export const tracedStore = (
  store: KeyValueStore,
  trace: Tracer,
  faults: FaultInjector | undefined,
): WritableStore => ({
  range: (query) => store.range(query),
  txn(txn) {
    const id = txn[requestIdKey];
    if (id === undefined) return store.txn(txn);
    trace.mark?.('txnSubmitted', { id, txn });
    const held = faults?.holdAt('transaction', id);
    return held === undefined ? store.txn(txn) : held.then(() => store.txn(txn));
  },
});
