// Implements etcd's KV, Watch and Lease APIs for one caller. Writes go through the Raft log, and
// linearizable reads are served locally after ReadIndex. Permissions are checked when a write is
// applied, and in the same event-loop iteration as a read, so that no role change can come in
// between.
import assert from 'node:assert/strict';
import { checkLeaseRead, checkLeaseWrite, checkTxnAccess } from '../auth/permission-checks.js';
import type {
  GrantedLease,
  KeyValue,
  Lease,
  RangeQuery,
  RangeResult,
  Revision,
  StoreStatus,
  Txn,
  TxnResult,
  WatchQuery,
} from '../kv.js';
import { checkRangeQuery, checkTxn, isReadOnly } from '../state/mvcc/txn-validation.js';
import type { Caller, NodeStore, NodeWatch } from '../member-api.js';
import { refuseAsLearner, type MemberParts } from './member-deps.js';

export class MemberStore implements NodeStore {
  readonly #parts: MemberParts;
  readonly #caller: Caller | undefined;
  /** Spread into each command to identify the caller. */
  readonly #by: { readonly caller?: Caller };

  readonly #close: () => Promise<void>;

  /**
   * @param caller if absent, permissions are not checked.
   * @param close a no-op by default, because a per-caller store must not close the member.
   */
  constructor(parts: MemberParts, caller?: Caller, close = (): Promise<void> => Promise.resolve()) {
    this.#parts = parts;
    this.#caller = caller;
    this.#close = close;
    this.#by = caller ? { caller } : {};
  }

  get currentRevision(): Revision | undefined {
    const { machine, replica } = this.#parts;
    return this.#caller === undefined && replica.canReadAtOnce ? machine.revision : undefined;
  }

  async range(query: RangeQuery): Promise<RangeResult> {
    const slices: (readonly KeyValue[])[] = [];
    const summary = await this.rangeTo(query, (kvs) => slices.push(kvs));
    return { ...summary, kvs: slices.length === 1 ? (slices[0] ?? []) : slices.flat() };
  }

  async rangeTo(
    query: RangeQuery,
    take: (kvs: readonly KeyValue[]) => void,
    check?: () => void,
  ): Promise<Omit<RangeResult, 'kvs'>> {
    checkRangeQuery(query);
    const { machine, replica } = this.#parts;
    if (query.linearizable !== false) {
      refuseAsLearner(this.#parts);
      await replica.confirmRead();
    }
    // A single-key read is cheaper than waiting for the read budget.
    const turn = query.end === undefined ? undefined : machine.reader.readingTurn;
    if (turn) await turn;
    check?.();
    machine.auth.checkAccess(this.#caller, 'read', query);
    return machine.reader.rangeTo(query, take);
  }

  async txn(txn: Txn, tell?: (kvs: readonly KeyValue[]) => void): Promise<TxnResult> {
    const { machine, replica, writer, options } = this.#parts;
    refuseAsLearner(this.#parts);
    checkTxn(txn, options.maxTxnOps);
    if (!isReadOnly(txn))
      return (await writer.write({ type: 'txn', txn, ...this.#by }, 'txn')).result;
    if (!isSerializable(txn)) await replica.confirmRead();
    checkTxnAccess(machine.access, this.#caller, txn);
    return machine.reader.readTxn(txn, tell);
  }

  /** Permissions are checked once, here. A failed check throws synchronously. */
  watch(query: WatchQuery, signal: AbortSignal): NodeWatch {
    const { machine } = this.#parts;
    refuseAsLearner(this.#parts);
    machine.auth.checkAccess(this.#caller, 'read', query);
    return machine.watch(query, signal);
  }

  async compact(revision: Revision, physical = false): Promise<Revision> {
    const { machine, writer } = this.#parts;
    refuseAsLearner(this.#parts);
    const command = { type: 'compact', revision, ...this.#by } as const;
    const applied = await writer.write(command, 'compact');
    if (physical) {
      await machine.compactionDone();
      await machine.flush();
    }
    return applied.revision;
  }

  async grantLease(ttlSeconds: number, id = 0n): Promise<GrantedLease> {
    const { writer, options } = this.#parts;
    // A shorter lease would not survive an election.
    const ttlSecondsMin = Math.ceil((options.electionMs * 1.5) / 1000);
    refuseAsLearner(this.#parts);
    const answer = await writer.write(
      {
        type: 'lease-grant',
        id: id === 0n ? this.#newLeaseId() : id,
        ttlSeconds: Math.max(ttlSeconds, ttlSecondsMin),
        ...this.#by,
      },
      'lease',
    );
    return { ...answer.lease, revision: answer.revision };
  }

  async keepLeaseAlive(id: bigint): Promise<Lease> {
    const { machine, askLeader } = this.#parts;
    await this.#prepareCheck();
    checkLeaseWrite(machine.access, this.#caller, id);
    const reply = await askLeader({ type: 'lease-renew', id });
    assert(reply.type === 'lease', 'expected a lease in the renewal reply');
    const { ttlSeconds, grantedTtlSeconds } = reply;
    return { id, ttlSeconds, grantedTtlSeconds };
  }

  async revokeLease(id: bigint): Promise<Revision> {
    refuseAsLearner(this.#parts);
    const command = { type: 'lease-revoke', id, ...this.#by } as const;
    return (await this.#parts.writer.write(command, 'revoked')).revision;
  }

  async leaseTimeToLive(
    id: bigint,
    withKeys: boolean,
  ): Promise<(Lease & { readonly keys: readonly Uint8Array[] }) | undefined> {
    const { machine, askLeader } = this.#parts;
    await this.#prepareCheck();
    if (withKeys) checkLeaseRead(machine.access, this.#caller, id);
    else machine.auth.checkLogin(this.#caller);
    const reply = await askLeader({ type: 'lease-time-to-live', id, withKeys });
    if (reply.type === 'none') return undefined;
    assert(reply.type === 'lease', 'expected a lease in the time-to-live reply');
    const { ttlSeconds, grantedTtlSeconds, keys } = reply;
    return { id, ttlSeconds, grantedTtlSeconds, keys };
  }

  /** The caller needs read permission on every key of every lease. */
  async leases(): Promise<readonly bigint[]> {
    const { machine, askLeader } = this.#parts;
    await this.#prepareCheck();
    machine.auth.checkLogin(this.#caller);
    const reply = await askLeader({ type: 'lease-ids' });
    assert(reply.type === 'lease-ids', 'expected lease IDs in the reply');
    for (const id of reply.ids) checkLeaseRead(machine.access, this.#caller, id);
    return reply.ids;
  }

  status(): Promise<StoreStatus> {
    const { machine, replica, options } = this.#parts;
    const { quotaBytes } = options;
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
    const { machine, replica } = this.#parts;
    refuseAsLearner(this.#parts);
    if (this.#caller && machine.auth.isEnabled) await replica.confirmRead();
  }

  /** Returns a random positive 63-bit ID, in the range that etcd uses. */
  #newLeaseId(): bigint {
    const { random } = this.#parts;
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
