// Authenticates a connection by its client certificate. A connection can outlive its certificate
// or the trust in its CA, and is rejected from then on.
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { subjectNames, type SubjectNames } from '../../pki/subject-names.ts';
import type { TokenNotes } from './bearer-token.ts';
import { parsePemCertificates, chainsToBundle, presentedChainOf } from './certificate-chain.ts';
import { meetsPathConstraints } from './path-constraints.ts';
import type { FrontProxy } from './request-header.ts';
import { withAuthenticatedGroup } from './implied-groups.ts';

export type CertificateIdentity = Identity | ProxyIdentity;

export type Identity =
  | { readonly type: 'user'; readonly user: UserInfo; readonly notes?: TokenNotes | undefined }
  | { readonly type: 'anonymous' }
  | { readonly type: 'refused' };

/** A front proxy, which names the user in request headers. */
export interface ProxyIdentity {
  readonly type: 'proxy';
  /** The identity when the headers name no user. One CA may issue both kinds of certificate. */
  readonly certificateUser: Identity;
}

interface CachedIdentity {
  readonly identity: CertificateIdentity;
  readonly expiresAtMs: number;
  /** The generation of the CA bundles that the identity was checked against. */
  readonly generation: number;
}

interface CaBundles {
  readonly users: readonly X509Certificate[];
  readonly proxies: readonly X509Certificate[];
}

const refused = { type: 'refused' } as const;
const anonymous = { type: 'anonymous' } as const;

export class X509Authenticator {
  /** Reading a certificate costs more than the rest of a GET. */
  readonly #cache = new WeakMap<TLSSocket, CachedIdentity>();
  readonly #frontProxy: FrontProxy | undefined;
  #userCas: readonly string[] = [];
  #proxyCas: readonly string[] = [];
  #parsed: CaBundles | undefined;
  /** Counts the changes to the bundles. It is 1 after the first call to `trust`. */
  #generation = 0;

  constructor(frontProxy: FrontProxy | undefined) {
    this.#frontProxy = frontProxy;
  }

  /** Replaces the PEM bundles. The change also applies to open connections. */
  trust(userCas: readonly string[], proxyCas: readonly string[]): void {
    const isSame = [this.#userCas, this.#proxyCas].join('|') === [userCas, proxyCas].join('|');
    if (isSame && this.#generation > 0) return;
    this.#userCas = userCas;
    this.#proxyCas = proxyCas;
    this.#parsed = undefined;
    this.#generation += 1;
  }

  /** `nowMs` is the system time, because certificates do not follow a simulated clock. */
  identify(socket: TLSSocket, nowMs: number): CertificateIdentity {
    let cached = this.#cache.get(socket);
    if (cached?.generation !== this.#generation) {
      cached = { ...this.#read(socket, nowMs), generation: this.#generation };
      this.#cache.set(socket, cached);
    }
    return nowMs > cached.expiresAtMs ? refused : cached.identity;
  }

  #read(socket: TLSSocket, nowMs: number): Omit<CachedIdentity, 'generation'> {
    const { subject, valid_to: validTo, fingerprint256: digest } = socket.getPeerCertificate();
    const fields: unknown = subject;
    // There is no subject if the client presented no certificate.
    if (typeof fields !== 'object' || fields === null)
      return { identity: anonymous, expiresAtMs: Number.MAX_VALUE };
    const expiresAtMs = Date.parse(validTo);
    const names = subjectNames(fields);
    // With one bundle that has never changed, a successful handshake has already decided.
    if (socket.authorized && this.#frontProxy === undefined && this.#generation <= 1)
      return { identity: identityFromSubject(names, digest), expiresAtMs };
    const { users, proxies } = (this.#parsed ??= {
      users: this.#userCas.flatMap(parsePemCertificates),
      proxies: this.#proxyCas.flatMap(parsePemCertificates),
    });
    const chain = presentedChainOf(socket);
    // OpenSSL rejects some certificates that kube-apiserver accepts. It reports only one error,
    // which can hide others, so such a certificate is verified again in full.
    const isAcceptable = socket.authorized ? () => true : meetsPathConstraints;
    const certificateUser = chainsToBundle(chain, users, nowMs, isAcceptable)
      ? identityFromSubject(names, digest)
      : refused;
    const isProxy =
      this.#frontProxy?.isAllowed(names.commonName) === true &&
      chainsToBundle(chain, proxies, nowMs, isAcceptable);
    return {
      identity: isProxy ? { type: 'proxy', certificateUser } : certificateUser,
      expiresAtMs,
    };
  }
}

/** As in kube-apiserver, the common name is the user name and each organization is a group. */
function identityFromSubject(
  { commonName: name, organizations, uids }: SubjectNames,
  digest: string,
): Identity {
  const [uid = '', ...otherUids] = uids;
  if (name === '' || uids.includes('') || otherUids.length > 0) return refused;
  const groups = withAuthenticatedGroup(name, organizations);
  const credential = `X509SHA256=${digest.replaceAll(':', '').toLowerCase()}`;
  const extra = { 'authentication.kubernetes.io/credential-id': [credential] };
  return { type: 'user', user: { name, uid, groups, extra } };
}
