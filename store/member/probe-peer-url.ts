// Checks that the expected member listens at a peer URL.
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { PublishedSettings } from '../cluster-operations.ts';
import { scaleToElection } from '../consensus/limits.ts';
import type { PeerReply } from '../consensus/peer-request.ts';
import type { Transport } from '../consensus/transport.ts';
import { StoreError } from '../errors.ts';
import { BootstrapError, requireCompatibleSender } from './bootstrap.ts';

/** This is below the request timeout, so that the leader's verdict reaches the member that asked. */
const timeoutMs = 2_000;

type ExpectedMember =
  | { readonly clusterId: bigint; readonly memberId: bigint }
  | { readonly joiningId: bigint };

export type ProbeResult =
  | { readonly isFound: true; readonly settings: PublishedSettings | undefined }
  | { readonly isFound: false; readonly reason: string };

/** @throws BootstrapError if a member of the expected cluster responds, but is too old. */
export async function probePeerUrl(
  transport: Transport,
  url: string,
  electionMs: number,
  expected: ExpectedMember,
): Promise<ProbeResult> {
  try {
    const request = { type: 'members' } as const;
    const reply = await transport.requestUrl(url, request, scaleToElection(timeoutMs, electionMs));
    return reply.type === 'members' && isExpected(reply, url, expected)
      ? { isFound: true, settings: reply.settings }
      : { isFound: false, reason: 'another server listens there' };
  } catch (error) {
    if (error instanceof BootstrapError) throw error;
    const reason = errorMessage(error instanceof StoreError ? (error.cause ?? error) : error);
    return { isFound: false, reason };
  }
}

function isExpected(
  reply: PeerReply & { type: 'members' },
  url: string,
  expected: ExpectedMember,
): boolean {
  if ('joiningId' in expected) return reply.joiningId === expected.joiningId;
  if (reply.joiningId !== undefined || reply.clusterId !== expected.clusterId) return false;
  requireCompatibleSender(reply, `the member at ${url}`);
  return reply.memberId === expected.memberId;
}
