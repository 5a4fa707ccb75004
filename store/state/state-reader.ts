// Reads from the replicated state machine, as of the turn that they begin in. Short ones end there; long ones go on in slices, a
// bounded effort a turn for all of them together (store/state/mvcc/read-budget.ts), while entries are applied.
import type { KeyValue, RangeQuery, RangeResult, Txn, TxnResult } from '../kv.js';
import { txnContextOf } from './apply.js';
import { hashFlushed, type KeyHash } from './mvcc/hash-kv.js';
import {
  checkRevision,
  rangeSteps,
  runRange,
  type RangeSummary,
  type TakeKeyValues,
} from './mvcc/range.js';
import type { ReadTurns } from './mvcc/read-budget.js';
import type { State } from './state.js';
import { inTurns, type Spent, type Steps } from './incremental.js';
import { checkRangeQuery } from './mvcc/txn-validation.js';
import { txnSteps } from './mvcc/txn.js';

export class StateReader {
  readonly #state: () => State;
  readonly #turns: ReadTurns;

  /** @param state asked each time: a snapshot from the leader brings another */
  constructor(state: () => State, turns: ReadTurns) {
    this.#state = state;
    this.#turns = turns;
  }

  /** From this member's state, whatever has been applied to it. In one turn: for small ranges. */
  range(query: RangeQuery): RangeResult {
    this.#checkRange(query);
    return runRange(this.#state().keyspace, query, this.#revision);
  }

  /**
   * As range(), of any size: begins in this turn, and what it gives is the state as of now. `take` gets the key-values as
   * they are read, and may throw to end it.
   */
  async rangeTo(query: RangeQuery, take: TakeKeyValues): Promise<RangeSummary> {
    this.#checkRange(query);
    const spent = { effort: 0 };
    const steps = rangeSteps(this.#state().keyspace, query, this.#revision, take, spent);
    return this.#read(steps, query.revision, spent);
  }

  /** Undefined: a long read may begin now. Else when it may: others have filled this turn. */
  get readingTurn(): Promise<void> | undefined {
    return this.#turns.next();
  }

  /**
   * A txn of ranges only, from this member's state as of now. Throws StoreError. `tell` is told what is read, as it is
   * read, and may throw to end it.
   */
  async readTxn(txn: Txn, tell?: TakeKeyValues): Promise<TxnResult> {
    this.#state().reads.check();
    const revision = this.#revision;
    const oldest = [...txn.success, ...txn.failure].map((op) =>
      op.type === 'range' && op.revision ? op.revision : revision,
    );
    const keeps = (kvs: readonly KeyValue[]): boolean => {
      tell?.(kvs);
      return true;
    };
    const spent = { effort: 0 };
    const steps = txnSteps(
      txnContextOf(this.#state(), () => revision, keeps),
      txn,
      spent,
    );
    return this.#read(steps, Math.min(...oldest, revision), spent);
  }

  #checkRange(query: RangeQuery): void {
    checkRangeQuery(query);
    this.#state().reads.check();
    checkRevision(query.revision, this.#revision, this.#state().compaction.revision);
  }

  async #read<T>(steps: Steps<T>, revision: number | undefined, spent: Spent): Promise<T> {
    const first = this.#begin(steps, spent);
    if (first.done) return first.value;
    const { reads } = this.#state();
    const end = reads.begin(revision || this.#revision);
    try {
      const { defer } = this.#turns;
      await new Promise<void>(defer);
      reads.check();
      return await inTurns(steps, defer, () => {
        reads.check();
      });
    } finally {
      end();
    }
  }

  #begin<T>(steps: Steps<T>, spent: Spent): IteratorResult<undefined, T> {
    // Also of one that whoever takes it ends.
    let effort = this.#state().keyspace.turnEffort;
    try {
      const first = steps.next();
      if (first.done) ({ effort } = spent);
      return first;
    } finally {
      this.#turns.use(effort);
    }
  }

  /** etcd's HashKV; revision 0 = now. Errors: 'compacted', 'future-revision'. */
  async hashKv(revision = 0): Promise<KeyHash> {
    for (;;) {
      const state = this.#state();
      const kept = revision > 0 ? await state.compaction.hashAt(revision) : undefined;
      if (kept) return kept;
      checkRevision(revision, this.#revision, state.compaction.revision);
      const at = revision > 0 ? revision : this.#revision;
      // Other tables spoil it as well.
      const compactRevision = (): number =>
        this.#state() === state ? state.compaction.revision : NaN;
      const hash = await hashFlushed(state, at, compactRevision);
      if (hash) return hash;
    }
  }

  get #revision(): number {
    return this.#state().keyspace.revision;
  }
}
