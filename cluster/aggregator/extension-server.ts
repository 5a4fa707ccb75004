// The backend of one APIService. A loop checks that it responds and fetches its documents, so that
// no request for discovery or OpenAPI ever waits for it.
import { Agent } from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { mastersGroup, type UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { AggregatedVersion } from '../../apiserver/http/proxy/aggregated-documents.ts';
import {
  authorityOf,
  readText,
  send,
  type Backend,
} from '../../apiserver/http/proxy/backend-request.ts';
import { identityHeaders } from '../../apiserver/http/proxy/headers.ts';
import { toRequestTarget } from '../../apiserver/http/proxy/reverse-proxy.ts';
import { validateCaBundle } from '../../apiserver/kinds/validation/certificate-data.ts';
import { getInt, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KeyPair } from '../../apiserver/pki/certificates.ts';
import type { ServiceLookup } from '../../apiserver/webhook-client/service-resolver.ts';
import {
  tlsOptionsFor,
  type WebhookTlsConfig,
} from '../../apiserver/webhook-client/webhook-agent.ts';
import { sleep, systemClock, type Clock } from '../../runtime/time/clock.ts';
import { parseObject, readOpenApiV3Url, readResources, readSwagger } from './documents.ts';
import {
  missingEndpointsReasons,
  resolveService,
  simulatedReason,
  type CheckResult,
} from './resolve-service.ts';

export interface ExtensionServerDeps {
  readonly clock: Clock;
  readonly services: ServiceLookup;
  readonly clientCertificate: () => Promise<KeyPair>;
  readonly onChange: () => void;
}

export interface Endpoint extends Backend {
  /** The value of the Host header. */
  readonly authority: string;
}

type Documents = Pick<AggregatedVersion, 'resources' | 'openApiV3Url' | 'swagger'>;

const checkTimeoutMs = 5_000;
const checkIntervalMs = 30_000;
const [minRetryMs, maxRetryMs] = [100, 2_000];
const maxCheckedAddresses = 5;
/** An idle connection is closed before a backend would close it under a new request. */
const idleTimeoutMs = 4_000;
export const maxResponseBytes = 16 * 1024 * 1024;

const aggregatorUser: UserInfo = {
  name: 'system:kube-aggregator',
  uid: '',
  groups: [mastersGroup],
  extra: {},
};

const passedResult = { reason: 'Passed', message: 'all checks passed' };
const failedCheckReason = 'FailedDiscoveryCheck';

/** Runs `work` with a signal that also aborts after the timeout, and when the work has ended. */
export async function withTimeout<T>(
  parent: AbortSignal,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  parent.throwIfAborted();
  const controller = new AbortController();
  const abort = (): void => {
    controller.abort(new Error('context deadline exceeded'));
  };
  const cancel = systemClock.after(timeoutMs, abort);
  parent.addEventListener('abort', abort);
  try {
    return await work(controller.signal);
  } finally {
    cancel();
    parent.removeEventListener('abort', abort);
    abort();
  }
}

export class ExtensionServer {
  /** Resolves after the first check. */
  readonly checked: Promise<void>;
  /** Undefined before the first check. */
  result: CheckResult | undefined;
  /** Undefined unless the last check passed. */
  endpoint: Endpoint | undefined;
  /** True if its Pods only run in the simulation, so that clients should not expect an answer. */
  isSimulated = false;
  #hadSimulatedEndpoints = false;
  #spec: JsonObject;
  readonly #deps: ExtensionServerDeps;
  readonly #lifetime = new AbortController();
  /** Aborting it ends the wait before the next check. */
  #wake = new AbortController();
  #connections: { readonly tls: WebhookTlsConfig; readonly agent: Agent } | undefined;
  #documents: Documents | undefined;
  #swaggerEtag: string | undefined;
  /** The addresses of the Service in the last check, or the reason why it had none. */
  #resolved: unknown;

  constructor(spec: JsonObject, deps: ExtensionServerDeps) {
    this.#spec = spec;
    this.#deps = deps;
    this.checked = this.#check();
    void this.checked.then(() => this.#repeatChecks());
  }

  get version(): AggregatedVersion {
    const spec = this.#spec;
    return {
      group: getString(spec, 'group'),
      version: getString(spec, 'version'),
      groupPriority: getInt(spec, 'groupPriorityMinimum'),
      versionPriority: getInt(spec, 'versionPriority'),
      isAvailable: this.endpoint !== undefined,
      ...(this.#documents ?? { resources: [], openApiV3Url: undefined, swagger: undefined }),
    };
  }

  get serviceNamespace(): string {
    return getString(this.#spec, 'service', 'namespace');
  }

  update(spec: JsonObject): void {
    if (isDeepStrictEqual(spec, this.#spec)) return;
    this.#spec = spec;
    this.#swaggerEtag = undefined;
    this.checkSoon();
    this.#deps.onChange();
  }

  checkSoon(): void {
    this.#wake.abort();
  }

  /** Checks the backend again if its Service no longer resolves to the same addresses. */
  async checkIfMoved(): Promise<void> {
    const resolved = await resolveService(this.#spec, this.#deps.services).catch(messageOf);
    if (!isDeepStrictEqual(resolved, this.#resolved)) this.checkSoon();
  }

  /** Also ends the requests that are in flight. */
  stop(): void {
    this.#lifetime.abort();
    this.#wake.abort();
    this.#connections?.agent.destroy();
  }

  async #repeatChecks(): Promise<void> {
    for (let retryMs = minRetryMs; ;) {
      const isSettled = this.endpoint !== undefined || this.isSimulated;
      await sleep(this.#deps.clock, isSettled ? checkIntervalMs : retryMs, this.#wake.signal);
      if (this.#lifetime.signal.aborted) return;
      retryMs = isSettled ? minRetryMs : Math.min(2 * retryMs, maxRetryMs);
      this.#wake = new AbortController();
      await this.#check();
    }
  }

  async #check(): Promise<void> {
    const outcome = await withTimeout(this.#lifetime.signal, checkTimeoutMs, (signal) =>
      this.#probe(signal),
    ).catch((error: unknown) => ({ reason: failedCheckReason, message: messageOf(error) }));
    const previousState = [this.result, this.isSimulated, this.#documents];
    if ('reason' in outcome) {
      this.isSimulated = this.#isSimulatedAfter(outcome);
      this.#hadSimulatedEndpoints =
        this.isSimulated && (this.#hadSimulatedEndpoints || outcome.reason === simulatedReason);
      this.result = outcome;
      this.endpoint = undefined;
    } else {
      this.isSimulated = false;
      this.#hadSimulatedEndpoints = false;
      this.result = passedResult;
      this.endpoint = outcome.endpoint;
      this.#documents = outcome.documents;
    }
    if (!isDeepStrictEqual(previousState, [this.result, this.isSimulated, this.#documents]))
      this.#deps.onChange();
  }

  #isSimulatedAfter(failure: CheckResult): boolean {
    if (failure.reason === simulatedReason) return true;
    if (failure.reason === failedCheckReason) return false;
    // The Service, its port or its endpoints are missing. A backend whose simulated endpoints were
    // seen stays simulated, so that a chart can be upgraded or removed in any order.
    if (this.#hadSimulatedEndpoints) return true;
    // Without strict mode, the Pods of a correct Service that has never answered are assumed to be
    // simulated ones that are not ready yet.
    const isLenientSimulation = this.#deps.services.simulated?.skipsWebhooks === true;
    const hasNeverAnswered = this.#documents === undefined;
    return (
      isLenientSimulation && hasNeverAnswered && missingEndpointsReasons.includes(failure.reason)
    );
  }

  async #probe(
    signal: AbortSignal,
  ): Promise<CheckResult | { endpoint: Endpoint; documents: Documents }> {
    const resolved = await resolveService(this.#spec, this.#deps.services);
    this.#resolved = resolved;
    if ('reason' in resolved) return resolved;
    const problem = validateCaBundle(getString(this.#spec, 'caBundle'));
    if (problem !== undefined) throw new Error(`spec.caBundle: ${problem}`);
    const clientCertificate = await this.#deps.clientCertificate();
    signal.throwIfAborted();
    const connectionOptions = {
      agent: this.#agentFor({ ...resolved.tls, clientCertificate }),
      authority: resolved.authority,
      connectTimeoutMs: checkTimeoutMs,
    };
    const served = this.version;
    const root = `/apis/${served.group}/${served.version}`;
    const attempts = resolved.addresses.slice(0, maxCheckedAddresses).map(async (address) => {
      const endpoint = { ...address, ...connectionOptions };
      try {
        const { code, text } = await get(endpoint, root, signal);
        if (code >= 300) throw new Error(`bad status: ${code}`);
        return { endpoint, resources: readResources(parseObject(text), served) };
      } catch (cause) {
        const url = `https://${authorityOf(address)}${root}`;
        throw new Error(`failing or missing response from ${url}: ${messageOf(cause)}`, { cause });
      }
    });
    const { endpoint, resources } = await Promise.any(attempts);
    // OpenAPI is optional, and the last documents stay in use if it fails.
    const [openApiV3Url, swagger] = await Promise.all([
      get(endpoint, '/openapi/v3', signal)
        .then(({ code, text }) =>
          code === 200 ? readOpenApiV3Url(parseObject(text), root) : served.openApiV3Url,
        )
        .catch(() => served.openApiV3Url),
      this.#fetchSwagger(endpoint, root, signal).catch(() => served.swagger),
    ]);
    return { endpoint, documents: { resources, openApiV3Url, swagger } };
  }

  async #fetchSwagger(
    endpoint: Endpoint,
    root: string,
    signal: AbortSignal,
  ): Promise<Documents['swagger']> {
    const { code, text, tag: etag } = await get(endpoint, '/openapi/v2', signal, this.#swaggerEtag);
    if (code !== 200) return this.#documents?.swagger;
    this.#swaggerEtag = etag;
    return readSwagger(parseObject(text), root);
  }

  #agentFor(tls: WebhookTlsConfig): Agent {
    if (this.#connections && isDeepStrictEqual(this.#connections.tls, tls))
      return this.#connections.agent;
    const agent = new Agent({ ...tlsOptionsFor(tls), keepAlive: true, timeout: idleTimeoutMs });
    this.#connections?.agent.destroy();
    this.#connections = { tls, agent };
    return agent;
  }
}

async function get(endpoint: Endpoint, path: string, signal: AbortSignal, etag?: string) {
  const headers = {
    ...identityHeaders(aggregatorUser),
    host: endpoint.authority,
    accept: 'application/json',
    ...(etag !== undefined && { 'if-none-match': etag }),
  };
  const request = { method: 'GET', path: toRequestTarget(path, ''), headers, signal };
  const { code, message } = await send(endpoint, request);
  return { code, tag: message.headers.etag, text: await readText(message, maxResponseBytes) };
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return messageOf(error.errors[0]);
  return errorMessage(error);
}
