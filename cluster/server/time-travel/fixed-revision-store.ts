// A read-only view of a store at one revision. Watches replay events up to that revision and then
// stay idle.
import { once } from 'node:events';
import {
  StoreError,
  type KeyValueStore,
  type RangeQuery,
  type RangeResult,
  type Revision,
  type StoreStatus,
  type WatchBatch,
  type WatchQuery,
} from '../../../store/index.ts';

export class FixedRevisionStore implements KeyValueStore {
  readonly currentRevision: Revision;
  readonly isHistorical = true;
  readonly txn = rejectWrite;
  readonly compact = rejectWrite;
  readonly grantLease = rejectWrite;
  readonly keepLeaseAlive = rejectWrite;
  readonly revokeLease = rejectWrite;
  readonly #store: KeyValueStore;

  constructor(store: KeyValueStore, revision: Revision) {
    this.#store = store;
    this.currentRevision = revision;
  }

  async range(query: RangeQuery): Promise<RangeResult> {
    const { currentRevision } = this;
    const { revision = 0 } = query;
    if (revision > currentRevision) throw new StoreError('future-revision');
    const readRevision = revision > 0 ? revision : currentRevision;
    const result = await this.#store.range({ ...query, revision: readRevision });
    return { ...result, revision: currentRevision };
  }

  async *watch(query: WatchQuery, signal: AbortSignal): AsyncGenerator<WatchBatch> {
    const { startRevision = 0 } = query;
    if (startRevision > 0 && startRevision <= this.currentRevision)
      yield* this.#replay(query, signal);
    if (query.progress === true) yield { revision: this.currentRevision, events: [] };
    if (!signal.aborted) await once(signal, 'abort');
  }

  async status(): Promise<StoreStatus> {
    return { ...(await this.#store.status()), revision: this.currentRevision };
  }

  /** Leaves the underlying store open. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Yields the events up to the fixed revision. */
  async *#replay(query: WatchQuery, signal: AbortSignal): AsyncGenerator<WatchBatch> {
    const stop = new AbortController();
    const combinedSignal = AbortSignal.any([signal, stop.signal]);
    try {
      for await (const batch of this.#store.watch({ ...query, progress: true }, combinedSignal)) {
        if (batch.revision > this.currentRevision) return;
        if (batch.events.length > 0) yield batch;
        if (batch.revision === this.currentRevision) return;
      }
    } finally {
      stop.abort();
    }
  }
}

const rejectWrite = (): Promise<never> => Promise.reject(new StoreError('permission-denied'));
