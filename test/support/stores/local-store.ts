// A KeyValueStore that applies commands directly to a state machine, without a Raft log.
import type { Clock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../../store/errors.ts';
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
} from '../../../store/kv.ts';
import { quotaCost } from '../../../store/state/quota.ts';
import type { Command, CommandResult, StateMachine } from '../../../store/state/state-machine.ts';
import { checkTxn } from '../../../store/state/mvcc/txn-validation.ts';

const expiryTickMs = 500;
const maxTxnOps = 128;
/** etcd's minimum TTL with its default election timeout of 1 s. */
const minLeaseTtlSeconds = 2;
const member = 1n;

export class LocalStore implements KeyValueStore {
  readonly machine: StateMachine;
  readonly #clock: Clock;
  #nextLeaseId = 1n;
  #cancelTick: (() => void) | undefined;
  #isClosed = false;

  constructor(machine: StateMachine, clock: Clock) {
    this.machine = machine;
    this.#clock = clock;
    machine.leases.promote();
    this.#scheduleTick();
  }

  // This is async so that a StoreError becomes a rejection, as the interface requires.
  async range(query: RangeQuery): Promise<RangeResult> {
    this.#checkOpen();
    return this.machine.reader.range(query);
  }

  async txn(txn: Txn): Promise<TxnResult> {
    checkTxn(txn, maxTxnOps);
    return this.#apply({ type: 'txn', txn }, 'txn').result;
  }

  watch(query: WatchQuery, signal: AbortSignal): AsyncIterable<WatchBatch> {
    return this.machine.watch(query, signal);
  }

  async compact(revision: number): Promise<Revision> {
    return this.#apply({ type: 'compact', revision }, 'compact').revision;
  }

  async grantLease(ttlSeconds: number, id = 0n): Promise<GrantedLease> {
    const ttl = Math.max(ttlSeconds, minLeaseTtlSeconds);
    const command = {
      type: 'lease-grant',
      id: id || this.#freeLeaseId(),
      ttlSeconds: ttl,
    } as const;
    const { lease, revision } = this.#apply(command, 'lease');
    this.#scheduleTick();
    return { ...lease, revision };
  }

  async keepLeaseAlive(id: bigint): Promise<Lease> {
    this.#checkOpen();
    return this.machine.leases.renew(id);
  }

  async revokeLease(id: bigint): Promise<Revision> {
    return this.#apply({ type: 'lease-revoke', id }, 'revoked').revision;
  }

  async status(): Promise<StoreStatus> {
    this.#checkOpen();
    const { revision, compactRevision, sizeBytes, quotaBytes, alarms } = this.machine.status();
    return {
      revision,
      compactRevision,
      sizeBytes,
      quotaBytes,
      alarms,
      hasLeader: true,
      isLeader: true,
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTick?.();
    await this.machine.close();
  }

  /**
   * Applies any command, including those that KeyValueStore lacks, such as alarms and checkpoints.
   */
  command(command: Command): CommandResult {
    this.#checkOpen();
    this.#checkQuota(command);
    return this.#propose(command);
  }

  #apply<T extends CommandResult['type']>(
    command: Command,
    type: T,
  ): Extract<CommandResult, { type: T }> {
    const result = this.command(command);
    if (result.type === 'error') throw result.error;
    if (result.type !== type) throw new Error(`expected a ${type} result, got ${result.type}`);
    // Safe because the type was just checked, and T cannot be narrowed.
    return result as Extract<CommandResult, { type: T }>;
  }

  #propose(command: Command): CommandResult {
    const { machine } = this;
    const [result] = machine.apply(machine.appliedIndex + 1, 1, [command]);
    if (!result) throw new Error('the command was not applied');
    return result;
  }

  #checkQuota(command: Command): void {
    const cost = quotaCost(command);
    if (cost === 0) return;
    const { sizeBytes, quotaBytes, alarms } = this.machine.status();
    if (sizeBytes + cost < quotaBytes || alarms.includes('nospace')) return;
    this.#propose({ type: 'alarm', action: 'activate', alarm: 'nospace', member });
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new StoreError('stopped');
  }

  #freeLeaseId(): bigint {
    while (this.machine.leases.has(this.#nextLeaseId)) this.#nextLeaseId++;
    return this.#nextLeaseId++;
  }

  #scheduleTick(): void {
    if (this.machine.leases.size === 0) return;
    this.#cancelTick ??= this.#clock.after(expiryTickMs, () => {
      this.#cancelTick = undefined;
      if (this.#isClosed) return;
      for (const id of this.machine.leases.expired()) this.#propose({ type: 'lease-revoke', id });
      this.#scheduleTick();
    });
  }
}
