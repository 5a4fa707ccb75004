// The dependencies shared by a member's KV, Cluster, Maintenance, Auth and leader components.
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
  /** The same as `replica.machine`. */
  readonly machine: StateMachine;
  readonly transport: Transport;
  readonly writer: Writer;
  readonly counts: MemberCounts;
  readonly clock: Clock;
  readonly random: () => number;
}

export interface MemberParts extends SharedParts {
  /** @throws the leader's StoreError, 'timeout' if no leader responds, or 'stopped'. */
  readonly askLeader: (request: PeerRequest) => Promise<PeerReply>;
}

/** A learner serves only serializable reads, status and snapshots. */
export function refuseAsLearner({ replica }: Pick<SharedParts, 'replica'>): void {
  if (replica.isLearner) throw new StoreError('learner-unsupported');
}
