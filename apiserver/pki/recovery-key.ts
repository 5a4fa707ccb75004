// The recovery key is a P-256 key pair. The cluster stores only the public half, and seals its keys
// to that as a JWE (RFC 7516). The operator keeps the private half as one line of text.
import { createECDH, createHash, ECDH } from 'node:crypto';
import { loadJose } from '../../runtime/process/jose.ts';
import type { SealedKeys } from '../../store/index.ts';
import type { KeyPair } from './certificates.ts';

export interface PublicRecoveryKey {
  readonly id: string;
  /** The uncompressed point, in hexadecimal. */
  readonly publicKey: string;
}

export interface RecoveryKey extends PublicRecoveryKey {
  /** The scalar, in hexadecimal. */
  readonly privateKey: string;
}

/** The content of a snapshot's sealed keys. It is stored data, so fields may only be added. */
export interface ServerKeys {
  /** Absent if the operator has supplied the CA. */
  readonly ca?: KeyPair | undefined;
  readonly frontProxyCa?: KeyPair | undefined;
  readonly serviceAccountKey?: string | undefined;
  /** The text of the EncryptionConfiguration. */
  readonly encryptionConfig?: string | undefined;
}

const curve = 'prime256v1';
const header = { alg: 'ECDH-ES+A256KW', enc: 'A256GCM' } as const;

const idOf = (publicKey: string): string =>
  createHash('sha256').update(publicKey, 'hex').digest('hex').slice(0, 16);

export function generateRecoveryKey(): RecoveryKey {
  const pair = createECDH(curve);
  pair.generateKeys();
  return toRecoveryKey(pair);
}

function toRecoveryKey(pair: ECDH): RecoveryKey {
  const publicKey = pair.getPublicKey('hex');
  return {
    id: idOf(publicKey),
    publicKey,
    privateKey: pair.getPrivateKey('hex').padStart(64, '0'),
  };
}

/** Returns undefined unless the text is a point of the curve. */
export function parsePublicRecoveryKey(publicKey: string): PublicRecoveryKey | undefined {
  if (!/^04[0-9a-f]{128}$/.test(publicKey)) return undefined;
  try {
    ECDH.convertKey(publicKey, curve, 'hex');
    return { id: idOf(publicKey), publicKey };
  } catch {
    return undefined;
  }
}

/** The ID is derived from the private key, so it also serves as the line's checksum. */
export const formatRecoveryKey = ({ id, privateKey }: RecoveryKey): string =>
  `frontdesk-recovery-key-${id}-${privateKey}`;

const linePattern = /frontdesk-recovery-key-([0-9a-f]{16})-([0-9a-f]{64})/g;

/**
 * Returns the intact keys in a file. A key is printable ASCII without blanks, so dropping all other
 * bytes undoes line breaks, indentation, a byte order mark and UTF-16 of either byte order.
 */
export function parseRecoveryKeys(file: Buffer): readonly RecoveryKey[] {
  const text = file.toString('latin1').replace(/[^!-~]/g, '');
  return [...text.toLowerCase().matchAll(linePattern)].flatMap(([, id, privateKey = '']) => {
    const pair = createECDH(curve);
    try {
      pair.setPrivateKey(privateKey, 'hex');
    } catch {
      return [];
    }
    const key = toRecoveryKey(pair);
    return key.id === id ? [key] : [];
  });
}

const toBase64Url = (hex: string): string => Buffer.from(hex, 'hex').toString('base64url');

const toJwk = ({ publicKey }: PublicRecoveryKey): Record<'kty' | 'crv' | 'x' | 'y', string> => ({
  kty: 'EC',
  crv: 'P-256',
  x: toBase64Url(publicKey.slice(2, 66)),
  y: toBase64Url(publicKey.slice(66)),
});

export async function sealKeys(keys: ServerKeys, to: PublicRecoveryKey): Promise<SealedKeys> {
  const { CompactEncrypt } = await loadJose();
  const ciphertext = await new CompactEncrypt(Buffer.from(JSON.stringify(keys)))
    .setProtectedHeader(header)
    .encrypt(toJwk(to));
  return { recoveryKeyId: to.id, ciphertext };
}

/** Rejects if the keys were sealed to another key, or have been changed. */
export async function unsealKeys(
  { ciphertext }: SealedKeys,
  key: RecoveryKey,
): Promise<ServerKeys> {
  const { compactDecrypt } = await loadJose();
  const { plaintext } = await compactDecrypt(
    ciphertext,
    { ...toJwk(key), d: toBase64Url(key.privateKey) },
    { keyManagementAlgorithms: [header.alg], contentEncryptionAlgorithms: [header.enc] },
  );
  // Safe because `sealKeys` has written it, and a recovery trusts its snapshot with all data anyway.
  return JSON.parse(Buffer.from(plaintext).toString()) as ServerKeys;
}
