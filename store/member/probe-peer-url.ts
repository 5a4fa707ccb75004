// Checks, before a join, that the expected member listens at a peer URL.
import { errorMessage } from '../../runtime/error-message.js';
import { scaleToElection } from '../consensus/limits.js';
import type { Transport } from '../consensus/transport.js';
import { StoreError } from '../errors.js';

/** This is below the request timeout, so that the leader's verdict reaches the member that asked. */
const timeoutMs = 2_000;

/** Resolves to the reason if the check fails. */
export async function probePeerUrl(
  transport: Transport,
  url: string,
  electionMs: number,
  expected: { readonly clusterId: bigint } | { readonly joiningId: bigint },
): Promise<string | undefined> {
  try {
    const request = { type: 'members' } as const;
    const reply = await transport.requestUrl(url, request, scaleToElection(timeoutMs, electionMs));
    const isExpected =
      reply.type === 'members' &&
      ('clusterId' in expected
        ? reply.clusterId === expected.clusterId && reply.joiningId === undefined
        : reply.joiningId === expected.joiningId);
    return isExpected ? undefined : 'another server listens there';
  } catch (error) {
    return errorMessage(error instanceof StoreError ? (error.cause ?? error) : error);
  }
}
