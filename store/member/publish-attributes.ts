// Publishes a member's name and client URLs through the Raft log. As in etcd, a member counts as
// started and ready only after that.
import { sleep } from '../../runtime/time/clock.ts';
import { StoreError, type StoreErrorCode } from '../errors.ts';
import type { MemberInfo } from '../member-api.ts';
import { randomId } from '../state/history-id.ts';
import { hasStarted } from '../state/members.ts';
import type { BaseMemberDeps } from './member-deps.ts';
import { isDialable, sameAddresses, sameUrls } from './peer-urls.ts';
import { probePeerUrl } from './probe-peer-url.ts';

/** Errors from an election or from overload, which are retried. */
const transientCodes: readonly StoreErrorCode[] = [
  'timeout',
  'timeout-leader-lost',
  'no-leader',
  'not-leader',
  'leader-changed',
  'too-many-requests',
];
const retryMs = 100;

/**
 * Resolves when the attributes are applied, or if this member has been removed.
 * @throws StoreError 'stopped'.
 */
export async function publishAttributes(
  { machine, replica, options, clock, random, onEvent }: BaseMemberDeps,
  clientUrls = options.clientUrls,
): Promise<void> {
  const { name, peerUrls, publishedDataDir: dataDir } = options;
  const { memberId: id } = replica.identity;
  // Like etcd, a multi-member cluster publishes at every start, because the stored member list
  // of a peer may lack this member's start.
  let mustPropose = replica.membership.voters.length !== 1;
  // A member that is alone has no peer from which its history could fork.
  const firstStart = replica.otherMembers.length > 0 && { firstStartId: randomId(random) };
  for (;;) {
    const known = machine.members.get(id);
    const isPublished =
      !mustPropose &&
      known?.name === name &&
      known.clientUrls.join() === clientUrls.join() &&
      (dataDir === undefined || known.dataDir === dataDir) &&
      hasStarted(known) &&
      machine.members.clusterVersion !== undefined;
    if (isPublished) return;
    try {
      await replica.propose({
        type: 'member-publish',
        id,
        name,
        clientUrls,
        peerUrls,
        ...firstStart,
        ...(dataDir !== undefined && { dataDir }),
      });
      mustPropose = false;
      if (known !== undefined && hasStarted(known) && known.name !== name)
        onEvent({ type: 'member-renamed', oldName: known.name, name });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'member-not-found') return;
      if (!transientCodes.includes(error.code)) throw error;
      await sleep(clock, retryMs);
    }
  }
}

/**
 * Corrects the member list if this member has moved or begun to use TLS, because a new member could
 * not reach it at its old URLs. Any other difference is only reported.
 */
export async function reconcilePeerUrls(deps: BaseMemberDeps): Promise<void> {
  const { machine, replica, options, onEvent } = deps;
  const member = machine.members.get(replica.identity.memberId);
  const peerUrls = options.peerUrls.toSorted();
  if (!member || sameUrls(member.peerUrls, peerUrls) || !peerUrls.every(isDialable)) return;
  const isOnlyVoter = replica.membership.voters.length === 1 && !replica.isLearner;
  const shouldUpdate = options.updatesPeerUrls && (isOnlyVoter || (await hasMoved(deps, member)));
  const isUpdated = shouldUpdate && (await updatePeerUrls(deps, peerUrls));
  onEvent({ type: isUpdated ? 'peer-urls-updated' : 'peer-urls-outdated', member, peerUrls });
}

/** A mistyped URL must not replace one at which the peers still reach this member. */
async function hasMoved(
  { replica, transport, options }: BaseMemberDeps,
  listed: MemberInfo,
): Promise<boolean> {
  const answersAt = async (url: string): Promise<boolean> =>
    (await probePeerUrl(transport, url, options.electionMs, replica.identity)).isFound;
  const formerUrls = sameAddresses(listed.peerUrls, options.peerUrls) ? [] : listed.peerUrls;
  const atListed = await Promise.all(formerUrls.map(answersAt));
  return (
    !atListed.includes(true) && (await Promise.all(options.peerUrls.map(answersAt))).every(Boolean)
  );
}

/** It fails in an election, or if another member still has one of the URLs. The next start retries. */
async function updatePeerUrls(
  { replica }: BaseMemberDeps,
  peerUrls: readonly string[],
): Promise<boolean> {
  try {
    await replica.propose({ type: 'member-update', id: replica.identity.memberId, peerUrls });
    return true;
  } catch (error) {
    if (!(error instanceof StoreError) || error.code === 'stopped') throw error;
    return false;
  }
}
