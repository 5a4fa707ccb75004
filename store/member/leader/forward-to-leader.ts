// Routes a peer request to the leader, which may be this member, and retries across elections. A
// request with an unknown outcome is retried only if it is idempotent.
import type { Clock } from '../../../runtime/clock.js';
import { computeRequestTimeoutMs } from '../../consensus/limits.js';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.js';
import type { Replica } from '../../consensus/replica.js';
import { StoreError, type StoreErrorCode } from '../../errors.js';
import type { BaseMemberDeps } from '../member-deps.js';

/** Errors that mean that the request was not processed, so it can be sent to the next leader. */
const notProcessedCodes: readonly StoreErrorCode[] = ['not-leader', 'no-leader', 'leader-changed'];
/**
 * Requests that are safe to repeat. Clients renew leases constantly, including during elections.
 */
const idempotentTypes: readonly PeerRequest['type'][] = [
  'lease-renew',
  'lease-time-to-live',
  'lease-ids',
];
const unknownOutcomeCodes: readonly StoreErrorCode[] = ['timeout', 'timeout-leader-lost'];
const retryMs = 50;

/**
 * @param handleLocally handles the request on this member, or throws 'not-leader'.
 * @throws the handler's StoreError, 'timeout' if no leader responds, or 'stopped'.
 */
export async function forwardToLeader(
  { replica, transport, clock, options }: BaseMemberDeps,
  handleLocally: (request: PeerRequest) => Promise<PeerReply>,
  request: PeerRequest,
): Promise<PeerReply> {
  const deadlineMs = clock.monotonic() + computeRequestTimeoutMs(options.electionMs);
  for (;;) {
    const leftMs = deadlineMs - clock.monotonic();
    if (leftMs <= 0) throw new StoreError('timeout');
    try {
      if (replica.isLeader) return await handleLocally(request);
      if (replica.hasLeader) return await transport.request(replica.leader, request, leftMs);
    } catch (error) {
      if (!(error instanceof StoreError) || !canRetry(request, error.code)) throw error;
    }
    await untilLeaderMayHaveChanged(replica, clock);
  }
}

const canRetry = ({ type }: PeerRequest, code: StoreErrorCode): boolean =>
  notProcessedCodes.includes(code) ||
  (unknownOutcomeCodes.includes(code) && idempotentTypes.includes(type));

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
