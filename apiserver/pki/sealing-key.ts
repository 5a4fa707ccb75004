// A sealing key is a P-256 key pair. The cluster stores only the public half, and seals other keys
// to that as a JWE (RFC 7516). The private half is one line of text.
import { createECDH, createHash, ECDH } from 'node:crypto';
import { loadJose } from '../../runtime/process/jose.ts';

export interface PublicSealingKey {
  readonly id: string;
  /** The uncompressed point, in hexadecimal. */
  readonly publicKey: string;
}

export interface SealingKey extends PublicSealingKey {
  /** The scalar, in hexadecimal. */
  readonly privateKey: string;
}

/** The operator holds the recovery key, and each member its own. */
type Purpose = 'recovery' | 'member';

const curve = 'prime256v1';
const header = { alg: 'ECDH-ES+A256KW', enc: 'A256GCM' } as const;

const idOf = (publicKey: string): string =>
  createHash('sha256').update(publicKey, 'hex').digest('hex').slice(0, 16);

export function generateSealingKey(): SealingKey {
  const pair = createECDH(curve);
  pair.generateKeys();
  return toSealingKey(pair);
}

function toSealingKey(pair: ECDH): SealingKey {
  const publicKey = pair.getPublicKey('hex');
  return {
    id: idOf(publicKey),
    publicKey,
    privateKey: pair.getPrivateKey('hex').padStart(64, '0'),
  };
}

/** Returns undefined unless the text is a point of the curve. */
export function parsePublicSealingKey(publicKey: string): PublicSealingKey | undefined {
  if (!/^04[0-9a-f]{128}$/.test(publicKey)) return undefined;
  try {
    ECDH.convertKey(publicKey, curve, 'hex');
    return { id: idOf(publicKey), publicKey };
  } catch {
    return undefined;
  }
}

/** The ID is derived from the private key, so it also serves as the line's checksum. */
export const formatSealingKey = (purpose: Purpose, { id, privateKey }: SealingKey): string =>
  `frontdesk-${purpose}-key-${id}-${privateKey}`;

/**
 * Returns the intact keys in a file. A key is printable ASCII without blanks, so dropping all other
 * bytes undoes line breaks, indentation, a byte order mark and UTF-16 of either byte order.
 */
export function parseSealingKeys(purpose: Purpose, file: Buffer): readonly SealingKey[] {
  const text = file.toString('latin1').replace(/[^!-~]/g, '');
  const linePattern = new RegExp(`frontdesk-${purpose}-key-([0-9a-f]{16})-([0-9a-f]{64})`, 'g');
  return [...text.toLowerCase().matchAll(linePattern)].flatMap(([, id, privateKey = '']) => {
    const pair = createECDH(curve);
    try {
      pair.setPrivateKey(privateKey, 'hex');
    } catch {
      return [];
    }
    const key = toSealingKey(pair);
    return key.id === id ? [key] : [];
  });
}

const toBase64Url = (hex: string): string => Buffer.from(hex, 'hex').toString('base64url');

const toJwk = (publicKey: string): Record<'kty' | 'crv' | 'x' | 'y', string> => ({
  kty: 'EC',
  crv: 'P-256',
  x: toBase64Url(publicKey.slice(2, 66)),
  y: toBase64Url(publicKey.slice(66)),
});

/** Encrypts the JSON of `content`. */
export async function seal(content: object, publicKey: string): Promise<string> {
  const { CompactEncrypt } = await loadJose();
  return new CompactEncrypt(Buffer.from(JSON.stringify(content)))
    .setProtectedHeader(header)
    .encrypt(toJwk(publicKey));
}

/** Rejects if the content was sealed to another key, or has been changed. */
export async function unseal(ciphertext: string, key: SealingKey): Promise<unknown> {
  const { compactDecrypt } = await loadJose();
  const { plaintext } = await compactDecrypt(
    ciphertext,
    { ...toJwk(key.publicKey), d: toBase64Url(key.privateKey) },
    { keyManagementAlgorithms: [header.alg], contentEncryptionAlgorithms: [header.enc] },
  );
  return JSON.parse(Buffer.from(plaintext).toString());
}
