// Publishes a member's name and client URLs through the Raft log. As in etcd, a member counts as
// started and ready only after that.
import { sleep } from '../../runtime/clock.js';
import { StoreError, type StoreErrorCode } from '../errors.js';
import { randomId } from '../state/history-id.js';
import { hasStarted } from '../state/members.js';
import type { BaseMemberDeps } from './member-deps.js';
import { isDialable, sameUrls } from './peer-urls.js';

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
  { machine, replica, options, clock, random }: BaseMemberDeps,
  clientUrls = options.clientUrls,
): Promise<void> {
  const { name, peerUrls } = options;
  const { memberId: id } = replica.identity;
  // Like etcd, a multi-member cluster publishes at every start, because earlier versions did not
  // record that the member had started.
  let mustPropose = replica.membership.voters.length !== 1;
  // A member that is alone has no peer from which its history could fork.
  const firstStart = replica.otherMembers.length > 0 && { firstStartId: randomId(random) };
  for (;;) {
    const known = machine.members.get(id);
    const isPublished =
      !mustPropose &&
      known?.name === name &&
      known.clientUrls.join() === clientUrls.join() &&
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
      });
      mustPropose = false;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'member-not-found') return;
      if (!transientCodes.includes(error.code)) throw error;
      await sleep(clock, retryMs);
    }
  }
}

/**
 * Corrects the member list if the only voter has moved, because a new member could not join it at
 * its old URLs. Any other difference is only reported.
 */
export async function reconcilePeerUrls(deps: BaseMemberDeps): Promise<void> {
  const { machine, replica, options, onEvent } = deps;
  const member = machine.members.get(replica.identity.memberId);
  const peerUrls = options.peerUrls.toSorted();
  if (!member || sameUrls(member.peerUrls, peerUrls) || !peerUrls.every(isDialable)) return;
  const isOnlyVoter = replica.membership.voters.length === 1 && !replica.isLearner;
  if (!isOnlyVoter || !options.updatesPeerUrls) {
    onEvent({ type: 'peer-urls-outdated', member, peerUrls });
    return;
  }
  await replica.propose({ type: 'member-update', id: member.id, peerUrls });
  onEvent({ type: 'peer-urls-updated', member, peerUrls });
}
