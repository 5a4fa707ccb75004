// Decides how a member starts. The decision is a pure function of the flags, the data directory and
// the answer of the --join target. start-replica.ts carries it out, and membership-guard.ts repeats
// the part about the target while the member runs.
import type { ClusterStatus } from '../../cluster-operations.ts';
import type { ForeignCaller } from '../../consensus/transport.ts';
import { sameUrls } from '../peer-urls.ts';
import { refusals } from './refusals.ts';
import {
  isAlone,
  otherVoters,
  type DiskState,
  type StartFlags,
  type StoredMember,
  type Target,
} from './start-inputs.ts';
import { relateTarget } from './target-relation.ts';

export type StartDecision =
  | { readonly type: 'create' | 'repair' }
  /** `warning` says why --join could not confirm that this member is in the right cluster. */
  | { readonly type: 'resume'; readonly warning?: string }
  /** Without a `status`, the member joins the peers of --initial-cluster, which have added it. */
  | { readonly type: 'join'; readonly status?: ClusterStatus }
  | { readonly type: 'wait'; readonly reason: string }
  | { readonly type: 'refuse'; readonly reason: string; readonly cause?: Error };

type CallerDecision =
  | { readonly type: 'ignore' }
  | { readonly type: 'warn' | 'refuse'; readonly reason: string };

const refuse = (reason: string): StartDecision => ({ type: 'refuse', reason });

export function decideStart(flags: StartFlags, disk: DiskState, target: Target): StartDecision {
  if (disk.type !== 'member') {
    if (target.type === 'none')
      return { type: flags.initialClusterState === 'existing' ? 'join' : 'create' };
    // A database without a WAL may be the only copy of its data.
    if (disk.type === 'database-only') return refuse(refusals.databaseWithoutWal(flags));
    if (target.type === 'status') return { type: 'join', status: target.status };
    if (target.type === 'silent') return { type: 'wait', reason: target.reason };
    return refuse(refusals.cannotJoin(target.reason));
  }

  const decision = decideOnTarget(flags, disk, target);
  if (decision.type === 'refuse') return decision;

  // The data directory must also be this member's own, because a copy would vote under the same ID.
  if (!flags.forceNewCluster && !isAlone(disk)) {
    if (isAnotherMember(flags, disk, target)) return refuse(refusals.belongsToAnother(flags, disk));
    if (disk.runsAt !== undefined) return refuse(refusals.originalIsRunning(flags, disk));
    if (takesPeersName(flags, disk)) return refuse(refusals.nameIsTaken(flags, disk));
  }

  if (disk.damage && canRepair(flags, disk)) return { type: 'repair' };
  if (disk.damage) return { type: 'refuse', reason: disk.damage.message, cause: disk.damage };
  if (disk.self && !flags.listensForPeers && !flags.forceNewCluster && !isAlone(disk))
    return refuse(refusals.peerFlagsAreMissing(disk.self));
  return decision;
}

/** Checks that the data directory is in the cluster that --join names. */
export function decideOnTarget(
  flags: StartFlags,
  disk: StoredMember,
  target: Target,
): StartDecision {
  const relation = relateTarget(disk, target);
  if (relation.type === 'successor') return refuse(refusals.superseded(flags));
  if (relation.type === 'other-server' && isAlone(disk))
    return refuse(refusals.clusterOfItsOwn(flags, disk, relation.detail));
  if (relation.type === 'confirmed') return { type: 'resume' };
  // A target that is down is normal for a member with peers, for example after a power cut.
  if (relation.type === 'no-answer' && !isAlone(disk)) return { type: 'resume' };
  return { type: 'resume', warning: relation.detail };
}

/**
 * A member may change its name or its address. If both differ, the directory is a copy, unless
 * --initial-cluster lists the cluster with the new name in place of the old one.
 */
function isAnotherMember(
  flags: StartFlags,
  { self, peers }: StoredMember,
  target: Target,
): boolean {
  const { name, peerUrls, initialCluster, listensForPeers } = flags;
  if (!self || self.name === '' || !listensForPeers) return false;
  if (self.name === name || sameUrls(self.peerUrls, peerUrls)) return false;
  const isRenamed =
    target.type === 'none' &&
    initialCluster !== undefined &&
    initialCluster.size > 1 &&
    !initialCluster.has(self.name);
  return !isRenamed || peers.some((peer) => peer.name === name);
}

/** A stored member list can have one name twice, so only a change of name is checked. */
const takesPeersName = ({ name }: StartFlags, { self, peers }: StoredMember): boolean =>
  self !== undefined && self.name !== name && peers.some((peer) => peer.name === name);

/**
 * Only the history ID shows that a peer's database is of the same cluster. --force-new-cluster
 * means that the peers are gone, or that their data is not wanted.
 */
const canRepair = (flags: StartFlags, disk: StoredMember): boolean =>
  flags.listensForPeers &&
  !flags.forceNewCluster &&
  disk.history !== undefined &&
  otherVoters(disk).length > 0;

/**
 * Decides what a member does when a member of another cluster dials its peer URL. That cluster
 * expects one of its own members there, so a member that is alone may have lost its disk or been
 * restored by mistake. Former members without a leader must not stop a restored server, though.
 * @param isEstablished True if the member is serving a cluster that an earlier, undisputed run created.
 */
export function decideOnCaller(
  flags: StartFlags,
  disk: StoredMember,
  caller: ForeignCaller,
  isEstablished: boolean,
): CallerDecision {
  // A server that was neither restored nor has had peers cannot have former members.
  const mayHaveFormerMembers = !disk.startedEmpty || disk.removedIds.length > 0;
  const isMistake = isAlone(disk) && (caller.hasLeader || !mayHaveFormerMembers);
  if (!isMistake) return { type: 'ignore' };
  const reason = refusals.expectedByAnotherCluster(flags, disk, caller);
  // A client without credentials must not stop an established server, or one that has a joiner.
  const isProtected = isEstablished || disk.peers.length > 0;
  return { type: caller.isUnverified && isProtected ? 'warn' : 'refuse', reason };
}
