// Routes a peer request to the leader, which may be this member, and retries across elections. A
// request with an unknown outcome is retried only if it is idempotent.
import type { Clock } from '../../../runtime/clock.js';
import { timeoutMsOf } from '../../consensus/limits.js';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.js';
import type { Replica } from '../../consensus/replica.js';
import { StoreError, type StoreErrorCode } from '../../errors.js';
import type { SharedParts } from '../member-deps.js';

/** Errors that mean that the request was not processed, so it can be sent to the next leader. */
const unanswered: readonly StoreErrorCode[] = ['not-leader', 'no-leader', 'leader-changed'];
/**
 * Requests that are safe to repeat. Clients renew leases constantly, including during elections.
 */
const repeatable: readonly PeerRequest['type'][] = [
  'lease-renew',
  'lease-time-to-live',
  'lease-ids',
];
const unknown: readonly StoreErrorCode[] = ['timeout', 'timeout-leader-lost'];
const retryMs = 50;

/**
 * @param handleLocally handles the request on this member, or throws 'not-leader'.
 * @throws the handler's StoreError, 'timeout' if no leader responds, or 'stopped'.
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
