// The composition root. `startServer` and `serve` build a server step by step, and it is shut down
// in reverse order.
import { join } from 'node:path';
import { Authenticator } from '../auth/authentication/authenticator.js';
import { BootstrapTokenAuthenticator } from '../auth/authentication/bootstrap-token.js';
import { FrontProxy } from '../auth/authentication/request-header.js';
import { ServiceAccountTokens } from '../auth/authentication/service-account/token-authenticator.js';
import { bootstrap } from '../bootstrap/bootstrap.js';
import type { Controller } from '../controllers/framework/types.js';
import {
  coreControllers,
  startControllers,
  type ControllersOptions,
} from '../controllers/registry.js';
import { serveCrds } from '../crd/crd-serving.js';
import type { MemberLink } from '../../console/member-link.js';
import type { RecorderSource } from '../../console/recorder.js';
import type { Config } from '../flags/config.js';
import type { LocalClient } from '../apimachinery/local-client-types.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import type { Resource } from '../kinds/resource.js';
import { firstAddress, servingSans } from '../pki/serving-sans.js';
import { createCsrSigner, type Pki } from '../pki/pki.js';
import { localClient } from '../rest/local-client.js';
import type { ApiDeps } from '../api-deps.js';
import type { WriteObserver } from '../rest/rest-deps.js';
import type { Simulation } from '../simulated-nodes/simulation.js';
import { detectLayout } from '../storage/detect-layout.js';
import { Timeline } from '../storage/revision-timeline.js';
import { isListenError, withListenFlags } from '../../runtime/net/listen-error.js';
import { systemClock } from '../../runtime/clock.js';
import { Trace } from '../../store/index.js';
import { loadAdmissionSetup } from './admission/enabled-plugins.js';
import type { Aggregation } from './aggregation.js';
import { createApi } from './create-api.js';
import { selectControllers } from './enabled-controllers.js';
import type { ServerContext, ServerDeps } from './server-context.js';
import { ShutdownStack } from './shutdown-stack.js';
import { settle, waitUntilIdle, type SettleOptions, type WaitOptions } from './settle.js';
import { hintAtSimulation } from './simulation-hint.js';
import { openAuditLog } from './serving/audit-file.js';
import {
  createConsoleHost,
  createMemberLink,
  recordedOf,
  type ConsoleHost,
} from './serving/console.js';
import { serveEtcdClients } from './serving/etcd-listener.js';
import { serveApi, type ServedApi } from './serving/serve-api.js';
import { prepareForTests, readTestRules, type TestSupport } from './serving/test-controls.js';
import { openEncryption } from './storage-backend/encryption.js';
import { openStore } from './storage-backend/open-store.js';
import { MemberRemovedError } from './storage-backend/types.js';
import {
  isTransientStoreError,
  retryUntilStoreAvailable,
} from './storage-backend/read-retry-store.js';
import { createObjectFinder, openServiceAccountTokens } from './auth/service-account-keys.js';
import { openAuthorizers } from './auth/authorizers.js';
import {
  readCredentials,
  assertDistinctProxyCas,
  type Credentials,
} from './certs/credential-files.js';
import { saveKubeconfig, resolveKubeconfigPath } from './certs/kubeconfig-file.js';
import { Kubeconfigs } from './certs/kubeconfigs.js';
import { warnAboutUnboundUsers } from './auth/unbound-token-users.js';
import { RenewablePki, startCertificateRotation } from './certs/rotation.js';
import { createAuthenticators } from './auth/authenticators.js';
import { openCaBundle, type CaBundle } from './certs/ca-bundle.js';
import { createControllerApi } from './create-controller-api.js';

export interface RunningServer extends TestSupport, ConsoleHost {
  readonly url: string;
  /** The path of the admin kubeconfig, or undefined if none was written. */
  readonly kubeconfigPath: string | undefined;
  readonly kubeconfigs: Kubeconfigs;
  /** Returns an in-process client that acts as the user. */
  client(user: UserInfo): LocalClient;
  /** Undefined unless the cluster has simulated nodes. */
  readonly simulation: Simulation | undefined;
  /** Resolves when the cluster is at rest. Rejects with a ClusterError on timeout. */
  settled(options: SettleOptions): Promise<void>;
  /** Resolves when no simulated controller is busy. Rejects with a ClusterError on timeout. */
  idle(options: WaitOptions): Promise<void>;
  /** Calls `observer` for each write request from now on. */
  observeWrites(observer: WriteObserver): void;
  /** Calls `observer` for each get, list and watch from now on. */
  observeReads(observer: WriteObserver): void;
  /** Returns the built-in and custom resources that are served now. */
  resources(): readonly Resource[];
  /** Rejects when the store has failed and the process must exit. */
  readonly failed: Promise<never>;
  /**
   * Resolves when the store's member is removed from its cluster. The caller should then stop the
   * server.
   */
  readonly removed: Promise<void>;
  /** Emits the trace events of every request. */
  readonly trace: Trace;
  /** The state that the console and /debug/trace observe. */
  readonly recorded: RecorderSource;
  /** The console's connection to this member, for observing it and injecting faults. */
  readonly link: MemberLink;
  /**
   * Lists the requests that ran at or after the monotonic time `sinceMs`, longest first, as `PATCH
   * /path`.
   */
  requestsSince(sinceMs: number): readonly string[];
  /** Stops accepting connections, ends watches and closes the store, within a second. */
  stop(): Promise<void>;
}

const defaultDeps: ServerDeps = {
  clock: systemClock,
  random: Math.random,
  log: () => undefined,
  onClusterEvent: () => undefined,
  onWarning: () => undefined,
};

/**
 * Starts a server. On failure, everything that was opened is closed again.
 * @throws UsageError if the configuration is invalid.
 * @throws DataDirError if the data directory is not writable or is in use.
 * @throws WalCorruptionError if the WAL is damaged.
 * @throws StoreError 'stopped' if `signal` aborts while waiting for a quorum.
 * @throws MemberRemovedError if this member was removed from its cluster.
 * @throws The system error if the address cannot be bound.
 */
export async function startServer(
  config: Config,
  signal?: AbortSignal,
  overrides: Partial<ServerDeps> = {},
): Promise<RunningServer> {
  const serverDeps = { ...defaultDeps, ...overrides };
  const trace = new Trace(serverDeps.clock);
  const credentials = await readCredentials(config);
  const admissionChoice = await loadAdmissionSetup(config);
  const { controllers, simulation } = await selectControllers(config, serverDeps);
  const testRules = await readTestRules(config);
  const lifetime = new ShutdownStack();
  try {
    const encrypted = await openEncryption(config, { ...serverDeps, signal: lifetime.signal });
    const opened = await openStore(config, { ...serverDeps, trace, signal });
    lifetime.defer(() => opened.store.close());
    const starting = signal ? AbortSignal.any([signal, lifetime.signal]) : lifetime.signal;
    const timeline = new Timeline(serverDeps.clock);
    const read = { credentials, admissionSetup: admissionChoice, encrypted, simulation, testRules };
    const context = { ...serverDeps, ...opened, ...read, trace, lifetime, starting, timeline };
    const removed = opened.removed.then(() => {
      throw new MemberRemovedError();
    });
    return await Promise.race([serve(config, context, controllers), opened.failed, removed]);
  } catch (error) {
    await lifetime.end();
    throw withUrlFlag(error, config);
  }
}

/** Names the flag whose URL cannot be bound. The store reports only the address. */
function withUrlFlag(error: unknown, { store: { peers, clients } }: Config): unknown {
  if (!isListenError(error)) return error;
  const { address = '', port = -1 } = error;
  const [flag] =
    Object.entries({
      'listen-peer-urls': peers.listenUrls,
      'listen-client-urls': clients.listenUrls,
      'listen-metrics-urls': clients.metricsUrls,
    }).find(([, urls]) =>
      urls.some((url) => url.replace(/\/$/, '').endsWith(port < 0 ? address : `:${port}`)),
    ) ?? [];
  return flag === undefined ? error : withListenFlags(error, flag);
}

/** Existing keys decide the layout. `--storage-layout` applies to a new store. */
async function withDetectedLayout(config: Config, context: ServerContext): Promise<Config> {
  if (context.inMemory) return config;
  const detect = () => detectLayout(context.store, config.keyRoot, config.storageLayout);
  return {
    ...config,
    storageLayout: await retryUntilStoreAvailable(detect, context.clock, context.starting),
  };
}

const activityOf = (
  deps: ApiDeps,
  simulation: Simulation | undefined,
): Pick<RunningServer, 'settled' | 'idle' | 'observeWrites' | 'observeReads' | 'resources'> => ({
  settled: (choice) => settle(deps, simulation, choice),
  idle: async (choice) => simulation && waitUntilIdle(deps, simulation, choice),
  observeWrites: (observer) => deps.writeObservers?.add(observer),
  observeReads: (observer) => deps.readObservers?.add(observer),
  resources: () => deps.resources.all(),
});

async function serve(
  config: Config,
  context: ServerContext,
  controllers: readonly Controller[],
): Promise<RunningServer> {
  const { lifetime, simulation } = context;
  const { signal } = lifetime;
  const { keyRoot } = config;
  const pki = await openOwnPki(config);
  const { bootstrapTokens, ...authentication } = await openAuthentication(config, context, pki);
  const authorizers = await openAuthorizers(config.authorization, { ...context, signal });
  const { authorizer, rbac, metrics: authorizationMetrics } = authorizers;
  const auditLog = await openAuditLog(config, context);
  const access = { ...authentication, authorizer, rbac, authorizationMetrics, auditLog };
  const deps = createApi(await withDetectedLayout(config, context), context, access);
  bootstrapTokens.open(createObjectFinder(deps));
  const caBundle = await prepare(config, context, deps, pki, controllers);
  authorizers.follow({ resources: deps.resources, caches: deps.caches, signal });
  const { aggregator, controller } = await openAggregation(config, context, deps, caBundle);
  const served = await serveApi(config, { ...context, aggregator }, deps, access, pki);
  const { url, state, metrics, listener } = served;
  const kubeconfigPath = await resolveKubeconfigPath(config, url);
  const kubeconfigs = new Kubeconfigs(url, caBundle, pki);
  const caConsumers = { listener, authenticator: access.authenticator };
  await caBundle.serve(caConsumers, () => saveKubeconfig(kubeconfigPath, kubeconfigs.forAdmin()));
  startCertificateRotation(config, { ...context, pki, trust: caBundle });
  const settings = { rootCa: caBundle, pki, aggregatedApis: aggregator };
  const options = controllersOptions(config, context, deps, served, settings);
  await startControllers(options, coreControllers);
  await serveEtcdClients(config, context, pki, caBundle);
  void warnAboutUnboundUsers(config, context, access.rbac);
  // No client request depends on the remaining controllers having started.
  void startControllers(options, controllers.concat(controller ?? []));
  if (simulation === undefined) hintAtSimulation(deps, context.log);
  else simulation.start({ ...options, leadership: context.leadership, report: options.onError });
  const testSupport = await prepareForTests(config, context, deps, served.testHooks);
  state.becomeReady();
  const recorded = recordedOf(config, context);
  const link = createMemberLink(recorded, context, deps, testSupport);
  const consoleDeps = { context, access, deps, links: [link], kubeconfigPath, keyRoot };
  return {
    url,
    kubeconfigPath,
    kubeconfigs,
    client: (user) => localClient(deps, user, { onAnyWarning: context.onWarning }),
    ...testSupport,
    simulation,
    ...activityOf(deps, simulation),
    failed: context.failed,
    removed: context.removed,
    trace: context.trace,
    recorded,
    link,
    ...createConsoleHost(consoleDeps, testSupport, served.testHooks),
    requestsSince: (sinceMs) => metrics.recent.namesSince(sinceMs),
    stop: () => stop(served, testSupport, lifetime),
  };
}

async function stop(
  { state }: ServedApi,
  { testControls }: TestSupport,
  lifetime: ShutdownStack,
): Promise<void> {
  state.isStopping = true;
  testControls?.stop();
  await lifetime.end();
}

async function openAggregation(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  caBundle: CaBundle,
): Promise<Partial<Aggregation>> {
  if (config.aggregation === undefined) return {};
  const { startAggregation } = await import('./aggregation.js');
  return startAggregation(config, context, deps, () => {
    caBundle.renewed();
  });
}

async function openAuthentication(config: Config, context: ServerContext, pki: Pki) {
  const { credentials } = context;
  const accountTokens = new ServiceAccountTokens(config.accountTokens, context.clock);
  const bootstrapTokens = new BootstrapTokenAuthenticator(context.clock);
  const tokens = [...credentials.tokens, ...(config.bootstrapTokens ? [bootstrapTokens] : [])];
  const authenticators = await createAuthenticators(config, context);
  const proxy = createFrontProxy(config, credentials, pki);
  const { tokenAuthenticators } = authenticators;
  const authenticator = new Authenticator(tokens, accountTokens, proxy, tokenAuthenticators);
  if (proxy) trustInitialCas(authenticator, credentials, pki);
  return { authenticator, accountTokens, authenticators, bootstrapTokens };
}

function createFrontProxy(
  { frontProxy }: Config,
  { proxyAuthorities: authorities, clientAuthorities }: Credentials,
  { authority }: Pki,
): FrontProxy | undefined {
  if (authorities.length === 0) return undefined;
  if (frontProxy.allowedNames.length === 0)
    assertDistinctProxyCas(authorities, [authority, ...clientAuthorities]);
  return new FrontProxy(frontProxy);
}

/** The authenticator must distinguish users from front proxies as soon as the port is open. */
function trustInitialCas(authenticator: Authenticator, credentials: Credentials, pki: Pki): void {
  const { clientAuthorities, proxyAuthorities } = credentials;
  authenticator.trust([pki.authority, ...clientAuthorities], proxyAuthorities);
}

const openOwnPki = (config: Config): Promise<RenewablePki> =>
  RenewablePki.open({
    directory: config.dataDir && join(config.dataDir, 'pki'),
    keep: !config.inMemory,
    hosts: servingSans(config.bindAddress, config.serviceIpRanges),
  });

/** Runs the steps that must precede the first request. Each step waits for a quorum. */
async function prepare(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  pki: Pki,
  controllers: readonly Controller[],
): Promise<CaBundle> {
  const { clock, lifetime, starting } = context;
  const withRetry = <T>(step: () => Promise<T>): Promise<T> =>
    retryUntilStoreAvailable(step, clock, starting);
  await withRetry(() => deps.caches.start(lifetime.signal));
  const caBundle = await withRetry(() => openCaBundle(config, context, deps.layout.root, pki));
  await withRetry(() => openServiceAccountTokens(config, context, deps));
  const all = [...coreControllers, ...controllers];
  const seeds = all.flatMap((each) => each.seeds?.({ rootCa: caBundle }) ?? []);
  await withRetry(() => bootstrap(deps, [...seeds, ...(context.simulation?.seeds() ?? [])]));
  await withRetry(() => serveCrds(deps, lifetime.signal));
  return caBundle;
}

function controllersOptions(
  { serviceIpRanges: serviceRanges, compactEveryMs, eventTtlMs }: Config,
  { lifetime, leadership, log }: ServerContext,
  deps: ApiDeps,
  { ip, port }: ServedApi,
  {
    pki,
    ...settings
  }: Pick<ControllersOptions, 'rootCa' | 'aggregatedApis'> & { readonly pki: Pki },
): ControllersOptions & Required<Pick<ControllersOptions, 'onError'>> {
  const serviceIp = firstAddress(serviceRanges[0] ?? '');
  return {
    api: createControllerApi(deps),
    signal: lifetime.signal,
    leadership,
    // Transient store errors are not logged, because the loss of quorum is already reported once.
    onError: (controller, error, about) => {
      if (!isTransientStoreError(error))
        log('controller failed', { controller, ...(about !== undefined && { about }) }, error);
    },
    compactEveryMs,
    eventTtlMs,
    ...settings,
    csrSigner: createCsrSigner(pki),
    // The `kubernetes` Service points to the leader, which is known to be up.
    address: serviceIp === undefined ? undefined : { serviceIp, serviceRanges, ip, port },
  };
}
