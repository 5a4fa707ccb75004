// The token of `frontdesk member token`, with which a new member obtains the cluster's CA:
//
//   fdjoin1.ADDRESS.CA_HASH.EXPIRY.SECRET
//
// The secret is an HMAC of the expiry under the CA's private key, so nothing is stored. Write access
// to the store therefore cannot create a token, and a new CA revokes all tokens.
import {
  createHash,
  createHmac,
  createPrivateKey,
  timingSafeEqual,
  X509Certificate,
} from 'node:crypto';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';

export interface JoinToken {
  readonly text: string;
  /** The `host:port` of a member's Kubernetes API. */
  readonly address: string;
  readonly caHash: string;
  readonly expiresAtMs: number;
  readonly secret: string;
}

const prefix = 'fdjoin1';
const lifetimeMs = dayMs;
const tokenPattern = /^fdjoin1\.([\w-]+)\.([\w-]{43})\.(\d{13})\.([\w-]{43})$/;

/** It covers only the public key, because a CA's certificate changes when it is extended. */
export function hashCa(certificate: string | Uint8Array): string {
  const publicKey = new X509Certificate(certificate).publicKey;
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
}

function computeSecret(caKey: string, expiresAtMs: number): string {
  const key = createPrivateKey(caKey).export({ type: 'pkcs8', format: 'der' });
  return createHmac('sha256', key).update(`${prefix}.${expiresAtMs}`).digest('base64url');
}

export function createJoinToken(ca: KeyPair, address: string, nowMs: number): string {
  const expiresAtMs = Math.floor(nowMs) + lifetimeMs;
  // The brackets of an IPv6 address would need quotes in a shell.
  const encodedAddress = Buffer.from(address).toString('base64url');
  const secret = computeSecret(ca.key, expiresAtMs);
  return [prefix, encodedAddress, hashCa(ca.certificate), expiresAtMs, secret].join('.');
}

/** Returns undefined unless the text is exactly one token. */
export function parseJoinToken(text: string): JoinToken | undefined {
  const [match, encodedAddress = '', caHash = '', expiry, secret = ''] =
    tokenPattern.exec(text) ?? [];
  const address = Buffer.from(encodedAddress, 'base64url').toString();
  const isAddress = /^[\w.:[\]-]+:\d+$/.test(address) && URL.canParse(`https://${address}`);
  if (match === undefined || !isAddress) return undefined;
  return { text, address, caHash, expiresAtMs: Number(expiry), secret };
}

/** True for a token that has lost its start or its end, which must not be printed as a path. */
export const resemblesJoinToken = (text: string): boolean =>
  text.startsWith(`${prefix}.`) || /\.\d{13}\.[\w-]{43}/.test(text);

export function isValidJoinToken(text: string, caKey: string, nowMs: number): boolean {
  const token = parseJoinToken(text);
  if (token === undefined || nowMs >= token.expiresAtMs) return false;
  const expected = computeSecret(caKey, token.expiresAtMs);
  return timingSafeEqual(Buffer.from(token.secret), Buffer.from(expected));
}
