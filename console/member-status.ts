// Polls a member's Raft status ten times per second and emits a `status` event whenever it changes.
import type { Clock } from '../runtime/clock.js';
import type { MemberRaftStatus, MemberApi } from '../store/index.js';
import type { ConsoleEvent } from './events.js';

export type MemberStatusEvent = Omit<Extract<ConsoleEvent, { type: 'status' }>, 'at' | 'member'>;

const pollIntervalMs = 100;
/**
 * After this many intervals without contact from a leader, events include the time since the last
 * contact.
 */
const lateHeartbeats = 3;

/** Starts polling and returns a function that stops it. */
export function pollMemberStatus(
  node: MemberApi,
  clock: Clock,
  onStatus: (raftStatus: MemberStatusEvent) => void,
): () => void {
  let last = '';
  const poll = (): void => {
    const raftStatus = toStatusEvent(node, node.raftStatus());
    const text = JSON.stringify(raftStatus);
    if (text !== last) onStatus(raftStatus);
    last = text;
    cancel = clock.after(pollIntervalMs, poll);
  };
  let cancel = clock.after(0, poll);
  return () => {
    cancel();
  };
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
