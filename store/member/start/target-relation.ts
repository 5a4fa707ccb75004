// Says what the server that --join names is to a member that has data.
import type { ClusterStatus } from '../../cluster-operations.ts';
import { formatId } from '../../consensus/identity.ts';
import { historiesConflict } from '../../state/history-id.ts';
import { isAlone, type StoredMember, type Target } from './start-inputs.ts';

export type TargetRelation =
  /** It is this process or one of its peers, or there is no --join. */
  | { readonly type: 'confirmed' }
  /** Its cluster was recovered from this member's. */
  | { readonly type: 'successor' }
  /** It runs, but is not in this member's cluster, or rejects the kubeconfig. */
  | { readonly type: 'other-server'; readonly detail: string }
  /** It is down or about to stop. */
  | { readonly type: 'no-answer'; readonly detail: string }
  /** The kubeconfig cannot be used, so nothing is known about the server. */
  | { readonly type: 'unknown'; readonly detail: string };

export function relateTarget(member: StoredMember, target: Target): TargetRelation {
  switch (target.type) {
    case 'none':
      return { type: 'confirmed' };
    case 'silent':
      return { type: 'no-answer', detail: target.reason };
    case 'unusable':
      return { type: 'unknown', detail: target.reason };
    case 'rejected':
      return { type: 'other-server', detail: target.reason };
    case 'status':
      return relateServer(member, target.status);
  }
}

function relateServer(member: StoredMember, status: ClusterStatus): TargetRelation {
  const { server } = status;
  if (server.instanceId === member.instanceId) return { type: 'confirmed' };
  const isSameCluster =
    status.clusterId === formatId(member.clusterId) &&
    !historiesConflict(server.historyId, member.history);
  const detail = `it is in another cluster, of ${status.members.map(({ id, name }) => name || id).join(', ')}`;

  const { voters } = member.membership;
  const isRemoved = (id: bigint): boolean => server.removedIds.includes(formatId(id));

  if (!isSameCluster) {
    // `recover` lists the old members as removed. Its snapshot may be older than this member.
    const isSuccessor = [member.memberId, ...voters].some(isRemoved);
    return isSuccessor ? { type: 'successor' } : { type: 'other-server', detail };
  }
  // --force-new-cluster keeps the cluster's ID, and removes members that could still form a quorum.
  // After an ordinary removal, this member's peers tell it to stop.
  const hasRemovedQuorum = 2 * voters.filter(isRemoved).length > voters.length;
  if (hasRemovedQuorum && isRemoved(member.memberId)) return { type: 'successor' };
  if (!isAlone(member)) return { type: 'confirmed' };

  // A clone has the same IDs and history, so the target must be one of this member's own peers.
  const isServer = (id: bigint): boolean => formatId(id) === server.memberId;
  if (member.peers.some(({ id }) => isServer(id))) return { type: 'confirmed' };
  const isLeaving = member.removedIds.some(isServer) && !hasQuorumWith(status, server.memberId);
  if (isLeaving) return { type: 'no-answer', detail: 'that member has been removed' };
  return { type: 'other-server', detail };
}

const hasQuorumWith = ({ hasQuorum, members }: ClusterStatus, memberId: string): boolean =>
  hasQuorum && members.some(({ id }) => id === memberId);
