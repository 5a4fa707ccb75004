// The dependencies shared by a member's KV, Cluster, Maintenance, Auth and leader components.
import type { Clock } from '../../runtime/time/clock.ts';
import type { PeerReply, PeerRequest } from '../consensus/peer-request.ts';
import type { Replica } from '../consensus/replica.ts';
import type { Transport } from '../consensus/transport.ts';
import { StoreError } from '../errors.ts';
import type { StateMachine } from '../state/state-machine.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { MemberCounters } from './counters.ts';
import type { MemberHealth } from './health.ts';
import type { MemberSettings } from './options.ts';
import type { Proposer } from './proposer.ts';

export interface BaseMemberDeps {
  readonly options: MemberSettings;
  readonly replica: Replica;
  /** The same as `replica.machine`. */
  readonly machine: StateMachine;
  readonly transport: Transport;
  readonly proposer: Proposer;
  readonly counters: MemberCounters;
  readonly health: MemberHealth;
  readonly clock: Clock;
  readonly random: () => number;
  readonly onEvent: (event: ClusterEvent) => void;
  /** True if this run has created the cluster. */
  readonly isCreated: boolean;
}

export interface MemberDeps extends BaseMemberDeps {
  /** @throws the leader's StoreError, 'timeout' if no leader responds, or 'stopped'. */
  readonly forwardToLeader: (request: PeerRequest) => Promise<PeerReply>;
}

/** A learner serves only serializable reads, status and snapshots. */
export function rejectIfLearner({ replica }: Pick<BaseMemberDeps, 'replica'>): void {
  if (replica.isLearner) throw new StoreError('learner-unsupported');
}
