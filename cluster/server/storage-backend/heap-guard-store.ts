// Rejects writes that add data while the heap is full. An external etcd has no alarm for that, but
// the watch caches still hold every object.
import { StoreDecorator } from '../../../apiserver/storage/store-decorator.js';
import { heap } from '../../../runtime/heap.js';
import { heapFullError, quotaCost, type Txn, type TxnResult } from '../../../store/index.js';

export class HeapGuardStore extends StoreDecorator {
  override txn(txn: Txn): Promise<TxnResult> {
    const isRejected = heap.isFull && quotaCost({ type: 'txn', txn }) > 0;
    return isRejected ? Promise.reject(heapFullError('this API server')) : this.store.txn(txn);
  }
}
