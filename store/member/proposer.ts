// Proposes commands after checking them against the backend quota.
import type { Replica } from '../consensus/replica.js';
import { StoreError } from '../errors.js';
import type { Command, CommandResult } from '../state/command.js';
import { quotaCost } from '../state/quota.js';
import type { MemberCounters } from './counters.js';
import type { MemberSettings } from './options.js';

/** The NOSPACE alarm is disarmed below this fraction of the quota, so that it does not flap. */
const disarmThreshold = 0.9;

/**
 * For the same few entries, an LMDB file has 16 pages and etcd's has 5, because LMDB keeps replaced
 * pages for the next commit. The difference is not counted, so that the first puts fit a quota of a
 * few pages, as in etcd's own tests.
 */
const spareBytes = 11 * 4_096;

/** Limits the data that has been applied but not yet committed to the backend. */
const maxPendingBytes = 256 * 2 ** 20;

export class Proposer {
  readonly #replica: Replica;
  readonly #counters: MemberCounters;
  readonly #options: MemberSettings;

  constructor(replica: Replica, counters: MemberCounters, options: MemberSettings) {
    this.#replica = replica;
    this.#counters = counters;
    this.#options = options;
  }

  /**
   * Proposes a command and resolves with its result.
   * @throws StoreError 'no-space', which also raises the alarm; 'too-many-requests' if the disk
   * cannot keep up; or any error from proposing or applying the command.
   */
  async write<T extends CommandResult['type']>(
    command: Command,
    type: T,
  ): Promise<Extract<CommandResult, { readonly type: T }>> {
    const cost = quotaCost(command);
    if (cost > 0) await this.#checkQuota(cost);
    const result = await this.#counters.trackProposal(() => this.#replica.propose(command));
    if (result.type !== type) throw new Error(`expected a ${type} result, got ${result.type}`);
    // Safe because the type was just checked, and T cannot be narrowed.
    return result as Extract<CommandResult, { readonly type: T }>;
  }

  async #checkQuota(cost: number): Promise<void> {
    const { quotaBytes, autoDisarmNoSpace } = this.#options;
    const { machine, identity } = this.#replica;
    // Commits stall during a defragmentation, and a slow disk may never catch up.
    if (machine.pendingBytes + cost > maxPendingBytes) throw new StoreError('too-many-requests');
    const usedBytes = autoDisarmNoSpace ? machine.sizeBytes : machine.fileBytes - spareBytes;
    const limitBytes = quotaBytes > 0 ? quotaBytes : Infinity;
    if (machine.hasAlarm('nospace')) {
      if (!autoDisarmNoSpace || usedBytes + cost >= limitBytes * disarmThreshold) return;
      for (const { member, alarm } of machine.alarmRows)
        if (alarm === 'nospace') await this.#setAlarm('deactivate', member);
      return;
    }
    if (usedBytes + cost < limitBytes) return;
    await this.#setAlarm('activate', identity.memberId);
    throw new StoreError('no-space');
  }

  async #setAlarm(action: 'activate' | 'deactivate', member: bigint): Promise<void> {
    const command = { type: 'alarm', action, alarm: 'nospace', member } as const;
    await this.#counters.trackProposal(() => this.#replica.propose(command));
  }
}
