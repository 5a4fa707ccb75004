// Publication: a member that has started tells its name and client URLs through the log. Only then it counts as started
// (reconfiguration.ts), and only then etcd calls itself ready.
import { pause } from '../../runtime/clock.js';
import { StoreError, type StoreErrorCode } from '../errors.js';
import { hasStarted } from '../state/members.js';
import type { SharedParts } from './member-deps.js';

/** What an election or a crowd may answer: tried again. */
const passing: readonly StoreErrorCode[] = [
  'timeout',
  'timeout-leader-lost',
  'no-leader',
  'not-leader',
  'leader-changed',
  'too-many-requests',
];
const retryMs = 100;

/** Resolves when all members know, or when this one was removed meanwhile. Error: 'stopped'. */
export async function publish(
  { machine, replica, options, clock }: SharedParts,
  clientUrls = options.clientUrls,
): Promise<void> {
  const { name, peerUrls } = options;
  const { memberId: id } = replica.identity;
  // In a cluster it is said at every start, as by etcd: members of an earlier version did not keep that this one was up.
  let isSaid = replica.membership.voters.length === 1;
  for (;;) {
    const known = machine.members.get(id);
    const isTold =
      isSaid &&
      known?.name === name &&
      known.clientUrls.join() === clientUrls.join() &&
      hasStarted(known) &&
      machine.members.clusterVersion !== undefined;
    if (isTold) return;
    try {
      await replica.propose({ type: 'member-publish', id, name, clientUrls, peerUrls });
      isSaid = true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'member-not-found') return;
      if (!passing.includes(error.code)) throw error;
      await pause(clock, retryMs);
    }
  }
}
