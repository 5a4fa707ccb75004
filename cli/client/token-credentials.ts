// How `serve --join` calls the member that a token names. The token only obtains the cluster's CA.
// Every other call uses a certificate from that CA, so a member that has it needs no valid token.
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { TLSSocket, type DetailedPeerCertificate } from 'node:tls';
import { readSettingsText } from '../../apiserver/apimachinery/settings-text.ts';
import { readServerEndpoint } from '../../apiserver/kubeconfig/connection.ts';
import type { KeyPair } from '../../apiserver/pki/certificates.ts';
import {
  checkMemberRole,
  issueMemberCertificate,
  memberServerName,
} from '../../apiserver/pki/member-certificate.ts';
import { readPair } from '../../apiserver/pki/pki.ts';
import { ServerError } from '../../client/api-client.ts';
import { dial } from '../../client/transport/dial.ts';
import type { ClientConfig, User } from '../../client/transport/kubeconfig-loader.ts';
import { ConnectionLostError } from '../../client/transport/transport.ts';
import {
  hashCa,
  parseJoinToken,
  resemblesJoinToken,
  type JoinToken,
} from '../../cluster/server/certs/join-token.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { systemTimeMs } from '../../runtime/time/clock.ts';
import { systemTimer } from '../../runtime/time/timer.ts';
import { StoreClient } from './store-client.ts';

/** A server has responded, but is not the token's, or does not accept it. */
export class TokenRejectedError extends Error {}

/**
 * Returns the token that the value of --join is or names, or undefined if it names a kubeconfig.
 * @throws UsageError for an incomplete token.
 */
export async function readJoinToken(value: string): Promise<JoinToken | undefined> {
  const isInline = resemblesJoinToken(removePadding(value));
  // The first request reports a file that cannot be read.
  const text = isInline ? value : await readSettingsText(value).catch(() => '');
  const candidate = removePadding(text);
  if (!resemblesJoinToken(candidate)) return undefined;
  const token = parseJoinToken(candidate);
  if (token !== undefined) return token;
  throw new UsageError(
    `--join: ${isInline ? 'the value' : value} is not one complete token. Copy the whole line that "frontdesk member token" prints`,
  );
}

/** A copy may have wrapped lines, the quotes of cmd's `echo`, or the NULs of UTF-16 without a BOM. */
const removePadding = (text: string): string => text.replace(/[\s"'\0]/g, '');

const handshakeTimeoutMs = 5_000;
const toBase64 = (pem: string): string => Buffer.from(pem).toString('base64');

export class TokenCredentials {
  readonly #token: JoinToken;
  readonly #pkiDir: string;
  readonly #signal: AbortSignal;
  /** It stays in memory, so that a join that is refused leaves no key. */
  #receivedCa: KeyPair | undefined;

  constructor(token: JoinToken, dataDir: string, signal: AbortSignal) {
    this.#token = token;
    this.#pkiDir = join(dataDir, 'pki');
    this.#signal = signal;
  }

  /** Returns the settings for a call with this member's own certificate. */
  async loadConfig(): Promise<ClientConfig> {
    const ca = (await this.#readOwnCa()) ?? (await this.requestCa());
    const { certificate, key } = await issueMemberCertificate(ca);
    return this.#configFor(ca.certificate, {
      'client-certificate-data': toBase64(certificate),
      'client-key-data': toBase64(key),
    });
  }

  /** Explains a rejection that is due to the data directory. */
  async describeOtherCa(): Promise<string | undefined> {
    const ca = await this.#readOwnCa().catch(() => undefined);
    if (ca === undefined || hashCa(ca.certificate) === this.#token.caHash) return undefined;
    return `${this.#pkiDir} has another CA than the token's cluster. To join that cluster, move the whole data directory aside`;
  }

  async requestCa(): Promise<KeyPair> {
    if (this.#receivedCa) return this.#receivedCa;
    const { text, expiresAtMs } = this.#token;
    const config = this.#configFor(await this.#findCaCertificate(), { token: text });
    const client = new StoreClient(() => Promise.resolve(config), this.#signal);
    const answer = await client.ca().catch((cause: unknown) => {
      if (!(cause instanceof ServerError) || cause.code !== 401) throw cause;
      const message =
        systemTimeMs() >= expiresAtMs
          ? `it expired at ${new Date(expiresAtMs).toISOString()}`
          : "the server does not accept it, so it was altered, or has expired by that server's clock";
      throw new TokenRejectedError(message);
    });
    if (answer.type === 'none') throw new TokenRejectedError(answer.reason);
    this.#receivedCa = answer.ca;
    return answer.ca;
  }

  #readOwnCa(): Promise<KeyPair | undefined> {
    return readPair(join(this.#pkiDir, 'ca.crt'), join(this.#pkiDir, 'ca.key'));
  }

  #configFor(caCertificate: string, user: User): ClientConfig {
    const cluster = {
      server: `https://${this.#token.address}`,
      'tls-server-name': memberServerName,
      'certificate-authority-data': toBase64(caCertificate),
    };
    return { cluster, user, namespace: 'default', checkMember: checkMemberRole };
  }

  /**
   * Takes the CA's certificate from a handshake, on which nothing is sent. That proves nothing about
   * the server, so the secret goes over a second connection, which is verified against that CA.
   */
  async #findCaCertificate(): Promise<string> {
    const { address, caHash } = this.#token;
    const server = await readServerEndpoint({ server: `https://${address}` });
    const tls = { servername: memberServerName, rejectUnauthorized: false };
    const timeout = AbortSignal.timeout(handshakeTimeoutMs);
    const socket = await dial(
      { server, tls, proxy: undefined, timer: systemTimer },
      AbortSignal.any([this.#signal, timeout]),
    ).catch((error: unknown) => {
      throw timeout.aborted ? new ConnectionLostError(`${address} does not respond`) : error;
    });
    const leaf: Partial<DetailedPeerCertificate> =
      socket instanceof TLSSocket ? socket.getPeerCertificate(true) : {};
    socket.destroy();
    const issuer = leaf.issuerCertificate?.raw;
    if (issuer && hashCa(issuer) === caHash) return new X509Certificate(issuer).toString();
    throw new TokenRejectedError(
      "that server does not have the token's CA, so the token is of another cluster, or the CA was replaced",
    );
  }
}
