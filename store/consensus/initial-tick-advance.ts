// Fast-forwards the first election timeout, like etcd's --initial-election-tick-advance, so that a
// starting cluster elects a leader about one election timeout sooner. A few ticks remain, so that
// the heartbeat of an existing leader can arrive first.
import type { Clock } from '../../runtime/time/clock.ts';
import type { MemberId, Membership } from './raft/message.ts';

export interface InitialTickAdvanceDeps {
  readonly replica: { readonly hasLeader: boolean; readonly membership: Membership };
  /** Advances the election timer by this many ticks. */
  readonly advance: (ticks: number) => void;
  readonly isReachable: (member: MemberId) => boolean;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

const maxPolls = 50;
const ticksLeft = 2;

/**
 * Advances the election timer once a quorum is reachable, giving up after `maxPolls` heartbeat
 * intervals. Returns a function that cancels it.
 */
export function advanceInitialElectionTicks(deps: InitialTickAdvanceDeps): () => void {
  const { replica, advance, isReachable, clock, heartbeatMs, electionMs } = deps;
  let cancel: () => void = () => undefined;
  const poll = (pollsLeft: number): void => {
    const { voters } = replica.membership;
    if (replica.hasLeader || pollsLeft === 0) return;
    if (voters.filter(isReachable).length > voters.length / 2) {
      advance(Math.round(electionMs / heartbeatMs) - ticksLeft);
      return;
    }
    cancel = clock.after(heartbeatMs, () => {
      poll(pollsLeft - 1);
    });
  };
  poll(maxPolls);
  return () => {
    cancel();
  };
}
