// A fence ties writes to the leadership term in which they were decided. Stopping a former leader's
// controllers is not enough, because a paused process resumes with writes that are already queued.
import type { KeyValueStore, Txn, TxnResult } from '../../store/index.ts';
import { StoreDecorator } from './store-decorator.ts';

/**
 * Runs a write transaction so that it is ordered before all writes of later terms, or not applied.
 * After a failure, it cannot be applied later than the next write of the same term.
 * @throws StoreError 'not-leader' if the term has ended.
 */
export type Fence = (store: Pick<KeyValueStore, 'range' | 'txn'>, txn: Txn) => Promise<TxnResult>;

export class FencedStore extends StoreDecorator {
  readonly #fence: Fence;

  constructor(store: KeyValueStore, fence: Fence) {
    super(store);
    this.#fence = fence;
  }

  override txn(txn: Txn): Promise<TxnResult> {
    return this.#fence(this.store, txn);
  }
}
