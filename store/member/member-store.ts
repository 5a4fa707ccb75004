// Implements etcd's KV, Watch and Lease APIs for one caller. Writes go through the Raft log, and
// linearizable reads are served locally after ReadIndex. Permissions are checked when a write is
// applied, and in the same event-loop iteration as a read, so that no role change can come in
// between.
import assert from 'node:assert/strict';
import { checkLeaseKeys, checkTxnAccess } from '../auth/permission-checks.ts';
import { StoreError } from '../errors.ts';
import {
  leaderTermKey,
  isReadOnly,
  type GrantedLease,
  type KeyValue,
  type Lease,
  type RangeQuery,
  type RangeResult,
  type Revision,
  type StoreStatus,
  type Txn,
  type TxnResult,
  type WatchQuery,
} from '../kv.ts';
import { checkRangeQuery, checkTxn } from '../state/mvcc/txn-validation.ts';
import type { Caller, MemberKeyValueStore, PollableWatch } from '../member-api.ts';
import { guardKeyRecords } from '../key-record-guard.ts';
import { rejectIfLearner, type MemberDeps } from './member-deps.ts';
import type { Command } from '../state/command.ts';
import { quotaOf } from './options.ts';

export class MemberStore implements MemberKeyValueStore {
  readonly #deps: MemberDeps;
  readonly #caller: Caller | undefined;
  /** Spread into each command to identify the caller. */
  readonly #callerField: { readonly caller?: Caller };

  readonly #close: () => Promise<void>;

  /**
   * @param caller if absent, permissions are not checked.
   * @param close a no-op by default, because a per-caller store must not close the member.
   */
  constructor(deps: MemberDeps, caller?: Caller, close = (): Promise<void> => Promise.resolve()) {
    this.#deps = deps;
    this.#caller = caller;
    this.#close = close;
    this.#callerField = caller ? { caller } : {};
  }

  get currentRevision(): Revision | undefined {
    const { machine, replica } = this.#deps;
    return this.#caller === undefined && replica.canReadAtOnce ? machine.revision : undefined;
  }

  async range(query: RangeQuery): Promise<RangeResult> {
    const slices: (readonly KeyValue[])[] = [];
    const { revision, more, count } = await this.rangeTo(query, (kvs) => slices.push(kvs));
    return { revision, more, count, kvs: slices.length === 1 ? (slices[0] ?? []) : slices.flat() };
  }

  async rangeTo(
    query: RangeQuery,
    onKvs: (kvs: readonly KeyValue[]) => void,
    check?: () => void,
  ): Promise<Omit<RangeResult, 'kvs'>> {
    checkRangeQuery(query);
    const { machine, replica, health } = this.#deps;
    if (query.linearizable !== false) {
      rejectIfLearner(this.#deps);
      // As in etcd, this read fails even on a single member. `etcdctl endpoint health` and the
      // readiness check of kube-apiserver rely on that.
      if (health.problem?.cause === 'wal') throw new StoreError('timeout');
      if (!replica.canReadAtOnce) await replica.confirmRead();
    }
    // A single-key read is cheaper than waiting for the read budget.
    const budgetAvailable =
      query.end === undefined ? undefined : machine.reader.whenBudgetAvailable;
    if (budgetAvailable) await budgetAvailable;
    check?.();
    machine.auth.checkAccess(this.#caller, 'read', query);
    return machine.reader.rangeTo(query, onKvs);
  }

  async txn(txn: Txn, onKvs?: (kvs: readonly KeyValue[]) => void): Promise<TxnResult> {
    const { machine, replica, proposer, options } = this.#deps;
    rejectIfLearner(this.#deps);
    checkTxn(txn, options.maxTxnOps);
    if (!isReadOnly(txn)) {
      guardKeyRecords(txn, (key) => machine.reader.range({ key }).count > 0);
      const caller = this.#caller;
      const command: Command = caller ? { type: 'txn', txn, caller } : { type: 'txn', txn };
      const term = txn[leaderTermKey];
      try {
        return (await proposer.write(command, 'txn', term)).result;
      } catch (error) {
        const isFull = error instanceof StoreError && error.code === 'no-space';
        if (!isFull || !(await proposer.isExempt(txn))) throw error;
        const exempt = { type: 'exempt-txn', txn, ...this.#callerField } as const;
        return (await proposer.write(exempt, 'txn', term)).result;
      }
    }
    if (!isSerializable(txn)) await replica.confirmRead();
    checkTxnAccess(machine.access, this.#caller, txn);
    return machine.reader.readTxn(txn, onKvs);
  }

  /** Permissions are checked once, here. A failed check throws synchronously. */
  watch(query: WatchQuery, signal: AbortSignal): PollableWatch {
    const { machine } = this.#deps;
    rejectIfLearner(this.#deps);
    machine.auth.checkAccess(this.#caller, 'read', query);
    return machine.watch(query, signal);
  }

  async compact(revision: Revision, physical = false): Promise<Revision> {
    const { machine, proposer } = this.#deps;
    rejectIfLearner(this.#deps);
    const command = { type: 'compact', revision, ...this.#callerField } as const;
    const applied = await proposer.write(command, 'compact');
    if (physical) {
      await machine.compactionDone();
      await machine.flush();
    }
    return applied.revision;
  }

  async grantLease(ttlSeconds: number, id = 0n): Promise<GrantedLease> {
    const { proposer, options } = this.#deps;
    // A shorter lease would not survive an election.
    const minTtlSeconds = Math.ceil((options.electionMs * 1.5) / 1000);
    rejectIfLearner(this.#deps);
    const result = await proposer.write(
      {
        type: 'lease-grant',
        id: id === 0n ? this.#newLeaseId() : id,
        ttlSeconds: Math.max(ttlSeconds, minTtlSeconds),
        ...this.#callerField,
      },
      'lease',
    );
    return { ...result.lease, revision: result.revision };
  }

  async keepLeaseAlive(id: bigint): Promise<Lease> {
    const { machine, forwardToLeader } = this.#deps;
    await this.#prepareCheck();
    checkLeaseKeys(machine.access, this.#caller, id, 'write');
    const reply = await forwardToLeader({ type: 'lease-renew', id });
    assert(reply.type === 'lease', 'expected a lease in the renewal reply');
    const { ttlSeconds, grantedTtlSeconds } = reply;
    return { id, ttlSeconds, grantedTtlSeconds };
  }

  async revokeLease(id: bigint): Promise<Revision> {
    rejectIfLearner(this.#deps);
    const command = { type: 'lease-revoke', id, ...this.#callerField } as const;
    return (await this.#deps.proposer.write(command, 'revoked')).revision;
  }

  async leaseTimeToLive(
    id: bigint,
    withKeys: boolean,
  ): Promise<(Lease & { readonly keys: readonly Uint8Array[] }) | undefined> {
    const { machine, forwardToLeader } = this.#deps;
    await this.#prepareCheck();
    if (withKeys) checkLeaseKeys(machine.access, this.#caller, id, 'read');
    else machine.auth.checkLogin(this.#caller);
    const reply = await forwardToLeader({ type: 'lease-time-to-live', id, withKeys });
    if (reply.type === 'none') return undefined;
    assert(reply.type === 'lease', 'expected a lease in the time-to-live reply');
    const { ttlSeconds, grantedTtlSeconds, keys } = reply;
    return { id, ttlSeconds, grantedTtlSeconds, keys };
  }

  /** The caller needs read permission on every key of every lease. */
  async leases(): Promise<readonly bigint[]> {
    const { machine } = this.#deps;
    await this.#prepareCheck();
    machine.auth.checkLogin(this.#caller);
    const ids = await this.#listLeaseIds();
    for (const id of ids) checkLeaseKeys(machine.access, this.#caller, id, 'read');
    return ids;
  }

  async #listLeaseIds(): Promise<readonly bigint[]> {
    const { machine, replica, forwardToLeader } = this.#deps;
    // Only the leader knows the order of expiry, but etcd's LeaseLeases also answers without one.
    if (!replica.hasLeader) return machine.leases.list().map(({ id }) => id);
    const reply = await forwardToLeader({ type: 'lease-ids' });
    assert(reply.type === 'lease-ids', 'expected lease IDs in the reply');
    return reply.ids;
  }

  status(): Promise<StoreStatus> {
    const { machine, replica, options } = this.#deps;
    const { quotaBytes } = quotaOf(options);
    const { revision, compactRevision, sizeBytes, alarms } = machine.status();
    const { hasLeader, isLeader } = replica;
    const state = { revision, compactRevision, sizeBytes, quotaBytes, hasLeader, isLeader, alarms };
    return Promise.resolve(state);
  }

  close(): Promise<void> {
    return this.#close();
  }

  /** Permissions are checked against the local state, so it must be up to date first. */
  async #prepareCheck(): Promise<void> {
    const { machine, replica } = this.#deps;
    rejectIfLearner(this.#deps);
    if (this.#caller && machine.auth.isEnabled) await replica.confirmRead();
  }

  /** Returns a random positive 63-bit ID, in the range that etcd uses. */
  #newLeaseId(): bigint {
    const { random } = this.#deps;
    const part = (): bigint => BigInt(Math.floor(random() * 2 ** 31));
    return (part() << 32n) | (part() << 1n) | 1n;
  }
}

/** Returns true if every operation is a serializable range, or if there are no operations. */
function isSerializable(txn: Txn): boolean {
  return [...txn.success, ...txn.failure].every(
    (op) => op.type === 'range' && op.linearizable === false,
  );
}
