// Polls a member's Raft status ten times per second and emits a `pulse` event whenever it changes.
import type { Clock, MemberRaftStatus, MemberApi } from '../../store/index.js';
import type { ConsoleEvent } from './events.js';

export type MemberStatusEvent = Omit<Extract<ConsoleEvent, { type: 'pulse' }>, 'at' | 'member'>;

const pollIntervalMs = 100;
/**
 * After this many intervals without contact from a leader, events include the time since the last
 * contact.
 */
const lateHeartbeats = 3;

const roles = { leader: 'leads', follower: 'follows', candidate: 'asks' } as const;

/** Starts polling and returns a function that stops it. */
export function pollMemberStatus(
  node: MemberApi,
  clock: Clock,
  onStatus: (pulse: MemberStatusEvent) => void,
): () => void {
  let last = '';
  const poll = (): void => {
    const pulse = toStatusEvent(node, node.raftStatus());
    const text = JSON.stringify(pulse);
    if (text !== last) onStatus(pulse);
    last = text;
    cancel = clock.after(pollIntervalMs, poll);
  };
  let cancel = clock.after(0, poll);
  return () => {
    cancel();
  };
}

function toStatusEvent(node: MemberApi, pulse: MemberRaftStatus): MemberStatusEvent {
  const { role, term, leader, lastIndex, commitIndex, appliedIndex, electionTimeoutMs } = pulse;
  const isLate = role !== 'leader' && pulse.electionElapsedMs >= lateHeartbeats * pollIntervalMs;
  return {
    type: 'pulse',
    role: roles[role],
    ...(leader !== 0n && { leader: node.nameOf(leader) }),
    term,
    saved: lastIndex,
    committed: commitIndex,
    applied: appliedIndex,
    heardMs: isLate ? pulse.electionElapsedMs : 0,
    patienceMs: isLate ? electionTimeoutMs : 0,
    revision: node.header().revision,
    ...(pulse.compactRevision > 0 && { compacted: pulse.compactRevision }),
  };
}
