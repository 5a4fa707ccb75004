// Builds the HTTP handler and starts the HTTPS listener.
import { withListenFlags } from '../../../runtime/net/listen-error.ts';
import type { TestHooks } from '../../../apiserver/http/filter-chain.ts';
import type { FailureLog } from '../../../apiserver/http/filters/error-to-status.ts';
import { keyCommandsPrefix } from '../../../apiserver/http/filters/request-info.ts';
import { RequestMetrics } from '../../../apiserver/http/filters/request-metrics.ts';
import { ProtobufRenderer } from '../../../apiserver/http/response/protobuf-response.ts';
import type { Config } from '../../flags/config.ts';
import { loopbackAddress } from '../../flags/loopback-address.ts';
import { isUnspecified } from '../../../apiserver/pki/serving-sans.ts';
import type { Pki } from '../../../apiserver/pki/pki.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import { RestHandler } from '../../../apiserver/rest/rest-handler.ts';
import type { AccessControl } from '../create-api.ts';
import type { ServerContext } from '../server-context.ts';
import type { ApiListener } from '../server-host.ts';
import { openHistoricalApi, HistoricalApiCache } from '../time-travel/historical-api-cache.ts';
import { generatedKubeletClient } from '../certs/client-certificates.ts';
import { authorizeRecoveryKey, discloseCa, identifyJoiner } from '../certs/disclose-ca.ts';
import { createJoinToken } from '../certs/join-token.ts';
import { loadMemberApiCertificate } from '../certs/member-tls.ts';
import { hostAndPort } from '../../flags/parser/url-parsers.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { chooseConnectionLimits } from './connection-limits.ts';
import { createFlowControl } from './flow-control.ts';
import { createHandler, createRoutes, type HandlerDeps } from './handler.ts';
import { healthChecks, ServerState, withFailureLog } from './health-checks.ts';
import { certificateExpirationMetric } from '../certs/expiration-metric.ts';

export interface ServedApi {
  readonly listener: ApiListener;
  readonly url: string;
  /** The IP address at which other members of the cluster reach the server. */
  readonly ip: string;
  readonly port: number;
  readonly metrics: RequestMetrics;
  /** The state that health checks report. */
  readonly state: ServerState;
  readonly testHooks: TestHooks;
}

function proxyDeps(config: Config, { credentials }: ServerContext, pki: Pki): HandlerDeps['proxy'] {
  const generated = generatedKubeletClient(pki);
  return {
    frontProxy: config.frontProxy,
    kubeletTimeoutMs: config.kubelet.timeoutMs,
    kubeletClient: async () => credentials.kubeletClient ?? generated(),
    kubeletCa: () => credentials.kubeletCa,
  };
}

const createFailureLog =
  ({ log }: ServerContext): FailureLog =>
  (message, error, { method, rawPath: path, auditId }) => {
    log(message, { method, path, auditId }, error);
  };

/** kube-apiserver listens on all addresses by default, so its flags often lack --bind-address. */
function warnIfAddressNotServed(
  { bindAddress, advertiseAddress = bindAddress }: Config,
  { log }: ServerContext,
): void {
  if (advertiseAddress === bindAddress || !loopbackAddress.test(bindAddress)) return;
  log('--advertise-address is not served, because --bind-address is a loopback address', {
    'advertise-address': advertiseAddress,
    'bind-address': bindAddress,
  });
}

/** A server that listens on all addresses is reached where its peers reach it. */
function hostForJoiners({ advertiseAddress, bindAddress, store }: Config): string {
  const peerHosts = store.peers.advertiseUrls.map((url) => hostAndPort(url).host);
  const hosts = [advertiseAddress ?? bindAddress, ...peerHosts];
  return hosts.find((host) => !isUnspecified(host)) ?? '127.0.0.1';
}

function listenOptions(
  config: Config,
  context: ServerContext & Pick<HandlerDeps, 'aggregator'>,
  pki: Pki,
): Parameters<ServerContext['host']['listen']>[0] {
  const { memory, credentials } = context;
  return {
    ...config,
    memory,
    connectionLimits: chooseConnectionLimits(config, context),
    isAggregated: context.aggregator?.serves,
    serving: credentials.serving ?? pki.serving,
    loadNamedCertificate: () => loadMemberApiCertificate(config, pki),
    clientCas: [pki.authority, ...credentials.clientAuthorities, ...credentials.proxyAuthorities],
  };
}

export async function serveApi(
  config: Config,
  context: ServerContext & Pick<HandlerDeps, 'aggregator' | 'keyAgreement'>,
  deps: ApiDeps,
  access: AccessControl,
  pki: Pki,
): Promise<ServedApi> {
  const { host, clock, memory, lifetime } = context;
  const state = new ServerState();
  const metrics = new RequestMetrics(deps.resources);
  const localIp = isUnspecified(config.bindAddress) ? '127.0.0.1' : config.bindAddress;
  const ip = config.advertiseAddress ?? localIp;
  warnIfAddressNotServed(config, context);
  // The handler is built before the listener, whose port is known only once it is bound.
  const bound: { listener?: ApiListener } = {};
  const addressOf = (host: string): string =>
    `${host.includes(':') ? `[${host}]` : host}:${bound.listener?.port ?? 0}`;
  const checks = healthChecks({ ...context, caches: deps.caches }, config, state);
  const handlerDeps: HandlerDeps = {
    ...context,
    ...access,
    config,
    deps,
    rest: new RestHandler(deps),
    metrics,
    certificateMetrics: () => [certificateExpirationMetric(context, pki)],
    discloseCa: (request) => discloseCa(request, config, access.authenticator, pki),
    authorizeRecoveryKey: (request) => {
      authorizeRecoveryKey(request, access.authenticator, pki);
    },
    keys: context.keys?.operations,
    identifyJoiner: (request) => identifyJoiner(request, pki),
    createJoinToken: (ca) => createJoinToken(ca, addressOf(hostForJoiners(config)), systemTimeMs()),
    flowControl: createFlowControl(config, deps, metrics, lifetime.signal),
    protobuf: new ProtobufRenderer(memory),
    proxy: proxyDeps(config, context, pki),
    health: withFailureLog(checks, context.log),
    failures: createFailureLog(context),
    address: () => addressOf(ip),
    testHooks: {},
  };
  const handler = createHandler(handlerDeps, createHistoricalApis(context, access, handlerDeps));
  const listener = await host
    .listen(listenOptions(config, context, pki), handler, clock, handlerDeps.failures)
    .catch((error: unknown) => {
      throw withListenFlags(error, 'secure-port', 'bind-address');
    });
  bound.listener = listener;
  lifetime.defer(() => listener.close());
  context.keyUsers?.onReplaced(() => endEarlierRequests(listener));
  return {
    listener,
    testHooks: handlerDeps.testHooks,
    url: `https://${addressOf(localIp)}`,
    ip,
    port: listener.port,
    metrics,
    state,
  };
}

/** Progress streams stay open, so that the caller of `keys replace` learns the result. */
async function endEarlierRequests(listener: ApiListener): Promise<void> {
  listener.disconnectRequests(({ info }) => !info.path.startsWith(keyCommandsPrefix));
  await listener.reloadNamedCertificate();
}

function createHistoricalApis(
  context: ServerContext,
  access: AccessControl,
  handlerDeps: HandlerDeps,
): HistoricalApiCache {
  const { config, deps } = handlerDeps;
  return new HistoricalApiCache({
    ...context,
    open: async (store, signal) => {
      const configWithLayout = { ...config, storageLayout: deps.layout.layout };
      const historicalDeps = await openHistoricalApi(
        configWithLayout,
        context,
        access,
        store,
        signal,
      );
      const overrides = {
        store,
        deps: historicalDeps,
        rest: new RestHandler(historicalDeps),
        node: undefined,
        aggregator: undefined,
      };
      return createRoutes({ ...handlerDeps, ...overrides, lifetime: { signal } });
    },
  });
}
