// Wraps a store so that write transactions can be traced and paused at a breakpoint.
import { doneFor, type KeyValueStore, type Obstacles, type Tracer } from '../../store/index.js';

/** The part of a store that objects are written through. */
export type WrittenStore = Pick<KeyValueStore, 'range' | 'txn'>;

export const followedStore = (
  store: KeyValueStore,
  trace: Tracer,
  obstacles: Obstacles | undefined,
): WrittenStore => ({
  range: (query) => store.range(query),
  txn(txn) {
    const id = txn[doneFor];
    if (id === undefined) return store.txn(txn);
    trace.mark?.('asked', { id, txn });
    const held = obstacles?.at('transaction', id);
    return held === undefined ? store.txn(txn) : held.then(() => store.txn(txn));
  },
});
