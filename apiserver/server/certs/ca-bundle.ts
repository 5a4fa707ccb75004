// Trust: whose client certificates this server takes, and what its kubeconfigs say; kept up to date while servers that
// share the store come and go (shared-ca-bundle.ts).
import type { Authenticator } from '../../auth/authentication/authenticator.js';
import type { Pki } from '../../pki/pki.js';
import type { Config } from '../../flags/config.js';
import type { Listener } from '../../http/transport/listener.js';
import type { Clock, KeyValueStore } from '../../../store/index.js';
import { authenticationInfoOf } from '../auth/extension-apiserver-authentication.js';
import type { Credentials } from './credential-files.js';
import type { Log } from '../logger.js';
import { shareTrust } from './shared-ca-bundle.js';

export interface TrustGround {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly lifetime: { readonly signal: AbortSignal };
  readonly credentials: Credentials;
  readonly log: Log;
}

export interface Trust {
  /** Of all servers, this one's first. */
  readonly authorities: readonly string[];
  /** PEM: what a client checks this server's certificate against. */
  readonly ofServer: string;
  /** The same, in an order that all servers keep. */
  readonly bundle: string;
  /** What other API servers are told of whom this one lets in. */
  readonly authenticationInfo: Readonly<Record<string, string>>;
  /** Authorities have come or gone. Returns how to stop listening. */
  onChange(listener: () => void): () => void;
  /** From now on the listener, who authenticates and what `changed` does follow what comes and goes. */
  serve(doors: Doors, changed: () => Promise<void>): Promise<void>;
  /** Credentials or certificates of this server are others now. */
  renewed(): void;
}

/** Where the trust counts. */
export interface Doors {
  readonly listener: Pick<Listener, 'secure'>;
  readonly authenticator: Pick<Authenticator, 'trust'>;
}

/** Returns how to leave. */
const joining =
  (listeners: Set<() => void>) =>
  (listener: () => void): (() => void) => {
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  };

/** A store in memory has no other servers. */
export async function openTrust(
  config: Config,
  { store, clock, lifetime, credentials, log }: TrustGround,
  root: string,
  pki: Pki,
): Promise<Trust> {
  let authorities: readonly string[] = [pki.authority];
  let apply: () => Promise<void> = () => Promise.resolve();
  const listeners = new Set<() => void>();
  const tell = (): void => {
    for (const listener of listeners) listener();
    apply().catch((error: unknown) => {
      log('kubeconfig not written', {}, error);
    });
  };
  if (!config.inMemory) {
    authorities = await shareTrust({
      store,
      clock,
      signal: lifetime.signal,
      root,
      log,
      own: () => pki.authority,
      dataDir: config.dataDir,
      changed: (all) => {
        authorities = all;
        tell();
      },
    });
  }
  return {
    get authorities() {
      return authorities;
    },
    // Whoever serves with a certificate of their own is trusted by it; else by the authorities of all servers.
    get ofServer() {
      return credentials.serving?.certificate ?? authorities.join('');
    },
    get bundle() {
      return credentials.serving?.certificate ?? [...authorities].sort().join('');
    },
    get authenticationInfo() {
      return authenticationInfoOf(config, credentials, authorities);
    },
    onChange: joining(listeners),
    renewed: tell,
    serve: ({ listener, authenticator }, changed) => {
      let told = Promise.resolve();
      apply = () => {
        const { clientAuthorities, proxyAuthorities } = credentials;
        const ofUsers = [...authorities, ...clientAuthorities];
        listener.secure(credentials.serving ?? pki.serving, [...ofUsers, ...proxyAuthorities]);
        authenticator.trust(ofUsers, proxyAuthorities);
        // One after the other, so that what is known last stays.
        told = told.then(changed, changed);
        return told;
      };
      return apply();
    },
  };
}
