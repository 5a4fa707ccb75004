// Starts a server. `startServer` reads the configuration files and opens the store, and `serve`
// builds everything on top of it. Each step registers its cleanup with the ShutdownStack, which runs
// them in reverse order.
import { systemClock } from '../../runtime/time/clock.ts';
import { isListenError, withListenFlags } from '../../runtime/net/listen-error.ts';
import { Trace } from '../../store/index.ts';
import { bootstrap } from '../../apiserver/bootstrap/bootstrap.ts';
import { publishAddress } from '../../apiserver/bootstrap/kubernetes-service.ts';
import { ServerRegistration } from '../../apiserver/bootstrap/server-registration.ts';
import type { Controller, ControllerSettings } from '../../controllers/framework/types.ts';
import {
  coreControllers,
  startControllers,
  type ControllersOptions,
} from '../../controllers/registry.ts';
import { serveCrds } from '../../apiserver/crd/crd-serving.ts';
import type { Config } from '../flags/config.ts';
import { createCsrSigner } from '../../apiserver/pki/pki.ts';
import { firstAddress } from '../../apiserver/pki/serving-sans.ts';
import { Timeline } from '../../apiserver/storage/revision-timeline.ts';
import { loadAdmissionSetup } from './admission/enabled-plugins.ts';
import type { Aggregation } from './aggregation.ts';
import { openAccessControl } from './auth/access-control.ts';
import { createObjectFinder } from './auth/service-account-keys.ts';
import { warnOfUnservedVersions } from './create-resource-registry.ts';
import { warnAboutUnboundUsers } from './auth/unbound-token-users.ts';
import type { CaBundle, ReopenablePki } from './certs/ca-bundle.ts';
import { resolveKubeconfigPath, saveKubeconfig } from './certs/kubeconfig-file.ts';
import { Kubeconfigs } from './certs/kubeconfigs.ts';
import { createApi } from './create-api.ts';
import { createControllerApi } from './create-controller-api.ts';
import { selectControllers } from './enabled-controllers.ts';
import { createRunningServer, type RunningServer } from './running-server.ts';
import type { KeyContext } from './keys/open-keys.ts';
import type { ClusterKeys, ServerContext, ServerDeps } from './server-context.ts';
import { nodeHost } from './server-host.ts';
import { serveEtcdClients } from './serving/etcd-listener.ts';
import { createKeyToResource } from './serving/key-to-resource.ts';
import { serveApi, type ServedApi } from './serving/serve-api.ts';
import { prepareForTests, readTestRules } from './serving/test-controls.ts';
import { ShutdownStack } from './shutdown-stack.ts';
import { hintAtSimulation } from './simulation-hint.ts';
import { writeAtStart } from './storage-backend/write-at-start.ts';
import { openEncryption, type Encryption } from './storage-backend/encryption.ts';
import type { KeyAgreement } from './storage-backend/key-agreement.ts';
import { openStore } from './storage-backend/open-store.ts';
import { retryUntilStoreAvailable } from './storage-backend/read-retry-store.ts';
import type { MemberSharedSettings } from './storage-backend/shared-settings.ts';
import { scheduleSnapshots, sealSnapshots } from './storage-backend/snapshots.ts';
import { MemberRemovedError } from './storage-backend/types.ts';
import { findStoredCluster, updateDefaultObjects, type StoredCluster } from './stored-settings.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import { CollectorHandle } from '../../controllers/framework/collector-handle.ts';
import { garbageCollectorName } from '../../controllers/garbage-collector/garbage-collector.ts';
import { logControllerFailure, logTaskFailure } from './failure-logging.ts';
import { Memory } from '../../runtime/memory/memory.ts';

export type { RunningServer };

const defaultDeps: Omit<ServerDeps, 'memory'> = {
  host: nodeHost,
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
  const serverDeps = { ...defaultDeps, memory: new Memory(), certificateSources: [], ...overrides };
  const trace = new Trace(serverDeps.clock);
  if (config.ignoredSettings.length > 0)
    serverDeps.log('settings are ignored', { settings: config.ignoredSettings.join(' ') });
  // An invalid file is reported before the store is opened.
  if (config.kubeconfigPath !== undefined)
    await serverDeps.host.checkKubeconfigReplaceable(config.kubeconfigPath, config);
  const credentials = await serverDeps.host.readCredentials(config);
  const { controllers, simulation } = await selectControllers(config, serverDeps);
  const testRules = await readTestRules(config);
  const lifetime = new ShutdownStack();
  try {
    const reloadDeps = { ...serverDeps, signal: lifetime.signal };
    const admissionSetup = await loadAdmissionSetup(config, reloadDeps);
    const keyContext = await prepareKeys(config, serverDeps);
    const encryption = await openEncryption(config, { ...reloadDeps, ...keyContext });
    const sharedSettings = await openSharedSettings(config, serverDeps, encryption);
    const storeDeps = { ...serverDeps, sharedSettings, trace, signal, lifetime };
    const openedStore = await openStore(config, storeDeps);
    lifetime.defer(async () => {
      if (openedStore.inMemory) await serverDeps.beforeMemoryStoreCloses?.(openedStore.inMemory);
      await openedStore.store.close();
    });
    const context: ServerContext = {
      ...serverDeps,
      ...openedStore,
      credentials,
      admissionSetup,
      encryption,
      managedEncryption: keyContext?.managedEncryption,
      keyUsers: keyContext?.keyUsers,
      sharedSettings,
      simulation,
      testRules,
      trace,
      lifetime,
      starting: signal ? AbortSignal.any([signal, lifetime.signal]) : lifetime.signal,
      timeline: new Timeline(serverDeps.clock),
    };
    const removed = openedStore.removed.then(() => {
      throw new MemberRemovedError();
    });
    const serving = openKeys(config, context, keyContext)
      .then((keys) => serve(config, { ...context, keys }, controllers))
      .catch(async (error: unknown) => {
        if (!lifetime.signal.aborted) await openedStore.onStartFailed?.();
        throw error;
      });
    return await Promise.race([serving, openedStore.failed, removed]);
  } catch (error) {
    await lifetime.end();
    throw withUrlFlag(error, config);
  }
}

/** `controllers` are the optional controllers that --controllers has enabled. */
async function serve(
  config: Config,
  context: ServerContext,
  controllers: readonly Controller[],
): Promise<RunningServer> {
  const { host, leadership, simulation } = context;
  const { signal } = context.lifetime;
  const { pki, access, deps, caBundle, keyAgreement } = await buildApi(
    config,
    context,
    controllers,
  );
  const aggregation = await openAggregation(config, context, deps, caBundle);
  const aggregator = aggregation?.aggregator;

  // Open the port, and write the kubeconfig, which is rewritten whenever the CA bundle changes.
  const servingContext = { ...context, aggregator, keyAgreement };
  const served = await serveApi(config, servingContext, deps, access, pki);
  const kubeconfigPath = await resolveKubeconfigPath(config, served.url);
  const kubeconfigs = new Kubeconfigs(served.url, caBundle, pki);
  const caConsumers = { listener: served.listener, authenticator: access.authenticator };
  await caBundle.serve(caConsumers, () => saveKubeconfig(kubeconfigPath, kubeconfigs, config));
  host.startCertificateRotation(config, { ...context, pki, trust: caBundle });

  // Start the controllers. Readiness waits only for the core controllers.
  const controllerDeps = {
    api: createControllerApi(deps),
    signal,
    leadership,
    report: logControllerFailure(context),
  };
  const { settings, registration } = await joinKubernetesService(config, context, deps, served);
  const collectsGarbage = controllers.some(({ name }) => name === garbageCollectorName);
  const options: ControllersOptions = {
    ...controllerDeps,
    ...settings,
    compactEveryMs: config.compactEveryMs,
    eventTtlMs: config.eventTtlMs,
    csrSigner: createCsrSigner(pki),
    rootCa: caBundle,
    aggregatedApis: aggregator,
    garbageCollector: collectsGarbage ? new CollectorHandle() : undefined,
  };
  await startCoreControllers(config, options);
  await serveEtcdClients(config, context, pki, caBundle);
  warnOfUnservedVersions(config, deps.resources, context.log);
  void warnAboutUnboundUsers(config, context, access.rbac);
  void startControllers(options, controllers.concat(aggregation?.controller ?? []));
  if (simulation === undefined) hintAtSimulation(deps, context.log);
  else simulation.start(controllerDeps);

  const testSupport = await prepareForTests(config, context, deps, served.testHooks);
  served.state.becomeReady();
  void scheduleSnapshots(context);
  context.keys?.start(deps);
  return createRunningServer(config, context, {
    deps,
    access,
    served,
    registration,
    testSupport,
    kubeconfigPath,
    kubeconfigs,
  });
}

/** Builds the API, checks the flags against the store, and stores what the first request needs. */
async function buildApi(
  config: Config,
  context: ServerContext,
  controllers: readonly Controller[],
) {
  const { signal } = context.lifetime;
  const withRetry = <T>(step: () => Promise<T>): Promise<T> =>
    retryUntilStoreAvailable(step, context.clock, context.starting);
  const pki = await context.host.openPki(config);
  sealSnapshots(config, context, pki);
  const accessControl = await openAccessControl(config, context, pki);
  const { access, bootstrapTokens, startAuthorizers } = accessControl;
  const stored = await withRetry(() => findStoredCluster(config, context));
  context.sharedSettings?.adoptLayout(stored.storageLayout);
  const deps = createApi({ ...config, storageLayout: stored.storageLayout }, context, access);
  deps.caches.onFailure = logTaskFailure(context);
  bootstrapTokens.open(createObjectFinder(deps));
  await withRetry(() => deps.caches.start(signal));
  const keyAgreement = await checkKeys(config, context, deps, stored);
  await keepStaleValuesFromSnapshots(context, deps);
  if (!stored.isNew) await updateDefaultObjects(config, context, deps, pki);
  const caBundle = await prepareCluster(config, context, deps, pki, controllers);
  startAuthorizers({ resources: deps.resources, caches: deps.caches, signal });
  return { pki, access, deps, caBundle, keyAgreement };
}

/**
 * Only a server that can have peers compares its settings. The playground, which is the host with
 * its own storage, gives all members the same flags, and cannot compute a key's fingerprint.
 */
async function openSharedSettings(
  config: Config,
  { host }: ServerDeps,
  encryption: Encryption | undefined,
): Promise<MemberSharedSettings | undefined> {
  if (config.store.peers.listenUrls.length === 0 || host.storage) return undefined;
  const { MemberSharedSettings } = await import('./storage-backend/shared-settings.ts');
  return new MemberSharedSettings(config, encryption);
}

/** Only a server with a data directory can keep the keys that its cluster manages. */
async function prepareKeys(
  { dataDir, inMemory }: Config,
  { host }: ServerDeps,
): Promise<KeyContext | undefined> {
  if (dataDir === undefined || inMemory || host.storage) return undefined;
  return (await import('./keys/open-keys.ts')).createKeyContext(dataDir);
}

async function openKeys(
  config: Config,
  context: ServerContext,
  keyContext: KeyContext | undefined,
): Promise<ClusterKeys | undefined> {
  if (keyContext === undefined) return undefined;
  const keys = await import('./keys/open-keys.ts');
  const open = () => keys.openKeys(config, context, keyContext);
  return retryUntilStoreAvailable(open, context.clock, context.starting);
}

/** The lessons of the playground compact the history themselves. */
async function keepStaleValuesFromSnapshots(context: ServerContext, deps: ApiDeps): Promise<void> {
  const { encryption, snapshots, node, store, host, lifetime } = context;
  if (!encryption || !snapshots || !node || host.storage) return;
  const { StaleHistory } = await import('./storage-backend/stale-history.ts');
  const resourceOf = createKeyToResource(deps.resources, deps.layout);
  const { signal } = lifetime;
  const history = new StaleHistory({
    store,
    node,
    encryption,
    resourceOf,
    layout: deps.layout,
    signal,
  });
  snapshots.prepareSnapshots(() => history.compact());
}

/** A store in memory has no other server, and the playground gives all members the same keys. */
async function checkKeys(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  stored: StoredCluster,
): Promise<KeyAgreement | undefined> {
  if (context.inMemory || context.host.storage) return undefined;
  const { checkEncryption } = await import('./storage-backend/check-encryption.ts');
  return checkEncryption(config, context, deps, stored);
}

/** Loads the shared keys, creates the default objects and serves the CRDs. It waits for a quorum. */
async function prepareCluster(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  pki: ReopenablePki,
  controllers: readonly Controller[],
): Promise<CaBundle> {
  const { host, clock, lifetime, starting } = context;
  const withRetry = <T>(step: () => Promise<T>): Promise<T> =>
    retryUntilStoreAvailable(step, clock, starting);
  const caBundle = await withRetry(() => host.openCaBundle(config, context, deps.layout.root, pki));
  await host.openServiceAccountTokens(config, context, deps);
  const enabled = [...coreControllers, ...controllers];
  const seeds = enabled.flatMap((controller) => controller.seeds?.({ rootCa: caBundle }) ?? []);
  const createDefaults = () => bootstrap(deps, [...seeds, ...(context.simulation?.seeds() ?? [])]);
  await writeAtStart(context, 'create the default objects', createDefaults);
  await withRetry(() => serveCrds(deps, lifetime.signal));
  return caBundle;
}

/** Resolves when the controllers that readiness depends on have started. */
async function startCoreControllers(config: Config, options: ControllersOptions): Promise<void> {
  const background = coreControllers.filter(
    ({ watchesLargeKind }) => watchesLargeKind === true && config.etcd !== undefined,
  );
  const awaited = coreControllers.filter((controller) => !background.includes(controller));
  await startControllers(options, awaited);
  void startControllers(options, background);
}

async function openAggregation(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  caBundle: CaBundle,
): Promise<Aggregation | undefined> {
  if (config.aggregation === undefined) return undefined;
  const { startAggregation } = await import('./aggregation.ts');
  return startAggregation(config, context, deps, () => {
    caBundle.renewed();
  });
}

/** Returns the settings of the Service's controller. A server that can have peers also registers. */
async function joinKubernetesService(
  { serviceIpRanges: serviceRanges }: Config,
  context: ServerContext,
  deps: ApiDeps,
  { ip, port }: ServedApi,
): Promise<{ readonly settings: ControllerSettings; readonly registration?: ServerRegistration }> {
  const { store, clock, isShared, lifetime } = context;
  const serviceIp = firstAddress(serviceRanges[0] ?? '');
  if (serviceIp === undefined) return { settings: {} };
  const address = { serviceIp, serviceRanges, ip, port };
  if (isShared === undefined) return { settings: { address } };
  const registration = new ServerRegistration({
    store,
    clock,
    keyRoot: deps.layout.root,
    self: address,
    isShared,
    canServe: () => context.node?.healthProblem === undefined,
    publish: (servers) => publishAddress(deps, address, servers),
    onError: (error) => {
      logControllerFailure(context)('kubernetes-service', error);
    },
  });
  lifetime.defer(() => registration.withdraw());
  await registration.start();
  return { settings: { address, liveServers: () => registration.liveServers() }, registration };
}

/** Names the flag whose URL cannot be bound. The store reports only the address. */
function withUrlFlag(error: unknown, { store, clusterAddress }: Config): unknown {
  if (!isListenError(error)) return error;
  const { address = '', port = -1 } = error;
  // A Unix socket has a path and no port.
  const suffix = port < 0 ? address : `:${port}`;
  const { peers, clients } = store;
  const urlsByFlag = {
    'listen-peer-urls': peers.listenUrls,
    'listen-client-urls': clients.listenUrls,
    'listen-metrics-urls': clients.metricsUrls,
  };
  for (const [flag, urls] of Object.entries(urlsByFlag))
    if (urls.some((url) => url.replace(/\/$/, '').endsWith(suffix)))
      return withListenFlags(error, flag, address === clusterAddress ? 'cluster-address' : flag);
  return error;
}
