// Writer: puts commands through the log, after asking whether there is room for them (etcd's quota).
import type { Replica } from '../consensus/replica.js';
import { StoreError } from '../errors.js';
import type { Command, CommandResult } from '../state/command.js';
import { costOf } from '../state/quota.js';
import type { MemberCounts } from './counters.js';
import type { MemberSettings } from './options.js';

/** Part of the quota below which the NOSPACE alarm is lifted: far enough from the limit not to come back at once. */
const roomShare = 0.9;

/**
 * With the same few rows in it LMDB's file has 16 pages and etcd's 5: it keeps those that one commit replaced for the next.
 * They are no reason to refuse the first puts below a quota of some pages, as etcd's own tests set it.
 */
const spareBytes = 11 * 4_096;

/** Of what is applied and waits in memory for the tables. */
const pendingBytesMax = 256 * 2 ** 20;

export class Writer {
  readonly #replica: Replica;
  readonly #counts: MemberCounts;
  readonly #options: MemberSettings;

  constructor(replica: Replica, counts: MemberCounts, options: MemberSettings) {
    this.#replica = replica;
    this.#counts = counts;
    this.#options = options;
  }

  /** Errors: 'no-space' (and the alarm is raised), 'too-many-requests' (the disk does not keep up), whatever the command is refused with, and the log's own. */
  async write<T extends CommandResult['type']>(
    command: Command,
    type: T,
  ): Promise<Extract<CommandResult, { readonly type: T }>> {
    const cost = costOf(command);
    if (cost > 0) await this.#makeSureOfRoom(cost);
    const result = await this.#counts.proposal(() => this.#replica.propose(command));
    if (result.type !== type) throw new Error(`expected a ${type} result, got ${result.type}`);
    return result as Extract<CommandResult, { readonly type: T }>; // as: just checked; T is beyond narrowing
  }

  async #makeSureOfRoom(cost: number): Promise<void> {
    const { quotaBytes, liftsNoSpace } = this.#options;
    const { machine, identity } = this.#replica;
    // A defragmentation holds up the tables for as long as it takes, a slow disk for ever.
    if (machine.pendingBytes + cost > pendingBytesMax) throw new StoreError('too-many-requests');
    const usedBytes = liftsNoSpace ? machine.sizeBytes : machine.fileBytes - spareBytes;
    const limitBytes = quotaBytes > 0 ? quotaBytes : Infinity;
    if (machine.hasAlarm('nospace')) {
      if (!liftsNoSpace || usedBytes + cost >= limitBytes * roomShare) return;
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
    await this.#counts.proposal(() => this.#replica.propose(command));
  }
}
