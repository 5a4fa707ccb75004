// Proposes commands after checking them against the backend quota and the heap.
import { spareBytes } from '../backend/backend.ts';
import type { Replica } from '../consensus/replica.ts';
import type { Transport } from '../consensus/transport.ts';
import { heapFullError, StoreError } from '../errors.ts';
import type { Txn } from '../kv.ts';
import type { Command, CommandResult } from '../state/command.ts';
import { onlyUpdates } from '../state/only-updates.ts';
import { quotaCost } from '../state/quota.ts';
import type { MemberCounters } from './counters.ts';
import { findMemberWithFullHeap, listHeapAlarms } from './heap-alarm.ts';
import { quotaOf, type MemberSettings } from './options.ts';

/** The NOSPACE alarm is disarmed below this fraction of the quota, so that it does not flap. */
const disarmThreshold = 0.9;

/** Limits the data that has been applied but not yet committed to the backend. */
const maxPendingBytes = 256 * 2 ** 20;

export class Proposer {
  readonly #replica: Replica;
  readonly #transport: Transport;
  readonly #counters: MemberCounters;
  readonly #options: MemberSettings;

  constructor(
    replica: Replica,
    transport: Transport,
    counters: MemberCounters,
    options: MemberSettings,
  ) {
    this.#replica = replica;
    this.#transport = transport;
    this.#counters = counters;
    this.#options = options;
  }

  /**
   * The bytes that count against the quota. The spare pages do not, so that the first puts fit a quota
   * of a few pages, as in etcd's own tests.
   */
  get usedBytes(): number {
    const { machine } = this.#replica;
    return quotaOf(this.#options).autoDisarmNoSpace
      ? machine.sizeBytes
      : machine.fileBytes - spareBytes;
  }

  /**
   * Proposes a command and resolves with its result.
   * @param term if set, fails with 'not-leader' unless this member is the leader of that term.
   * @throws StoreError 'no-space', which also raises the alarm; 'too-many-requests' if the disk
   * cannot keep up; or any error from proposing or applying the command.
   */
  async write<T extends CommandResult['type']>(
    command: Command,
    type: T,
    term?: number,
  ): Promise<Extract<CommandResult, { readonly type: T }>> {
    const cost = quotaCost(command);
    const alarmChange = cost > 0 ? this.#checkQuota(cost) : undefined;
    if (alarmChange) await alarmChange;
    let result: CommandResult;
    this.#counters.onProposed();
    try {
      result = await this.#replica.propose(command, term);
    } catch (error) {
      this.#counters.onProposalSettled(error);
      // The alarm may have been raised after the check above, and the state machine names no cause.
      if (error instanceof StoreError && error.code === 'no-space') this.#throwIfHeapAlarm();
      throw error;
    }
    this.#counters.onProposalSettled();
    if (result.type !== type) throw new Error(`expected a ${type} result, got ${result.type}`);
    // Safe because the type was just checked, and T cannot be narrowed.
    return result as Extract<CommandResult, { readonly type: T }>;
  }

  /**
   * Returns true if a transaction that failed with 'no-space' may be proposed as an 'exempt-txn':
   * only a heap is full, and the transaction adds no data.
   */
  async isExempt(txn: Txn): Promise<boolean> {
    const replica = this.#replica;
    const { machine } = replica;
    const { memory } = this.#options;
    const { quotaBytes } = quotaOf(this.#options);
    if (
      memory?.level === 'exhausted' ||
      findMemberWithFullHeap(replica, this.#transport, 'exhausted')
    )
      return false;
    const heapAlarms = listHeapAlarms(replica);
    const isQuotaExhausted =
      machine.memberAlarms.some(({ member }) => !heapAlarms.includes(member)) ||
      (quotaBytes > 0 && this.usedBytes + quotaCost({ type: 'txn', txn }) >= quotaBytes);
    if (isQuotaExhausted) return false;
    return onlyUpdates(txn, machine.reader);
  }

  /** Returns a promise only if an alarm must be raised or cleared. */
  #checkQuota(cost: number): Promise<void> | undefined {
    const { memory, name } = this.#options;
    const { quotaBytes, autoDisarmNoSpace } = quotaOf(this.#options);
    const { machine } = this.#replica;
    // Commits stall during a defragmentation, and a slow disk may never catch up.
    if (machine.pendingBytes + cost > maxPendingBytes) throw new StoreError('too-many-requests');
    if (memory?.isAtLeast('full') === true) throw heapFullError(`member ${name}`);
    const { usedBytes } = this;
    const limitBytes = quotaBytes > 0 ? quotaBytes : Infinity;
    if (!machine.hasAlarm('nospace'))
      return usedBytes + cost < limitBytes ? undefined : this.#raiseAlarm();
    this.#throwIfHeapAlarm();
    const hasSpace = autoDisarmNoSpace && usedBytes + cost < limitBytes * disarmThreshold;
    // Any heap alarm that is left belongs to a member that is down or was removed.
    const obsolete = hasSpace
      ? machine.memberAlarms.filter(({ alarm }) => alarm === 'nospace').map(({ member }) => member)
      : listHeapAlarms(this.#replica);
    return obsolete.length > 0 ? this.#clearAlarms(obsolete) : undefined;
  }

  #throwIfHeapAlarm(): void {
    const fullMember = findMemberWithFullHeap(this.#replica, this.#transport);
    if (fullMember) throw heapFullError(`member ${fullMember.name}`);
  }

  async #raiseAlarm(): Promise<never> {
    await this.setNoSpaceAlarm('activate', this.#replica.identity.memberId);
    throw new StoreError('no-space');
  }

  async #clearAlarms(members: readonly bigint[]): Promise<void> {
    for (const member of members) await this.setNoSpaceAlarm('deactivate', member);
  }

  async setNoSpaceAlarm(action: 'activate' | 'deactivate', member: bigint): Promise<void> {
    await this.write({ type: 'alarm', action, alarm: 'nospace', member }, 'alarm');
  }
}
