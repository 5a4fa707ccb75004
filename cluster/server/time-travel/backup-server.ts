// Serves a backup as a read-only API. Unlike cluster/server/server.ts it seeds no objects, starts no
// controllers and keeps its certificates in memory. It opens no outgoing connections.
import { Authenticator } from '../../../apiserver/auth/authentication/authenticator.ts';
import { ServiceAccountTokens } from '../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { serveCrds } from '../../../apiserver/crd/crd-serving.ts';
import type { ManagedEncryption } from '../../../apiserver/encryption/managed-encryption.ts';
import { alwaysLeading } from '../../../controllers/framework/leader-election.ts';
import { parseFlags, type Config } from '../../flags/config.ts';
import { servingSans } from '../../../apiserver/pki/serving-sans.ts';
import { adminUserName, formatKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import { openPki } from '../../../apiserver/pki/pki.ts';
import { detectLayout } from '../../../apiserver/storage/detect-layout.ts';
import { Timeline } from '../../../apiserver/storage/revision-timeline.ts';
import { systemClock, systemTimeMs } from '../../../runtime/time/clock.ts';
import { Trace, type KeyValueStore } from '../../../store/index.ts';
import { loadAdmissionSetup } from '../admission/enabled-plugins.ts';
import { createApi, type AccessControl } from '../create-api.ts';
import type { ServerContext } from '../server-context.ts';
import { nodeHost } from '../server-host.ts';
import { ShutdownStack } from '../shutdown-stack.ts';
import type { Log } from '../logger.ts';
import { openConsole } from '../serving/console.ts';
import { serveApi } from '../serving/serve-api.ts';
import { openEncryption } from '../storage-backend/encryption.ts';
import { openAuthorizers } from '../auth/authorizers.ts';
import { readCredentials } from '../certs/credential-files.ts';
import { createAuthenticators } from '../auth/authenticators.ts';
import { FixedRevisionStore } from './fixed-revision-store.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

export interface BackupServerOptions {
  /** 0 selects a free port. */
  readonly port: number;
  /** The prefix of all keys, such as `/registry`. */
  readonly keyRoot: string;
  readonly encryptionConfigFile: string | undefined;
  /** Has the keys that the backup's cluster manages. */
  readonly managedEncryption?: ManagedEncryption;
  readonly log: Log;
  /** Also serves the console, on this port. 0 selects a free port. */
  readonly consolePort?: number | undefined;
}

export interface BackupServer {
  readonly url: string;
  /** The text of a kubeconfig with the only credentials that the server accepts. */
  readonly kubeconfig: string;
  /** A single-use link to the console, if it is served. */
  readonly consoleLink: string | undefined;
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
  { port, keyRoot, encryptionConfigFile, managedEncryption, log, consolePort }: BackupServerOptions,
): Promise<BackupServer> {
  const config: Config = {
    ...parseFlags(fixedFlags),
    dataDir: undefined,
    kubeconfigPath: undefined,
    port,
    keyRoot,
    storageLayout: await detectLayout(store, keyRoot, 'kubernetes'),
    encryption: { path: encryptionConfigFile, automaticReload: false },
  };
  const lifetime = new ShutdownStack();
  const { signal } = lifetime;
  try {
    const context = await createContext(config, store, lifetime, { log, managedEncryption });
    const authorizers = await openAuthorizers(config.authorization, { ...context, signal });
    const accountTokens = new ServiceAccountTokens(config.accountTokens, systemClock);
    const auth = await createAuthenticators(config, context);
    const access: AccessControl = {
      authenticator: new Authenticator([], accountTokens, undefined, auth.tokenAuthenticators),
      accountTokens,
      authenticators: auth,
      authorizer: authorizers.authorizer,
      rbac: authorizers.rbac,
      authorizationMetrics: authorizers.metrics,
      auditLog: undefined,
    };
    const deps = createApi(config, context, access);
    await deps.caches.start(signal);
    await serveCrds(deps, signal);
    // The backup's RBAC rules answer `kubectl auth can-i --as`. They do not limit the administrator.
    authorizers.follow({ resources: deps.resources, caches: deps.caches, signal });
    const inMemoryPki = { directory: undefined, persists: false, nowMs: systemTimeMs() };
    const pki = await openPki({ ...inMemoryPki, hosts: servingSans(config.bindAddress, []) });
    const { url, state, testHooks } = await serveApi(config, context, deps, access, pki);
    state.becomeReady();
    const settings = {
      mayControl: false,
      opensOn: 'keys',
      links: [],
      kubeconfigPath: undefined,
    } as const;
    const consoleServer =
      consolePort === undefined
        ? undefined
        : await openConsole({ ...settings, port: consolePort, keyRoot, context, access, deps });
    if (consoleServer) testHooks.consoleLink = () => Promise.resolve(consoleServer.newLink());
    const { authority, admin: client } = pki;
    return {
      url,
      kubeconfig: formatKubeconfig({ url, authority, user: adminUserName, client }),
      consoleLink: consoleServer?.newLink(),
      stop: () => lifetime.end(),
    };
  } catch (error) {
    await lifetime.end();
    throw error;
  }
}

async function createContext(
  config: Config,
  store: KeyValueStore,
  lifetime: ShutdownStack,
  { log, managedEncryption }: Pick<ServerContext, 'log' | 'managedEncryption'>,
): Promise<ServerContext> {
  const clock = systemClock;
  const { signal } = lifetime;
  const never = new Promise<never>(() => undefined);
  return {
    isBackup: true,
    store: new FixedRevisionStore(store, (await store.status()).revision),
    node: undefined,
    inMemory: undefined,
    leadership: alwaysLeading,
    failed: never,
    removed: never,
    clock,
    memory: new Memory(),
    random: Math.random,
    log,
    onClusterEvent: () => undefined,
    onWarning: () => undefined,
    trace: new Trace(clock),
    timeline: new Timeline(clock),
    lifetime,
    starting: signal,
    host: nodeHost,
    encryption: await openEncryption(config, { clock, log, signal, managedEncryption }),
    managedEncryption,
    credentials: await readCredentials(config),
    admissionSetup: await loadAdmissionSetup(config, { clock, log, signal }),
  };
}
