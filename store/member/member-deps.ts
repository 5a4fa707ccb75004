// What the sides of a member share: its data, its cluster, maintenance, authentication, and what it does as the leader.
import type { Clock } from '../../runtime/clock.js';
import type { PeerReply, PeerRequest } from '../consensus/peer-request.js';
import type { Replica } from '../consensus/replica.js';
import type { Transport } from '../consensus/transport.js';
import { StoreError } from '../errors.js';
import type { StateMachine } from '../state/state-machine.js';
import type { MemberCounts } from './counters.js';
import type { MemberSettings } from './options.js';
import type { Writer } from './proposer.js';

export interface SharedParts {
  readonly options: MemberSettings;
  readonly replica: Replica;
  /** The replica's. */
  readonly machine: StateMachine;
  readonly transport: Transport;
  readonly writer: Writer;
  readonly counts: MemberCounts;
  readonly clock: Clock;
  readonly random: () => number;
}

export interface MemberParts extends SharedParts {
  /** Errors: those of the answer; 'timeout' when no leader answers; 'stopped'. */
  readonly askLeader: (request: PeerRequest) => Promise<PeerReply>;
}

/** A learner answers for nobody but itself: reads of local state, and its status. */
export function refuseAsLearner({ replica }: Pick<SharedParts, 'replica'>): void {
  if (replica.isLearner) throw new StoreError('learner-unsupported');
}
