// The composition root: a server is built in the order of `startServer` and `serve`, and taken down in reverse. Each step is a
// file or folder beside this one. Read next: apiserver/http/filter-chain.ts, apiserver/rest/rest-handler.ts.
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
import { readCredentials, refuseClientsAsProxies, type Credentials } from './certs/credential-files.js';
import { keepKubeconfig, placeOfKubeconfig } from './certs/kubeconfig-file.js';
import { Kubeconfigs } from './certs/kubeconfigs.js';
import { tellPowerless } from './auth/unbound-token-users.js';
import { OwnPki, renewWhileRunning } from './certs/rotation.js';
import { openSignIn } from './auth/authenticators.js';
import { openTrust, type Trust } from './certs/ca-bundle.js';

export interface RunningServer {
  readonly url: string;
  /** Where the admin's kubeconfig was written; undefined: nowhere. */
  readonly kubeconfigPath: string | undefined;
  readonly kubeconfigs: Kubeconfigs;
  /** Every verb as this user, without a socket. */
  client(user: UserInfo): LocalClient;
  /** The cluster as it is now, to go back to; undefined: its store is not in memory. */
  startingPoint(): Promise<StartingPoint> | undefined;
  /** Rejects when the store has failed and the process must end. */
  readonly failed: Promise<never>;
  /** Resolves when the store's member was removed from its cluster: the server is to stop then. */
  readonly removed: Promise<void>;
  /** Every request's way, for whoever listens. */
  readonly trace: Trace;
  /** What whoever looks into this server sees. */
  readonly recorded: Recorded;
  /** The same as a page shows it, and breaks it where it was given obstacles. */
  readonly link: MemberLink;
  /** Serves that page. */
  openConsole(options: ConsoleChoice): Promise<OpenedConsole>;
  /** Requests that ran at `sinceMs` (monotonic) or later, the longest first, as `PATCH /path`. */
  requestsSince(sinceMs: number): readonly string[];
  /** Stops accepting, ends watches, closes the store; within a second. */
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
 * Rejects with UsageError, DataFolderError (data dir not writable or in use), LogCorruption, or the
 * system's error for an address that cannot be had; when `signal` aborts while it waits for the store's cluster, with
 * StoreError 'stopped'; with MemberRemoved when that cluster goes on without this member. Nothing stays open then.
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
  // Nothing a client asks for waits for the others.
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

/** Users must be told from front proxies as soon as the port is open. */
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

/** What comes before the first request. In a cluster every step waits until there is a quorum. */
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
    // Without a majority the store says so itself, once (raft-event-messages.ts).
    failed: (controller, error, about) => {
      if (!isPassing(error))
        log('controller failed', { controller, ...(about !== undefined && { about }) }, error);
    },
    compactEveryMs,
    eventTtlMs,
    rootCa,
    signRequested: signerWith(pki),
    // The Service `kubernetes` leads to the server whose store leads: that one is up.
    address: serviceIp === undefined ? undefined : { serviceIp, serviceRanges, ip, port },
  };
}
