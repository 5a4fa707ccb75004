// The composition root. `startServer` and `serve` build a server step by step, and it is shut down
// in reverse order.
import { join } from 'node:path';
import { Authenticator } from '../auth/authentication/authenticator.js';
import { BootstrapTokens } from '../auth/authentication/bootstrap-token.js';
import { FrontProxy } from '../auth/authentication/request-header.js';
import { AccountTokens } from '../auth/authentication/service-account/token-authenticator.js';
import { bootstrap } from '../bootstrap/bootstrap.js';
import type { Controller } from '../controllers/framework/types.js';
import {
  ownControllers,
  startControllers,
  type ControllersOptions,
} from '../controllers/registry.js';
import { serveDefinitions } from '../controllers/crd/crd-serving.js';
import { LocalLink, type MemberLink } from '../console/member-link.js';
import type { Recorded } from '../console/recorder.js';
import type { Config } from '../flags/config.js';
import type { LocalClient } from '../apimachinery/local-client-types.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import { firstAddress, servingHosts } from '../pki/serving-sans.js';
import { signerWith, type Pki } from '../pki/pki.js';
import { localClient } from '../rest/local-client.js';
import type { RestDeps } from '../rest/rest-deps.js';
import { detectLayout } from '../storage/detect-layout.js';
import { Timeline } from '../storage/revision-timeline.js';
import { systemClock, Trace } from '../../store/index.js';
import { chooseAdmission } from './admission/enabled-plugins.js';
import { createApi } from './create-api.js';
import { chosenControllers } from './enabled-controllers.js';
import { StartingPoint } from './initial-objects/reset.js';
import type { Ground, Surroundings } from './server-context.js';
import { Lifetime } from './shutdown-stack.js';
import { openAuditLog } from './serving/audit-file.js';
import {
  openConsole,
  recordedOf,
  type ConsoleChoice,
  type OpenedConsole,
} from './serving/console.js';
import { serveEtcdClients } from './serving/etcd-listener.js';
import { serveApi, type ServedApi } from './serving/serve-api.js';
import { openEncryption } from './storage-backend/encryption.js';
import { openStore } from './storage-backend/open-store.js';
import { MemberRemoved } from './storage-backend/types.js';
import { isPassing, untilStoreAnswers } from './storage-backend/read-retry-store.js';
import { findIn, openAccountTokens } from './auth/service-account-keys.js';
import { openAuthorizers } from './auth/authorizers.js';
import {
  readCredentials,
  refuseClientsAsProxies,
  type Credentials,
} from './certs/credential-files.js';
import { keepKubeconfig, placeOfKubeconfig } from './certs/kubeconfig-file.js';
import { Kubeconfigs } from './certs/kubeconfigs.js';
import { tellPowerless } from './auth/unbound-token-users.js';
import { OwnPki, renewWhileRunning } from './certs/rotation.js';
import { openSignIn } from './auth/authenticators.js';
import { openTrust, type Trust } from './certs/ca-bundle.js';

export interface RunningServer {
  readonly url: string;
  /** The path of the admin kubeconfig, or undefined if none was written. */
  readonly kubeconfigPath: string | undefined;
  readonly kubeconfigs: Kubeconfigs;
  /** Returns an in-process client that acts as the user. */
  client(user: UserInfo): LocalClient;
  /**
   * Captures the current state for a later reset. Returns undefined unless the store is in memory.
   */
  startingPoint(): Promise<StartingPoint> | undefined;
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
  readonly recorded: Recorded;
  /** The console's connection to this member, for observing it and injecting faults. */
  readonly link: MemberLink;
  /** Starts the web console. */
  openConsole(options: ConsoleChoice): Promise<OpenedConsole>;
  /**
   * Lists the requests that ran at or after the monotonic time `sinceMs`, longest first, as `PATCH
   * /path`.
   */
  requestsSince(sinceMs: number): readonly string[];
  /** Stops accepting connections, ends watches and closes the store, within a second. */
  stop(): Promise<void>;
}

const unlessGiven: Surroundings = {
  clock: systemClock,
  random: Math.random,
  log: () => undefined,
  tellCluster: () => undefined,
  tellWarning: () => undefined,
};

/**
 * Starts a server. On failure, everything that was opened is closed again.
 * @throws UsageError if the configuration is invalid.
 * @throws DataFolderError if the data directory is not writable or is in use.
 * @throws LogCorruption if the WAL is damaged.
 * @throws StoreError 'stopped' if `signal` aborts while waiting for a quorum.
 * @throws MemberRemovedError if this member was removed from its cluster.
 * @throws The system error if the address cannot be bound.
 */
export async function startServer(
  config: Config,
  signal?: AbortSignal,
  given: Partial<Surroundings> = {},
): Promise<RunningServer> {
  const surroundings = { ...unlessGiven, ...given };
  const trace = new Trace(surroundings.clock);
  const credentials = await readCredentials(config);
  const admissionChoice = await chooseAdmission(config);
  const lifetime = new Lifetime();
  try {
    const encrypted = await openEncryption(config, { ...surroundings, signal: lifetime.signal });
    const opened = await openStore(config, { ...surroundings, trace, signal });
    lifetime.closesLater(() => opened.store.close());
    const starting = signal ? AbortSignal.any([signal, lifetime.signal]) : lifetime.signal;
    const timeline = new Timeline(surroundings.clock);
    const read = { credentials, admissionChoice, encrypted };
    const ground = { ...surroundings, ...opened, ...read, trace, lifetime, starting, timeline };
    const removed = opened.removed.then(() => {
      throw new MemberRemoved();
    });
    return await Promise.race([serve(config, ground), opened.failed, removed]);
  } catch (error) {
    await lifetime.end();
    throw error;
  }
}

/** Existing keys decide the layout. `--storage-layout` applies to a new store. */
async function withDetectedLayout(config: Config, ground: Ground): Promise<Config> {
  if (ground.inMemory) return config;
  const detect = () => detectLayout(ground.store, config.keyRoot, config.storageLayout);
  return {
    ...config,
    storageLayout: await untilStoreAnswers(detect, ground.clock, ground.starting),
  };
}

async function serve(config: Config, ground: Ground): Promise<RunningServer> {
  const { lifetime, credentials } = ground;
  const { signal } = lifetime;
  const controllers = chosenControllers(config.controllers);
  const pki = await openOwnPki(config);
  const accountTokens = new AccountTokens(config.accountTokens, ground.clock);
  const bootstrapTokens = new BootstrapTokens(ground.clock);
  const tokens = [...credentials.tokens, ...(config.bootstrapTokens ? [bootstrapTokens] : [])];
  const signIn = await openSignIn(config, ground);
  const proxy = frontProxyOf(config, credentials, pki);
  const authenticator = new Authenticator(tokens, accountTokens, proxy, signIn.judges);
  if (proxy) trustInitialCas(authenticator, credentials, pki);
  const authorizers = await openAuthorizers(config.authorization, { ...ground, signal });
  const { authorizer, rbac, metrics: authorizationMetrics } = authorizers;
  const auditLog = await openAuditLog(config, ground);
  const authentication = { authenticator, accountTokens, signIn };
  const access = { ...authentication, authorizer, rbac, authorizationMetrics, auditLog };
  const deps = createApi(await withDetectedLayout(config, ground), ground, access);
  bootstrapTokens.open(findIn(deps));
  const trust = await prepare(config, ground, deps, pki, controllers);
  authorizers.follow({ catalog: deps.catalog, caches: deps.caches, signal });
  const served = await serveApi(config, ground, deps, access, pki);
  const { url, state, metrics, listener } = served;
  const kubeconfigPath = await placeOfKubeconfig(config, url);
  const kubeconfigs = new Kubeconfigs(url, trust, pki);
  const doors = { listener, authenticator };
  await trust.serve(doors, () => keepKubeconfig(kubeconfigPath, kubeconfigs.ofAdmin()));
  renewWhileRunning(config, { ...ground, pki, trust });
  const options = controllersOptions(config, ground, deps, served, { rootCa: trust, pki });
  await startControllers(options, ownControllers);
  await serveEtcdClients(config, ground, pki, trust);
  void tellPowerless(config, ground, access.rbac);
  // No client request depends on the remaining controllers having started.
  void startControllers(options, controllers);
  state.becomeReady();
  const recorded = recordedOf(config, ground);
  const link = new LocalLink(recorded);
  return {
    url,
    kubeconfigPath,
    kubeconfigs,
    client: (user) => localClient(deps, user, { tellWarning: ground.tellWarning }),
    startingPoint: () => ground.inMemory && StartingPoint.take(ground.inMemory, deps.caches),
    failed: ground.failed,
    removed: ground.removed,
    trace: ground.trace,
    ...{ recorded, link },
    openConsole: (choice) =>
      openConsole({
        ...{ ...choice, ground, access, deps, link, kubeconfigPath },
        keyRoot: config.keyRoot,
      }),
    requestsSince: (sinceMs) => metrics.recent.namesSince(sinceMs),
    stop: async () => {
      state.isStopping = true;
      await lifetime.end();
    },
  };
}

function frontProxyOf(
  { frontProxy }: Config,
  { proxyAuthorities: authorities, clientAuthorities }: Credentials,
  { authority }: Pki,
): FrontProxy | undefined {
  if (authorities.length === 0) return undefined;
  if (frontProxy.allowedNames.length === 0)
    refuseClientsAsProxies(authorities, [authority, ...clientAuthorities]);
  return new FrontProxy(frontProxy);
}

/** The authenticator must distinguish users from front proxies as soon as the port is open. */
function trustInitialCas(authenticator: Authenticator, credentials: Credentials, pki: Pki): void {
  const { clientAuthorities, proxyAuthorities } = credentials;
  authenticator.trust([pki.authority, ...clientAuthorities], proxyAuthorities);
}

const openOwnPki = (config: Config): Promise<OwnPki> =>
  OwnPki.open({
    directory: config.dataDir && join(config.dataDir, 'pki'),
    keep: !config.inMemory,
    hosts: servingHosts(config.bindAddress, config.serviceIpRanges),
  });

/** Runs the steps that must precede the first request. Each step waits for a quorum. */
async function prepare(
  config: Config,
  ground: Ground,
  deps: RestDeps,
  pki: Pki,
  controllers: readonly Controller[],
): Promise<Trust> {
  const { clock, lifetime, starting } = ground;
  const patiently = <T>(step: () => Promise<T>): Promise<T> =>
    untilStoreAnswers(step, clock, starting);
  await patiently(() => deps.caches.start(lifetime.signal));
  const trust = await patiently(() => openTrust(config, ground, deps.layout.root, pki));
  await patiently(() => openAccountTokens(config, ground, deps));
  const all = [...ownControllers, ...controllers];
  const seeds = all.flatMap((each) => each.seeds?.({ rootCa: trust }) ?? []);
  await patiently(() => bootstrap(deps, seeds));
  await patiently(() => serveDefinitions(deps, lifetime.signal));
  return trust;
}

function controllersOptions(
  { serviceIpRanges: serviceRanges, compactEveryMs, eventTtlMs }: Config,
  { lifetime, leadership, log }: Ground,
  rest: RestDeps,
  { ip, port }: ServedApi,
  { rootCa, pki }: { readonly rootCa: Trust; readonly pki: Pki },
): ControllersOptions {
  const serviceIp = firstAddress(serviceRanges[0] ?? '');
  return {
    rest,
    signal: lifetime.signal,
    leadership,
    // Transient store errors are not logged, because the loss of quorum is already reported once.
    failed: (controller, error, about) => {
      if (!isPassing(error))
        log('controller failed', { controller, ...(about !== undefined && { about }) }, error);
    },
    compactEveryMs,
    eventTtlMs,
    rootCa,
    signRequested: signerWith(pki),
    // The `kubernetes` Service points to the leader, which is known to be up.
    address: serviceIp === undefined ? undefined : { serviceIp, serviceRanges, ip, port },
  };
}
