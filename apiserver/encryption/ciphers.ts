// The encryption providers. Their formats match kube-apiserver's, so either server can read the
// other's etcd. `key` is the storage key, which AES-GCM authenticates as additional data.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';

export interface Cipher {
  seal(plain: Uint8Array, key: Uint8Array): Uint8Array;
  /** Throws an Error if the value was not encrypted with the same secret. */
  open(sealed: Uint8Array, key: Uint8Array): Uint8Array;
}

export interface CipherKind {
  /** The valid secret lengths, in bytes. */
  readonly lengths: readonly number[];
  readonly make: (secret: Uint8Array) => Promise<Cipher> | Cipher;
}

export type CipherName = 'aesgcm' | 'aescbc' | 'secretbox';

const aesLengths = [16, 24, 32];

export const cipherKinds: Readonly<Record<CipherName, CipherKind>> = {
  aesgcm: { lengths: aesLengths, make: aesGcm },
  aescbc: { lengths: aesLengths, make: aesCbc },
  secretbox: { lengths: [32], make: secretbox },
};

const gcmNonceBytes = 12;
const gcmTagBytes = 16;

/** The format is nonce, ciphertext, tag. */
function aesGcm(secret: Uint8Array): Cipher {
  // Safe because the only valid lengths are those in `aesLengths`.
  const algorithm = `aes-${secret.length * 8}-gcm` as 'aes-256-gcm';
  return {
    seal: (plain, key) => {
      const nonce = randomBytes(gcmNonceBytes);
      const cipher = createCipheriv(algorithm, secret, nonce).setAAD(key);
      return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
    },
    open: (sealed, key) => {
      const tagAt = sealed.length - gcmTagBytes;
      if (tagAt < gcmNonceBytes)
        throw new Error('the stored data was shorter than the required size');
      const nonce = sealed.subarray(0, gcmNonceBytes);
      const decipher = createDecipheriv(algorithm, secret, nonce, { authTagLength: gcmTagBytes })
        .setAAD(key)
        .setAuthTag(sealed.subarray(tagAt));
      return whole(decipher, sealed.subarray(gcmNonceBytes, tagAt), authenticationFailed);
    },
  };
}

const authenticationFailed = 'cipher: message authentication failed';
const cbcBlockBytes = 16;

/** The format is IV, padded ciphertext. It is not authenticated. */
function aesCbc(secret: Uint8Array): Cipher {
  const algorithm = `aes-${secret.length * 8}-cbc`;
  return {
    seal: (plain) => {
      const vector = randomBytes(cbcBlockBytes);
      const cipher = createCipheriv(algorithm, secret, vector);
      return Buffer.concat([vector, cipher.update(plain), cipher.final()]);
    },
    open: (sealed) => {
      if (sealed.length < 2 * cbcBlockBytes)
        throw new Error('the stored data was shorter than the required size');
      const decipher = createDecipheriv(algorithm, secret, sealed.subarray(0, cbcBlockBytes));
      return whole(decipher, sealed.subarray(cbcBlockBytes), 'invalid padding on input');
    },
  };
}

const boxNonceBytes = 24;

/** The format is NaCl's: nonce, tag, ciphertext. */
async function secretbox(secret: Uint8Array): Promise<Cipher> {
  const { xsalsa20poly1305 } = await import('@noble/ciphers/salsa.js');
  return {
    seal: (plain) => {
      const nonce = randomBytes(boxNonceBytes);
      return Buffer.concat([nonce, xsalsa20poly1305(secret, nonce).encrypt(plain)]);
    },
    open: (sealed) => {
      try {
        const nonce = sealed.subarray(0, boxNonceBytes);
        return xsalsa20poly1305(secret, nonce).decrypt(sealed.subarray(boxNonceBytes));
      } catch (cause) {
        throw new Error(authenticationFailed, { cause });
      }
    },
  };
}

/** Avoids Node's buffer pool where possible, because a cached slice would retain its whole slab. */
function whole(
  decipher: ReturnType<typeof createDecipheriv>,
  sealed: Uint8Array,
  refusal: string,
): Uint8Array {
  try {
    const head = decipher.update(sealed);
    const rest = decipher.final();
    return rest.length === 0 ? head : Buffer.concat([head, rest]);
  } catch (cause) {
    throw new Error(refusal, { cause });
  }
}
