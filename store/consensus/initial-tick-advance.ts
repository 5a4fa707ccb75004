// Fast-forwards the first election timeout, like etcd's --initial-election-tick-advance, so that a
// starting cluster elects a leader about one election timeout sooner. A few ticks remain, so that
// the heartbeat of an existing leader can arrive first.
import type { Clock } from '../../runtime/clock.js';
import type { MemberId, Membership } from './raft/message.js';

export interface EarlyElectionParts {
  readonly replica: { readonly hasLeader: boolean; readonly membership: Membership };
  /** Advances the election timer by this many ticks. */
  readonly advance: (ticks: number) => void;
  readonly isReached: (member: MemberId) => boolean;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

const looksMax = 50;
const ticksLeft = 2;

/**
 * Advances the election timer once a quorum is reachable, giving up after `maxPolls` heartbeat
 * intervals. Returns a function that cancels it.
 */
export function hastenFirstElection(parts: EarlyElectionParts): () => void {
  const { replica, advance, isReached, clock, heartbeatMs, electionMs } = parts;
  let cancel: () => void = () => undefined;
  const look = (looksLeft: number): void => {
    const { voters } = replica.membership;
    if (replica.hasLeader || looksLeft === 0) return;
    if (voters.filter(isReached).length > voters.length / 2) {
      advance(Math.round(electionMs / heartbeatMs) - ticksLeft);
      return;
    }
    cancel = clock.after(heartbeatMs, () => {
      look(looksLeft - 1);
    });
  };
  look(looksMax);
  return () => {
    cancel();
  };
}
