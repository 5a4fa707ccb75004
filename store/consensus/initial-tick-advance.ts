// The time that a member spent before it could reach anybody counts towards its first election, as with etcd's
// --initial-election-tick-advance: a cluster that starts has its leader about one election timeout sooner. A few ticks are
// left, so that a leader who is there already is heard first.
import type { Clock } from '../../runtime/clock.js';
import type { MemberId, Membership } from './raft/message.js';

export interface EarlyElectionParts {
  readonly replica: { readonly hasLeader: boolean; readonly membership: Membership };
  /** As if so many ticks had passed. */
  readonly advance: (ticks: number) => void;
  readonly isReached: (member: MemberId) => boolean;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

const looksMax = 50;
const ticksLeft = 2;

/** Once a majority can be reached; not later than after `looksMax` heartbeats. Returns the function that ends it. */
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
