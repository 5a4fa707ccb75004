// Tracks the CAs that this server trusts for client certificates and writes into kubeconfigs. The
// bundle changes as servers that share the store join and leave.
import type { Authenticator } from '../../../apiserver/auth/authentication/authenticator.ts';
import type { Pki } from '../../../apiserver/pki/pki.ts';
import type { Config } from '../../flags/config.ts';
import type { Listener } from '../../../apiserver/http/transport/listener.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore } from '../../../store/index.ts';
import { buildAuthenticationInfo } from '../auth/extension-apiserver-authentication.ts';
import type { Credentials } from './credential-files.ts';
import type { KeyUsers } from '../keys/key-users.ts';
import type { Log } from '../logger.ts';
import type { ShutdownStack } from '../shutdown-stack.ts';
import { publishAndWatch, toOwnKey, type SharedPemOptions } from './shared-ca-bundle.ts';

export interface CaBundleDeps {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly lifetime: Pick<ShutdownStack, 'signal' | 'defer'>;
  readonly credentials: Credentials;
  readonly log: Log;
  readonly keyUsers?: KeyUsers | undefined;
}

export interface CaBundle {
  /** The CAs of all servers, starting with this server's. */
  readonly caCertificates: readonly string[];
  /** The PEM bundle with which clients verify this server. */
  readonly serverCaPem: string;
  /** The same bundle, sorted so that it is identical on all servers. */
  readonly bundle: string;
  /** The data of the ConfigMap `extension-apiserver-authentication`. */
  readonly authenticationInfo: Readonly<Record<string, string>>;
  /** Subscribes to changes of the CAs or certificates. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
  /** Updates the listener and the authenticator and calls `onChange`, now and on every change. */
  serve(consumers: CaConsumers, onChange: () => Promise<void>): Promise<void>;
  /** Signals that this server's credentials or certificates were replaced. */
  renewed(): void;
}

export interface ReopenablePki extends Pki {
  reopen(): Promise<void>;
}

/** The components that depend on the CA bundle. */
export interface CaConsumers {
  readonly listener: Pick<Listener, 'reloadTls'>;
  readonly authenticator: Pick<Authenticator, 'trust'>;
}

/** Creates a subscribe function, which returns the matching unsubscribe function. */
const createSubscribe =
  (listeners: Set<() => void>) =>
  (listener: () => void): (() => void) => {
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  };

/** An in-memory store has no other servers, so nothing is published to it. */
export async function openCaBundle(
  config: Config,
  deps: CaBundleDeps,
  root: string,
  pki: ReopenablePki,
): Promise<CaBundle> {
  const { lifetime, credentials, log, keyUsers } = deps;
  let caCertificates: readonly string[] = [pki.authority];
  let updateConsumers: () => Promise<void> = () => Promise.resolve();
  const listeners = new Set<() => void>();
  const notify = (): void => {
    for (const listener of listeners) listener();
    updateConsumers().catch((error: unknown) => {
      log('failed to write kubeconfig', {}, error);
    });
  };
  if (!config.inMemory) {
    const options: SharedPemOptions = {
      ...deps,
      signal: lifetime.signal,
      root,
      getOwnPem: () => pki.authority,
      dataDir: config.dataDir,
      onChange: (certificates) => {
        caCertificates = certificates;
        notify();
      },
    };
    caCertificates = await publishAndWatch(options);
    const ownKey = toOwnKey(options, () => pki.reopen());
    // The step is repeated until the new kubeconfig is written.
    keyUsers?.keys.push({ ...ownKey, reload: () => ownKey.reload().then(updateConsumers) });
  }
  return {
    get caCertificates() {
      return caCertificates;
    },
    get serverCaPem() {
      return toServerBundle(caCertificates, credentials, pki);
    },
    get bundle() {
      return toServerBundle(caCertificates.toSorted(), credentials, pki);
    },
    get authenticationInfo() {
      return buildAuthenticationInfo(config, credentials, caCertificates);
    },
    onChange: createSubscribe(listeners),
    renewed: notify,
    serve: (consumers, onChange) => {
      let pending = Promise.resolve();
      // The caller may delete the kubeconfig's directory as soon as the server has stopped.
      lifetime.defer(() => pending.catch(() => undefined));
      updateConsumers = () => {
        if (lifetime.signal.aborted) return Promise.resolve();
        applyTrust(consumers, caCertificates, credentials, pki);
        // Serialize the calls, so that the latest state is written last.
        pending = pending.then(onChange, onChange);
        return pending;
      };
      return updateConsumers();
    },
  };
}

/** A user-provided serving certificate is trusted directly. Otherwise clients trust all servers' CAs. */
const toServerBundle = (serverCas: readonly string[], { serving }: Credentials, pki: Pki): string =>
  serving?.certificate ?? serverCas.join('') + pki.authorityIssuers;

function applyTrust(
  { listener, authenticator }: CaConsumers,
  serverCas: readonly string[],
  { clientAuthorities, proxyAuthorities, serving }: Credentials,
  pki: Pki,
): void {
  const userCas = [...serverCas, ...clientAuthorities];
  listener.reloadTls(serving ?? pki.serving, [...userCas, ...proxyAuthorities]);
  authenticator.trust(userCas, proxyAuthorities);
}
