// Keys for ServiceAccount tokens. A key's ID is the digest of its public key. The key determines
// the algorithm; a token's `alg` header is never trusted.
import { createHash, createPublicKey, type KeyObject } from 'node:crypto';
import { findPemLayoutError, parsePrivateKey } from '../../../pki/pem-file.ts';

export interface ServiceAccountKey {
  /** The `kid`: the SHA-256 digest of the SubjectPublicKeyInfo, as in kube-apiserver. */
  readonly id: string;
  readonly algorithm: string;
  readonly publicKey: KeyObject;
}

export interface SigningKey extends ServiceAccountKey {
  readonly privateKey: KeyObject;
}

/** The signing key, and all verification keys with the signing key first. */
export interface ServiceAccountKeySet {
  readonly signing: SigningKey;
  readonly all: readonly ServiceAccountKey[];
}

const algorithmOfCurve: Readonly<Record<string, string>> = {
  prime256v1: 'ES256',
  secp384r1: 'ES384',
  secp521r1: 'ES512',
};

/** @throws Error if the key is not an RSA key or an ECDSA key on a supported curve. */
export function toServiceAccountKey(publicKey: KeyObject): ServiceAccountKey {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = publicKey;
  const algorithm = type === 'rsa' ? 'RS256' : algorithmOfCurve[details?.namedCurve ?? ''];
  if (algorithm === undefined)
    throw new Error('expected an RSA key or an ECDSA key on P-256, P-384 or P-521');
  const der = publicKey.export({ type: 'spki', format: 'der' });
  return { id: createHash('sha256').update(der).digest('base64url'), algorithm, publicKey };
}

/** @throws Error if the PEM data is not a supported private key. */
export function parseSigningKey(pem: string): SigningKey {
  const privateKey = parsePrivateKey(pem);
  return { ...toServiceAccountKey(createPublicKey(privateKey)), privateKey };
}

const pemBlockPattern = /-----BEGIN ([A-Z0-9 ]+)-----[^-]+-----END \1-----/g;

/**
 * Reads the public keys from any number of PEM public keys, private keys and certificates.
 * @throws Error if there are none.
 */
export function parseServiceAccountKeys(pem: string): readonly ServiceAccountKey[] {
  const layoutError = findPemLayoutError(pem);
  if (layoutError !== undefined) throw new Error(`no PEM key found: ${layoutError}`);
  const keys = [...pem.matchAll(pemBlockPattern)]
    .filter(([, label]) => label !== 'EC PARAMETERS')
    .map(([block]) => toServiceAccountKey(createPublicKey(block)));
  if (keys.length === 0) throw new Error('no PEM key found');
  return keys;
}
