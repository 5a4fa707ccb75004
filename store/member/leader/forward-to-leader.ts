// Routes a peer request to the leader, which may be this member, and retries across elections. A
// request with an unknown outcome is retried only if it is idempotent.
import type { Clock } from '../../../runtime/time/clock.ts';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.ts';
import type { Replica } from '../../consensus/replica.ts';
import { StoreError, type StoreErrorCode } from '../../errors.ts';
import type { BaseMemberDeps } from '../member-deps.ts';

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
 * @throws the handler's StoreError, 'timeout' if no leader responds, 'timeout-leader-lost' if the
 * leader was replaced before it responded to a membership change, or 'stopped'.
 */
export async function forwardToLeader(
  deps: BaseMemberDeps,
  handleLocally: (request: PeerRequest) => Promise<PeerReply>,
  request: PeerRequest,
): Promise<PeerReply> {
  const { replica, clock } = deps;
  const deadlineMs = clock.monotonic() + replica.requestTimeoutMs;
  for (;;) {
    const leftMs = deadlineMs - clock.monotonic();
    if (leftMs <= 0) throw new StoreError('timeout');
    try {
      if (replica.isLeader) return await handleLocally(request);
      if (replica.hasLeader) return await askLeader(deps, request, leftMs);
    } catch (error) {
      if (!(error instanceof StoreError) || !canRetry(request, error.code)) throw error;
    }
    await untilLeaderMayHaveChanged(replica, clock);
  }
}

/**
 * Sends the request to the current leader, and stops waiting once another member leads. A leader
 * that hangs would otherwise hold a lease renewal until the new leader has expired the lease.
 */
function askLeader(
  { replica, transport, clock, options }: BaseMemberDeps,
  request: PeerRequest,
  timeoutMs: number,
): Promise<PeerReply> {
  const { leader } = replica;
  // Only the old leader knows the outcome of a membership change, which may be its own removal.
  const graceMs = idempotentTypes.includes(request.type) ? 0 : 2 * options.electionMs;
  return new Promise((resolve, reject) => {
    let cancelGrace: (() => void) | undefined;
    const stopListening = replica.onStateChange(() => {
      if (!replica.hasLeader || replica.leader === leader) return;
      cancelGrace ??= clock.after(graceMs, () => {
        reject(new StoreError('timeout-leader-lost'));
      });
    });
    transport
      .request(leader, request, timeoutMs)
      .finally(() => {
        stopListening();
        cancelGrace?.();
      })
      .then(resolve, reject);
  });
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
