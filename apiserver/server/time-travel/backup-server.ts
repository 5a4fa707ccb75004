// Serves a backup as a read-only API. Unlike apiserver/server/server.ts it seeds no objects, starts no
// controllers and keeps its certificates in memory. It opens no outgoing connections.
import { Authenticator } from '../../auth/authentication/authenticator.js';
import { AccountTokens } from '../../auth/authentication/service-account/token-authenticator.js';
import { serveDefinitions } from '../../controllers/crd/crd-serving.js';
import { alwaysLeading } from '../../controllers/framework/leader-election.js';
import { parseFlags, type Config } from '../../flags/config.js';
import { servingHosts } from '../../pki/serving-sans.js';
import { kubeconfigText } from '../../pki/kubeconfig.js';
import { openPki } from '../../pki/pki.js';
import { detectLayout } from '../../storage/detect-layout.js';
import { Timeline } from '../../storage/revision-timeline.js';
import { systemClock, systemTimeMs, Trace, type KeyValueStore } from '../../../store/index.js';
import { chooseAdmission } from '../admission/enabled-plugins.js';
import { createApi, type Access } from '../create-api.js';
import type { Ground } from '../server-context.js';
import { Lifetime } from '../shutdown-stack.js';
import type { Log } from '../logger.js';
import { serveApi } from '../serving/serve-api.js';
import { openEncryption } from '../storage-backend/encryption.js';
import { openAuthorizers } from '../auth/authorizers.js';
import { readCredentials } from '../certs/credential-files.js';
import { openSignIn } from '../auth/authenticators.js';
import { PinnedStore } from './fixed-revision-store.js';

export interface BackupServerOptions {
  /** 0 selects a free port. */
  readonly port: number;
  /** The prefix of all keys, such as `/registry`. */
  readonly keyRoot: string;
  readonly encryptionConfigFile: string | undefined;
  readonly log: Log;
}

export interface BackupServer {
  readonly url: string;
  /** The text of a kubeconfig with the only credentials that the server accepts. */
  readonly kubeconfig: string;
  /** Stops the server and leaves the store open. */
  stop(): Promise<void>;
}

const fixedFlags = [
  '--in-memory',
  '--bind-address=127.0.0.1',
  '--anonymous-auth=false',
  '--enable-priority-and-fairness=false',
  // Access reviews are POST requests, so they would reach the webhooks in the backup.
  '--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook,MutatingAdmissionPolicy,ValidatingAdmissionPolicy',
];

export async function startBackupServer(
  store: KeyValueStore,
  { port, keyRoot, encryptionConfigFile, log }: BackupServerOptions,
): Promise<BackupServer> {
  const config: Config = {
    ...parseFlags(fixedFlags),
    dataDir: undefined,
    kubeconfigPath: undefined,
    port,
    keyRoot,
    storageLayout: await detectLayout(store, keyRoot, 'kubernetes'),
    encryption: { path: encryptionConfigFile, isReloaded: false },
  };
  const lifetime = new Lifetime();
  const { signal } = lifetime;
  try {
    const ground = await createGround(config, store, lifetime, log);
    const authorizers = await openAuthorizers(config.authorization, { ...ground, signal });
    const accountTokens = new AccountTokens(config.accountTokens, systemClock);
    const signIn = await openSignIn(config, ground);
    const access: Access = {
      authenticator: new Authenticator([], accountTokens, undefined, signIn.judges),
      accountTokens,
      signIn,
      authorizer: authorizers.authorizer,
      rbac: authorizers.rbac,
      authorizationMetrics: authorizers.metrics,
      auditLog: undefined,
    };
    const deps = createApi(config, ground, access);
    await deps.caches.start(signal);
    await serveDefinitions(deps, signal);
    // The backup's RBAC rules answer `kubectl auth can-i --as`. They do not limit the administrator.
    authorizers.follow({ catalog: deps.catalog, caches: deps.caches, signal });
    const hosts = servingHosts(config.bindAddress, []);
    const pki = await openPki({ directory: undefined, keep: false, hosts, nowMs: systemTimeMs() });
    const { url, state } = await serveApi(config, ground, deps, access, pki);
    state.becomeReady();
    const { authority, admin: client } = pki;
    return {
      url,
      kubeconfig: kubeconfigText({ url, authority, user: 'frontdesk-admin', client }),
      stop: () => lifetime.end(),
    };
  } catch (error) {
    await lifetime.end();
    throw error;
  }
}

async function createGround(
  config: Config,
  store: KeyValueStore,
  lifetime: Lifetime,
  log: Log,
): Promise<Ground> {
  const clock = systemClock;
  const { signal } = lifetime;
  const never = new Promise<never>(() => undefined);
  return {
    isBackup: true,
    store: new PinnedStore(store, (await store.status()).revision),
    node: undefined,
    inMemory: undefined,
    leadership: alwaysLeading,
    failed: never,
    removed: never,
    clock,
    random: Math.random,
    log,
    tellCluster: () => undefined,
    tellWarning: () => undefined,
    trace: new Trace(clock),
    timeline: new Timeline(clock),
    lifetime,
    starting: signal,
    encrypted: await openEncryption(config, { clock, log, signal }),
    credentials: await readCredentials(config),
    admissionChoice: await chooseAdmission(config),
  };
}
