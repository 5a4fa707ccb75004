// Serves reads from the state machine at the revision that is current when they start. Short reads
// finish synchronously. Long ones run in slices while entries continue to be applied.
import type { KeyValue, RangeQuery, RangeResult, Txn, TxnResult } from '../kv.ts';
import { createTxnContext } from './apply.ts';
import { computeHashKv, type KeyHash } from './mvcc/hash-kv.ts';
import {
  checkRevision,
  rangeSteps,
  runRange,
  type RangeSummary,
  type KeyValuesCallback,
} from './mvcc/range.ts';
import type { State } from './state.ts';
import { checkRangeQuery } from './mvcc/txn-validation.ts';
import { txnSteps } from './mvcc/txn.ts';
import type { Incremental } from '../../runtime/scheduler/incremental.ts';
import type { WorkMeter } from './work-meter.ts';
import type { Scheduler } from '../../runtime/scheduler/scheduler.ts';

export class StateReader {
  readonly #state: () => State;
  readonly #scheduler: Scheduler;

  /** @param state a getter, because installing a snapshot replaces the state. */
  constructor(state: () => State, scheduler: Scheduler) {
    this.#state = state;
    this.#scheduler = scheduler;
  }

  /** Reads the locally applied state synchronously. Use it only for small ranges. */
  range(query: RangeQuery): RangeResult {
    this.#checkRange(query);
    return runRange(this.#state().keyspace, query, this.#revision);
  }

  /**
   * Reads a range of any size, starting synchronously at the current revision. `onKvs` receives the
   * key-values as they are read, and may throw to abort the read.
   */
  async rangeTo(query: RangeQuery, onKvs: KeyValuesCallback): Promise<RangeSummary> {
    this.#checkRange(query);
    const meter = { work: 0 };
    const steps = rangeSteps(this.#state().keyspace, query, this.#revision, onKvs, meter);
    return this.#read(steps, query.revision, meter);
  }

  /** Undefined if a long read may start now, or else a promise that resolves when it may. */
  get whenBudgetAvailable(): Promise<void> | undefined {
    return this.#scheduler.admit(0);
  }

  /**
   * Runs a read-only transaction on the local state. `onKvs` receives the key-values as they are
   * read, and may throw to abort it.
   * @throws StoreError
   */
  async readTxn(txn: Txn, onKvs?: KeyValuesCallback): Promise<TxnResult> {
    this.#state().reads.check();
    const revision = this.#revision;
    const oldest = [...txn.success, ...txn.failure].map((op) =>
      op.type === 'range' && op.revision ? op.revision : revision,
    );
    const shouldRetain = (kvs: readonly KeyValue[]): boolean => {
      onKvs?.(kvs);
      return true;
    };
    const meter = { work: 0 };
    const steps = txnSteps(
      createTxnContext(this.#state(), () => revision, shouldRetain),
      txn,
      meter,
    );
    return this.#read(steps, Math.min(...oldest, revision), meter);
  }

  #checkRange(query: RangeQuery): void {
    checkRangeQuery(query);
    this.#state().reads.check();
    checkRevision(query.revision, this.#revision, this.#state().compaction.revision);
  }

  #read<T>(steps: Incremental<T>, revision: number | undefined, meter: WorkMeter): T | Promise<T> {
    const { reads, keyspace } = this.#state();
    // The cost is a fraction of a slice. A read whose callback throws may have used a whole one.
    let cost = 1;
    try {
      const result = this.#scheduler.run(steps, () => {
        reads.check();
      });
      cost = meter.work / keyspace.sliceBudget;
      if (!(result instanceof Promise)) return result;
      return result.finally(reads.begin(revision || this.#revision));
    } finally {
      this.#scheduler.charge(cost);
    }
  }

  /**
   * Computes etcd's HashKV. Revision 0 means the current revision.
   * @throws StoreError 'compacted' or 'future-revision'.
   */
  async hashKv(revision = 0): Promise<KeyHash> {
    for (;;) {
      const state = this.#state();
      const cached = revision > 0 ? await state.compaction.hashAt(revision) : undefined;
      if (cached) return cached;
      checkRevision(revision, this.#revision, state.compaction.revision);
      const at = revision > 0 ? revision : this.#revision;
      const compactedAt = state.compaction.revision;
      // Installing a snapshot replaces the state.
      const isCanceled = (): boolean =>
        this.#state() !== state || state.compaction.revision !== compactedAt;
      const hash = await computeHashKv(state, { revision: at, compactedAt, isCanceled });
      if (hash) return hash;
    }
  }

  get #revision(): number {
    return this.#state().keyspace.revision;
  }
}
