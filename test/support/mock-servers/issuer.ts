// A test OIDC issuer: an HTTPS server for the discovery document and JWKS, and a token signer.
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT, type CryptoKey, type JWK } from 'jose';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import { switching } from './webhook-server.ts';
import { systemClock } from '../../../runtime/time/clock.ts';

export interface IssuerKey {
  readonly id: string;
  readonly algorithm: string;
  readonly privateKey: CryptoKey;
  readonly publicKey: CryptoKey;
  readonly jwk: JWK;
}

export interface TokenHeaderOptions {
  readonly key?: IssuerKey;
  /** The key ID. Default: the ID of the signing key. An explicit undefined omits it. */
  readonly kid?: string | undefined;
}

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };

export async function issuerKey(id: string, algorithm = 'RS256'): Promise<IssuerKey> {
  const { privateKey, publicKey } = await generateKeyPair(algorithm, { extractable: true });
  const jwk = { ...(await exportJWK(publicKey)), kid: id, alg: algorithm, use: 'sig' };
  return { id, algorithm, privateKey, publicKey, jwk };
}

export class TestIssuer {
  /** The paths of the requests received so far. */
  readonly requestedPaths: string[] = [];
  keys: readonly IssuerKey[];
  /** While true, the issuer responds with 503. */
  isUnavailable = false;
  /** While true, the issuer never responds. */
  isSilent = false;
  /** While true, the issuer responds with 101 Switching Protocols. */
  switchesProtocol = false;
  readonly url: string;
  /** The CA certificate, in PEM. */
  readonly authority: string;
  /** The serving certificate, in PEM. */
  readonly certificate: string;
  readonly #server: ReturnType<typeof createServer>;

  private constructor(
    server: ReturnType<typeof createServer>,
    authority: string,
    certificate: string,
    keys: readonly IssuerKey[],
  ) {
    // Safe because the server is listening on a TCP port.
    const { port } = server.address() as AddressInfo;
    this.url = `https://127.0.0.1:${port}`;
    this.authority = authority;
    this.certificate = certificate;
    this.keys = keys;
    this.#server = server;
    server.on('request', (request, response) => {
      this.requestedPaths.push(request.url ?? '');
      if (this.isSilent) return;
      if (this.switchesProtocol) {
        request.socket.write(switching);
        return;
      }
      const document = this.isUnavailable ? undefined : this.#documents()[request.url ?? ''];
      response.statusCode = document === undefined ? 503 : 200;
      response.end(JSON.stringify(document ?? {}));
    });
  }

  static async start(keys?: readonly IssuerKey[]): Promise<TestIssuer> {
    const authority = createCa('issuer-ca', valid);
    const hosts = ['127.0.0.1'];
    const { certificate, key } = createServerCertificate(authority, 'issuer', hosts, valid);
    const server = createServer({ cert: certificate, key });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new TestIssuer(
      server,
      authority.certificate,
      certificate,
      keys ?? [await issuerKey('first')],
    );
  }

  /** Signs a token. `claims` can override the issuer, audience, subject and validity period. */
  token(claims: Record<string, unknown> = {}, header: TokenHeaderOptions = {}): Promise<string> {
    const key = header.key ?? this.keys[0];
    if (key === undefined) throw new Error('the issuer has no key');
    const now = Math.floor(systemClock.now() / 1000);
    const defaults = { iss: this.url, aud: 'cluster', sub: 'jane', iat: now, exp: now + 600 };
    const kid = 'kid' in header ? header.kid : key.id;
    return new SignJWT({ ...defaults, ...claims })
      .setProtectedHeader({ alg: key.algorithm, ...(kid !== undefined && { kid }) })
      .sign(key.privateKey);
  }

  stop(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.closeAllConnections();
      this.#server.close(() => {
        resolve();
      });
    });
  }

  #documents(): Readonly<Record<string, unknown>> {
    const keys = { keys: this.keys.map(({ jwk }) => jwk) };
    return {
      '/.well-known/openid-configuration': { issuer: this.url, jwks_uri: `${this.url}/keys` },
      '/elsewhere': { issuer: this.url, jwks_uri: `${this.url}/keys` },
      '/keys': keys,
    };
  }
}
