// The parts of `serve --join` that concern the API server. store/member/join.ts has the join itself.
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { KeyPair } from '../../apiserver/pki/certificates.ts';
import { RequestTimeoutError, ServerError } from '../../client/api-client.ts';
import { ConnectionLostError } from '../../client/transport/transport.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import type { Config } from '../../cluster/flags/config.ts';
import {
  createExpiryCheck,
  receiveCa,
  type CaAnswer,
  type ServerJoinTarget,
} from '../../cluster/server/certs/join-credentials.ts';
import { peersUseClusterCa } from '../../cluster/server/certs/member-tls.ts';
import { shellQuote } from '../../runtime/shell/shell-quote.ts';
import { systemClock, systemTimeMs } from '../../runtime/time/clock.ts';
import {
  BootstrapError,
  isSameDirectory,
  olderReleaseAdvice,
  type ChangeOutcome,
  type ClusterStatus,
  type JoinRequest,
  type TargetAnswer,
} from '../../store/index.ts';
import { StoreClient } from '../client/store-client.ts';
import {
  readJoinToken,
  TokenCredentials,
  TokenRejectedError,
} from '../client/token-credentials.ts';
import { logLine } from '../output/stderr-log.ts';
import { isShownByAncestor } from '../process/parent-pids.ts';

/** A token and a kubeconfig each provide these. */
interface JoinSource {
  /** It starts each message, and so never includes a secret. */
  readonly name: string;
  readonly kubeconfig?: string;
  readonly client: StoreClient;
  readonly requestCa: () => Promise<CaAnswer>;
  readonly checkExpiry?: () => Promise<string | undefined>;
  readonly explainRejection?: () => Promise<string | undefined>;
}

/** @param value The value of --join. */
export async function createJoinTarget(
  config: Config,
  value: string,
  signal: AbortSignal,
): Promise<ServerJoinTarget> {
  return new Target(config, await openSource(config, value, signal), signal);
}

async function openSource(
  { dataDir = '' }: Config,
  value: string,
  signal: AbortSignal,
): Promise<JoinSource> {
  const token = await readJoinToken(value);
  if (token === undefined) {
    const client = new StoreClient(value, signal);
    const checkExpiry = createExpiryCheck(value, systemClock, logLine);
    return { name: value, kubeconfig: value, client, requestCa: () => client.ca(), checkExpiry };
  }
  // A process can hide only its own command line.
  if (systemTimeMs() < token.expiresAtMs && isShownByAncestor(token.secret))
    logLine('the process list shows the token of --join', {
      reason: 'it is on the command line of a parent process, such as npm, npx or sudo',
      advice: 'restart this member with the token in a file, as --join=FILE, or in FRONTDESK_JOIN',
    });
  const credentials = new TokenCredentials(token, dataDir, signal);
  // A member that has its data starts without the token, so nothing else would report it.
  if (existsSync(join(dataDir, 'member', 'wal')) && (await credentials.describeOtherCa()))
    logLine("the token of --join is not for this member's CA", {
      effect: 'this member stays in its cluster, but would not return to it after a lost disk',
      advice: 'use a token from "frontdesk member token" on a member of this cluster',
    });
  return {
    name: `the token for ${token.address}`,
    client: new StoreClient(() => credentials.loadConfig(), signal),
    requestCa: async () => ({ type: 'ca', ca: await credentials.requestCa() }),
    explainRejection: () => credentials.describeOtherCa(),
  };
}

class Target implements ServerJoinTarget {
  readonly #config: Config;
  readonly #source: JoinSource;
  readonly #signal: AbortSignal;
  #heldCa: KeyPair | undefined;
  #clientCertificate: string | undefined;

  constructor(config: Config, source: JoinSource, signal: AbortSignal) {
    this.#config = config;
    this.#source = source;
    this.#signal = signal;
  }

  heldCa(): KeyPair | undefined {
    return this.#heldCa;
  }

  clientCertificate(): string | undefined {
    return this.#clientCertificate;
  }

  /** A running member asks at least once an hour. */
  async ask(timeoutMs: number): Promise<TargetAnswer> {
    const { name, client, checkExpiry, explainRejection } = this.#source;
    this.#clientCertificate = await checkExpiry?.();
    try {
      const status = await client.status(timeoutMs);
      // Without `server`, the status cannot show that this member is in the target's cluster.
      return Object.hasOwn(status, 'server')
        ? { type: 'status', status }
        : { type: 'rejected', reason: `${name}: its server ${olderReleaseAdvice}` };
    } catch (error) {
      const type = this.#signal.aborted ? 'silent' : classifyFailure(error);
      const explanation = type === 'rejected' ? await explainRejection?.() : undefined;
      return { type, reason: `${name}: ${explanation ?? describeFailure(error).line}` };
    }
  }

  /** The leader dials a new member before it accepts it, so the member needs its certificate first. */
  async prepare(status: ClusterStatus): Promise<void> {
    const { dataDir = '' } = this.#config;
    refuseIfDataIsElsewhere(this.#config, status);
    if (!peersUseClusterCa(this.#config) || existsSync(join(dataDir, 'pki', 'ca.key'))) return;
    const answer = await this.#source.requestCa();
    if (answer.type === 'none')
      throw new BootstrapError(
        `cannot join: TLS between members needs the cluster's CA, but ${answer.reason}. ` +
          'Join with a token from "frontdesk member token", or set --peer-cert-file as on the other members',
      );
    this.#heldCa = answer.ca;
  }

  async join(request: JoinRequest): Promise<ChangeOutcome> {
    const { name, kubeconfig, client, requestCa } = this.#source;
    const ca = this.#heldCa;
    const getCa = async (): Promise<CaAnswer> => (ca ? { type: 'ca', ca } : await requestCa());
    try {
      const outcome = await client.join(request);
      // A refused join must leave no key. The WAL is created only after this, so a member that is
      // interrupted before it has the CA joins from the beginning, and asks again.
      if (outcome.result === 'done') await receiveCa(this.#config, kubeconfig, getCa, logLine);
      return outcome;
    } catch (error) {
      if (classifyFailure(error) !== 'silent') throw error;
      return { result: 'postponed', reason: `${name}: ${describeFailure(error).line}` };
    }
  }
}

/** A start with the wrong data directory looks like a lost disk, and would replace the member. */
function refuseIfDataIsElsewhere(
  { dataDir = '', store }: Config,
  { members }: ClusterStatus,
): void {
  const stopped = members.find(({ name, state }) => name === store.name && state === 'unreachable');
  const former = stopped?.dataDir;
  if (former === undefined || isSameDirectory(former, dataDir)) return;
  if (!existsSync(join(former, 'member', 'wal'))) return;
  throw new BootstrapError(
    `cannot join: the data of member ${store.name} is in ${former}, not in ${resolve(dataDir)}. ` +
      `To replace that member without its data, first run "frontdesk member remove ${shellQuote(store.name)}". ` +
      `Otherwise, start it with --data-dir=${shellQuote(former)}`,
  );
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
  if (error instanceof TokenRejectedError) return 'rejected';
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
