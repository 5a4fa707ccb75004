// The parts of `serve --join` that concern the API server. store/member/join.ts has the join itself.
import { RequestTimeoutError, ServerError } from '../../client/api-client.js';
import { ConnectionLostError } from '../../client/transport/transport.js';
import { describeFailure } from '../../client/describe-failure.js';
import type { Config } from '../../cluster/flags/config.js';
import { createExpiryCheck, receiveCa } from '../../cluster/server/certs/join-credentials.js';
import { systemClock } from '../../runtime/time/clock.js';
import { olderReleaseAdvice, type JoinTarget, type TargetAnswer } from '../../store/index.js';
import { StoreClient } from '../client/store-client.js';
import { logLine } from '../output/stderr-log.js';

export function createJoinTarget(
  config: Config,
  kubeconfig: string,
  signal: AbortSignal,
): JoinTarget {
  const client = new StoreClient(kubeconfig, signal);
  const describe = (error: unknown): string => `${kubeconfig}: ${describeFailure(error).line}`;
  const checkExpiry = createExpiryCheck(kubeconfig, systemClock, logLine);
  return {
    // A running member asks at least once an hour.
    async ask(timeoutMs) {
      await checkExpiry();
      return client.status(timeoutMs).then(
        // Without `server`, the status cannot show that this member is in the target's cluster.
        (status) =>
          Object.hasOwn(status, 'server')
            ? { type: 'status', status }
            : { type: 'rejected', reason: `${kubeconfig}: its server ${olderReleaseAdvice}` },
        (error: unknown) => ({
          type: signal.aborted ? 'silent' : classifyFailure(error),
          reason: describe(error),
        }),
      );
    },
    async join(request) {
      try {
        const outcome = await client.join(request);
        // A refused join must leave no key. The WAL is created only after this, so a member that is
        // interrupted before it has the CA joins from the beginning, and asks again.
        if (outcome.result === 'done')
          await receiveCa(config, kubeconfig, () => client.ca(), logLine);
        return outcome;
      } catch (error) {
        if (classifyFailure(error) !== 'silent') throw error;
        return { result: 'postponed', reason: describe(error) };
      }
    },
  };
}

/** The errors of a server that is down, or of a network or a resolver that is still starting. */
const networkErrorCodes = new Set([
  'ECONNREFUSED',
  'ECONNRESET',
  'ECONNABORTED',
  'EPIPE',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'EHOSTDOWN',
  'ENETUNREACH',
  'ENETDOWN',
  'EADDRNOTAVAIL',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** The errors of OpenSSL and Node.js for a server certificate that is not trusted. */
const certificateErrorPattern = /CERT|^UNABLE_TO_/;

function classifyFailure(error: unknown): Exclude<TargetAnswer['type'], 'status'> {
  if (error instanceof RequestTimeoutError || error instanceof ConnectionLostError) return 'silent';
  if (error instanceof ServerError) {
    if (error.code >= 500 || error.code === 429) return 'silent';
    // A response without a Status may come from a proxy, and so does not show that a server runs.
    return error.status ? 'rejected' : 'unusable';
  }
  if (!(error instanceof Error)) return 'unusable';
  const code = 'code' in error ? String(error.code) : '';
  if (networkErrorCodes.has(code)) return 'silent';
  return certificateErrorPattern.test(code) ? 'rejected' : classifyFailure(error.cause);
}
