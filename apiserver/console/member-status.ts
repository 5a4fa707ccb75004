// Polls a member's Raft status ten times per second and emits a `pulse` event whenever it changes.
import type { Clock, NodePulse, StoreNode } from '../../store/index.js';
import type { Fact } from './events.js';

export type ToldPulse = Omit<Extract<Fact, { type: 'pulse' }>, 'at' | 'member'>;

const everyMs = 100;
/**
 * After this many intervals without contact from a leader, events include the time since the last
 * contact.
 */
const lateHeartbeats = 3;

const roles = { leader: 'leads', follower: 'follows', candidate: 'asks' } as const;

/** Starts polling and returns a function that stops it. */
export function followPulse(
  node: StoreNode,
  clock: Clock,
  tell: (pulse: ToldPulse) => void,
): () => void {
  let last = '';
  const beat = (): void => {
    const pulse = toldOf(node, node.pulse());
    const text = JSON.stringify(pulse);
    if (text !== last) tell(pulse);
    last = text;
    cancel = clock.after(everyMs, beat);
  };
  let cancel = clock.after(0, beat);
  return () => {
    cancel();
  };
}

function toldOf(node: StoreNode, pulse: NodePulse): ToldPulse {
  const { role, term, leader, lastIndex, commitIndex, appliedIndex, patienceMs } = pulse;
  const isLate = role !== 'leader' && pulse.heardMs >= lateHeartbeats * everyMs;
  return {
    type: 'pulse',
    role: roles[role],
    ...(leader !== 0n && { leader: node.nameOf(leader) }),
    ...{ term, saved: lastIndex, committed: commitIndex, applied: appliedIndex },
    heardMs: isLate ? pulse.heardMs : 0,
    patienceMs: isLate ? patienceMs : 0,
    revision: node.header().revision,
    ...(pulse.compactRevision > 0 && { compacted: pulse.compactRevision }),
  };
}
