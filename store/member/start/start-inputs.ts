// The inputs of decide-start.ts: the flags, the answer of the --join target, and what is on disk.
import type { TargetAnswer } from '../../cluster-operations.ts';
import { DamagedReplica } from '../../consensus/open-replica.ts';
import type { Membership } from '../../consensus/raft/message.ts';
import type { Replica } from '../../consensus/replica.ts';
import type { MemberInfo } from '../../member-api.ts';
import { hasStartedEmpty } from '../../state/history-id.ts';
import type { MemberSettings } from '../options.ts';

export type StartFlags = Pick<
  MemberSettings,
  'name' | 'peerUrls' | 'initialCluster' | 'initialClusterState' | 'forceNewCluster' | 'dataDir'
> & { readonly listensForPeers: boolean };

/** The answer of the --join target, or 'none' without that flag. */
export type Target = TargetAnswer | { readonly type: 'none' };

export type DiskState = { readonly type: 'empty' | 'database-only' } | StoredMember;

export interface StoredMember {
  readonly type: 'member';
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** As of the last log entry. It is empty until a joining member has its first snapshot. */
  readonly membership: Membership;
  /** See state/history-id.ts. */
  readonly history: string | undefined;
  /** True if the history is known to have begun with an empty store, and not with a restore. */
  readonly startedEmpty: boolean;
  /** The member list is in the database, so it is empty if that is damaged. */
  readonly self: MemberInfo | undefined;
  readonly peers: readonly MemberInfo[];
  readonly removedIds: readonly bigint[];
  /** Why the database is unusable, and what to do if it cannot be repaired. */
  readonly damage?: Error;
  /** The URL at which another process runs as this member. */
  readonly runsAt?: string;
  /** See `RespondingServer.instanceId`. It is absent until the member runs. */
  readonly instanceId?: string;
}

export const toStartFlags = (options: MemberSettings): StartFlags => ({
  ...options,
  listensForPeers: options.transport !== undefined,
});

export function describeStoredMember(replica: Replica | DamagedReplica): StoredMember {
  const { identity, lastMembership: membership } = replica;
  if (replica instanceof DamagedReplica) {
    const { history, damage } = replica;
    const emptyList = { self: undefined, peers: [], removedIds: [], startedEmpty: false };
    return {
      type: 'member',
      ...identity,
      ...emptyList,
      membership,
      history,
      damage,
    };
  }
  const { members } = replica.machine;
  return {
    type: 'member',
    ...identity,
    membership,
    history: members.announcedHistory,
    startedEmpty: hasStartedEmpty(members.historyId),
    self: members.get(identity.memberId),
    peers: members.list().filter(({ id }) => id !== identity.memberId),
    removedIds: members.removed,
  };
}

export const otherVoters = ({ membership, memberId }: StoredMember): readonly bigint[] =>
  membership.voters.filter((id) => id !== memberId);

/** True if the member is a quorum by itself. */
export const isAlone = ({ membership: { voters }, memberId }: StoredMember): boolean =>
  voters.length === 1 && voters[0] === memberId;
