// Brings a question to whoever leads, this member or another, and waits out elections. A question that was sent and not
// answered is not sent again, unless it may be asked twice.
import type { Clock } from '../../../runtime/clock.js';
import { timeoutMsOf } from '../../consensus/limits.js';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.js';
import type { Replica } from '../../consensus/replica.js';
import { StoreError, type StoreErrorCode } from '../../errors.js';
import type { SharedParts } from '../member-deps.js';

/** Nobody has done anything yet: the next leader may be asked. */
const unanswered: readonly StoreErrorCode[] = ['not-leader', 'no-leader', 'leader-changed'];
/** The leader may have done it: these may be done twice. Clients renew their leases all the time, also through an election. */
const repeatable: readonly PeerRequest['type'][] = [
  'lease-renew',
  'lease-time-to-live',
  'lease-ids',
];
const unknown: readonly StoreErrorCode[] = ['timeout', 'timeout-leader-lost'];
const retryMs = 50;

/**
 * Errors: those of the answer; 'timeout' when no leader answers; 'stopped'.
 * @param answer this member's own; throws 'not-leader' when it does not lead (any more)
 */
export async function askLeader(
  { replica, transport, clock, options }: SharedParts,
  answer: (request: PeerRequest) => Promise<PeerReply>,
  request: PeerRequest,
): Promise<PeerReply> {
  const deadlineMs = clock.monotonic() + timeoutMsOf(options.electionMs);
  for (;;) {
    const leftMs = deadlineMs - clock.monotonic();
    if (leftMs <= 0) throw new StoreError('timeout');
    try {
      if (replica.isLeader) return await answer(request);
      if (replica.hasLeader) return await transport.ask(replica.leader, request, leftMs);
    } catch (error) {
      if (!(error instanceof StoreError) || !mayAskAgain(request, error.code)) throw error;
    }
    await untilLeaderMayHaveChanged(replica, clock);
  }
}

const mayAskAgain = ({ type }: PeerRequest, code: StoreErrorCode): boolean =>
  unanswered.includes(code) || (unknown.includes(code) && repeatable.includes(type));

function untilLeaderMayHaveChanged(replica: Replica, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      stopListening();
      cancel();
      resolve();
    };
    const stopListening = replica.onStateChange(end);
    const cancel = clock.after(retryMs, end);
  });
}
