// Polls a member's Raft status ten times per second and emits a `status` event whenever it changes.
import type { Clock } from '../runtime/time/clock.ts';
import type { MemberApi, MemberRaftStatus } from '../store/index.ts';
import type { EventOfType } from './events.ts';

export type MemberStatusEvent = Omit<EventOfType<'status'>, 'at' | 'member'>;

const pollIntervalMs = 100;
/**
 * After this many intervals without contact from a leader, events include the time since the last
 * contact.
 */
const lateHeartbeats = 3;

/**
 * Starts polling. `pollNow` reports a change at once, without waiting for the next interval.
 * @param onInterval Called in each interval, also if nothing has changed.
 */
export function pollMemberStatus(
  node: MemberApi,
  clock: Clock,
  onStatus: (raftStatus: MemberStatusEvent) => void,
  onInterval: () => void,
): { readonly pollNow: () => void; readonly stop: () => void } {
  let last = '';
  const pollNow = (): void => {
    const raftStatus = toStatusEvent(node, node.raftStatus());
    const text = JSON.stringify(raftStatus);
    if (text !== last) onStatus(raftStatus);
    last = text;
  };
  const poll = (): void => {
    pollNow();
    onInterval();
    cancel = clock.after(pollIntervalMs, poll);
  };
  let cancel = clock.after(0, poll);
  const stop = (): void => {
    cancel();
  };
  return { pollNow, stop };
}

function toStatusEvent(node: MemberApi, raftStatus: MemberRaftStatus): MemberStatusEvent {
  const { role, term, leader, lastIndex, commitIndex, appliedIndex } = raftStatus;
  const isLate =
    role !== 'leader' && raftStatus.electionElapsedMs >= lateHeartbeats * pollIntervalMs;
  return {
    type: 'status',
    role,
    ...(leader !== 0n && { leader: node.nameOf(leader) }),
    term,
    lastIndex,
    committed: commitIndex,
    applied: appliedIndex,
    sinceHeartbeatMs: isLate ? raftStatus.electionElapsedMs : 0,
    electionTimeoutMs: isLate ? raftStatus.electionTimeoutMs : 0,
    revision: node.header().revision,
    ...(raftStatus.compactRevision > 0 && { compacted: raftStatus.compactRevision }),
  };
}
