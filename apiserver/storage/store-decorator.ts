// Base class for KeyValueStore decorators. It delegates every method to the wrapped store, and
// subclasses override the methods they need.
import type {
  GrantedLease,
  KeyValueStore,
  Lease,
  RangeQuery,
  RangeResult,
  Revision,
  StoreStatus,
  Txn,
  TxnResult,
  WatchBatch,
  WatchQuery,
} from '../../store/index.ts';

export abstract class StoreDecorator implements KeyValueStore {
  protected readonly store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.store = store;
  }

  get currentRevision(): Revision | undefined {
    return this.store.currentRevision;
  }

  get isRemote(): true | undefined {
    return this.store.isRemote;
  }

  get isHistorical(): true | undefined {
    return this.store.isHistorical;
  }

  range(query: RangeQuery): Promise<RangeResult> {
    return this.store.range(query);
  }

  txn(txn: Txn): Promise<TxnResult> {
    return this.store.txn(txn);
  }

  watch(query: WatchQuery, signal: AbortSignal): AsyncIterable<WatchBatch> {
    return this.store.watch(query, signal);
  }

  compact(revision: Revision): Promise<Revision> {
    return this.store.compact(revision);
  }

  grantLease(ttlSeconds: number, id?: bigint): Promise<GrantedLease> {
    return this.store.grantLease(ttlSeconds, id);
  }

  keepLeaseAlive(id: bigint): Promise<Lease> {
    return this.store.keepLeaseAlive(id);
  }

  revokeLease(id: bigint): Promise<Revision> {
    return this.store.revokeLease(id);
  }

  status(): Promise<StoreStatus> {
    return this.store.status();
  }

  close(): Promise<void> {
    return this.store.close();
  }
}
