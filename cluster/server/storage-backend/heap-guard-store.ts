// Rejects writes that add data while the heap is full. An external etcd has no alarm for that, but
// the watch caches still hold every object.
import { StoreDecorator } from '../../../apiserver/storage/store-decorator.ts';
import {
  heapFullError,
  onlyUpdates,
  quotaCost,
  type KeyValueStore,
  type Txn,
  type TxnResult,
} from '../../../store/index.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

export class HeapGuardStore extends StoreDecorator {
  readonly #memory: Memory;

  constructor(store: KeyValueStore, memory: Memory) {
    super(store);
    this.#memory = memory;
  }

  override txn(txn: Txn): Promise<TxnResult> {
    const needsCheck = this.#memory.isAtLeast('full') && quotaCost({ type: 'txn', txn }) > 0;
    return needsCheck ? this.#writeIfUpdate(txn) : this.store.txn(txn);
  }

  async #writeIfUpdate(txn: Txn): Promise<TxnResult> {
    if (this.#memory.isAtLeast('exhausted') || !(await onlyUpdates(txn, this.store)))
      throw heapFullError('this API server');
    return this.store.txn(txn);
  }
}
