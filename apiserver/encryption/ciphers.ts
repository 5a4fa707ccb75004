// The encryption providers. Their formats match kube-apiserver's, so either server can read the
// other's etcd. AES-GCM authenticates `storeKey` as additional data.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { loadOnDemand } from '../../runtime/process/file-descriptors.ts';

const loadSalsa = loadOnDemand(() => import('@noble/ciphers/salsa.js'));

export interface Cipher {
  encrypt(plaintext: Uint8Array, storeKey: Uint8Array): Uint8Array;
  /** Throws an Error if the value was not encrypted with the same secret. */
  decrypt(ciphertext: Uint8Array, storeKey: Uint8Array): Uint8Array;
}

export interface CipherKind {
  /** The valid secret lengths, in bytes. */
  readonly lengths: readonly number[];
  readonly create: (secret: Uint8Array) => Promise<Cipher> | Cipher;
}

export type CipherName = 'aesgcm' | 'aescbc' | 'secretbox';

const aesLengths = [16, 24, 32];

export const cipherKinds: Readonly<Record<CipherName, CipherKind>> = {
  aesgcm: { lengths: aesLengths, create: aesGcm },
  aescbc: { lengths: aesLengths, create: aesCbc },
  secretbox: { lengths: [32], create: secretbox },
};

const gcmNonceBytes = 12;
const gcmTagBytes = 16;

/** The format is nonce, ciphertext, tag. */
export function aesGcm(secret: Uint8Array): Cipher {
  // Safe because the only valid lengths are those in `aesLengths`.
  const algorithm = `aes-${secret.length * 8}-gcm` as 'aes-256-gcm';
  return {
    encrypt: (plaintext, storeKey) => {
      const nonce = randomBytes(gcmNonceBytes);
      const cipher = createCipheriv(algorithm, secret, nonce).setAAD(storeKey);
      return Buffer.concat([nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
    },
    decrypt: (ciphertext, storeKey) => {
      const tagOffset = ciphertext.length - gcmTagBytes;
      if (tagOffset < gcmNonceBytes)
        throw new Error('the stored data was shorter than the required size');
      const nonce = ciphertext.subarray(0, gcmNonceBytes);
      const decipher = createDecipheriv(algorithm, secret, nonce, { authTagLength: gcmTagBytes })
        .setAAD(storeKey)
        .setAuthTag(ciphertext.subarray(tagOffset));
      return decryptAll(
        decipher,
        ciphertext.subarray(gcmNonceBytes, tagOffset),
        authenticationFailed,
      );
    },
  };
}

const authenticationFailed = 'cipher: message authentication failed';
const cbcBlockBytes = 16;

/** The format is IV, padded ciphertext. It is not authenticated. */
function aesCbc(secret: Uint8Array): Cipher {
  const algorithm = `aes-${secret.length * 8}-cbc`;
  return {
    encrypt: (plaintext) => {
      const iv = randomBytes(cbcBlockBytes);
      const cipher = createCipheriv(algorithm, secret, iv);
      return Buffer.concat([iv, cipher.update(plaintext), cipher.final()]);
    },
    decrypt: (ciphertext) => {
      if (ciphertext.length < 2 * cbcBlockBytes)
        throw new Error('the stored data was shorter than the required size');
      const decipher = createDecipheriv(algorithm, secret, ciphertext.subarray(0, cbcBlockBytes));
      return decryptAll(decipher, ciphertext.subarray(cbcBlockBytes), 'invalid padding on input');
    },
  };
}

const boxNonceBytes = 24;

/** The format is NaCl's: nonce, tag, ciphertext. */
async function secretbox(secret: Uint8Array): Promise<Cipher> {
  const { xsalsa20poly1305 } = await loadSalsa();
  return {
    encrypt: (plaintext) => {
      const nonce = randomBytes(boxNonceBytes);
      return Buffer.concat([nonce, xsalsa20poly1305(secret, nonce).encrypt(plaintext)]);
    },
    decrypt: (ciphertext) => {
      try {
        const nonce = ciphertext.subarray(0, boxNonceBytes);
        return xsalsa20poly1305(secret, nonce).decrypt(ciphertext.subarray(boxNonceBytes));
      } catch (cause) {
        throw new Error(authenticationFailed, { cause });
      }
    },
  };
}

/** Avoids Node's buffer pool where possible, because a cached slice would retain its whole slab. */
function decryptAll(
  decipher: ReturnType<typeof createDecipheriv>,
  ciphertext: Uint8Array,
  errorMessage: string,
): Uint8Array {
  try {
    const head = decipher.update(ciphertext);
    const tail = decipher.final();
    return tail.length === 0 ? head : Buffer.concat([head, tail]);
  } catch (cause) {
    throw new Error(errorMessage, { cause });
  }
}
