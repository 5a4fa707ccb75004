// Raises the NOSPACE alarm while this member's heap is full. Every member applies every write, so
// it would not be enough to reject the writes of this member's own clients.
//
// Only a member knows when its heap has space again, so the others must not disarm this alarm as
// they disarm the quota alarm. Its member ID is therefore inverted, which needs no new alarm type in
// the log, in snapshots or in the etcd API.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { Replica } from '../consensus/replica.ts';
import type { Transport } from '../consensus/transport.ts';
import type { MemberInfo } from '../member-api.ts';
import type { MemberSettings } from './options.ts';
import { reportTaskFailure } from './task-failure.ts';

interface HeapAlarmDeps {
  readonly options: MemberSettings;
  readonly replica: Replica;
  readonly clock: Clock;
  readonly proposer: {
    setNoSpaceAlarm(action: 'activate' | 'deactivate', alarmId: bigint): Promise<unknown>;
  };
}

const pollIntervalMs = 250;

/** 'exhausted' is raised in addition to 'full', and also stops updates. See MemoryLevel. */
const levels = ['full', 'exhausted'] as const;
type Level = (typeof levels)[number];

const alarmIdOf = (member: bigint, level: Level): bigint =>
  BigInt.asUintN(64, ~member) ^ (level === 'full' ? 0n : 1n);

const isActive = ({ machine }: Replica, alarmId: bigint): boolean =>
  machine.memberAlarms.some(({ alarm, member }) => alarm === 'nospace' && member === alarmId);

/** Ignores a member that is down, which could never disarm its alarm. */
export function findMemberWithFullHeap(
  replica: Replica,
  transport: Transport,
  level: Level = 'full',
): MemberInfo | undefined {
  const isUp = (id: bigint): boolean =>
    id === replica.identity.memberId || transport.activeSince(id) !== undefined;
  return replica.machine.members
    .list()
    .find(({ id }) => isActive(replica, alarmIdOf(id, level)) && isUp(id));
}

/** Returns the IDs of the active heap alarms, including those of removed members. */
export function listHeapAlarms(replica: Replica): readonly bigint[] {
  const { members } = replica.machine;
  return [...members.list().map(({ id }) => id), ...members.removed]
    .flatMap((id) => levels.map((level) => alarmIdOf(id, level)))
    .filter((alarmId) => isActive(replica, alarmId));
}

/** Keeps the alarm equal to the state of the heap, until the signal aborts. */
export async function syncHeapAlarm(
  { options, replica, proposer, clock }: HeapAlarmDeps,
  signal: AbortSignal,
): Promise<void> {
  const { memberId } = replica.identity;
  const { memory } = options;
  const hasAlarm = (level: Level): boolean => isActive(replica, alarmIdOf(memberId, level));
  // Without a monitored heap, only an alarm from an earlier process is left to disarm.
  while (!signal.aborted && (memory?.isMonitored === true || levels.some(hasAlarm))) {
    for (const level of levels) {
      const isDue = memory?.isAtLeast(level) === true;
      if (isDue !== hasAlarm(level))
        await proposer
          .setNoSpaceAlarm(isDue ? 'activate' : 'deactivate', alarmIdOf(memberId, level))
          .catch(reportTaskFailure(options, 'update the heap alarm'));
    }
    await sleep(clock, pollIntervalMs, signal);
  }
}
