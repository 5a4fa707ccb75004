// Encrypts and decrypts stored values. A resource's first key is used for writes, and all of its
// keys for reads. A value written with another key is stale, so even a no-op update rewrites it.
import { concatUnpooled } from '../../runtime/memory/unpooled.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { isEncrypted, markStale, markUndecryptable } from '../storage/decryption-state.ts';
import type { Cipher } from './ciphers.ts';

/** One provider key. `cipher` is undefined for the identity provider. */
export interface EncryptionKey {
  /** The prefix of stored values, such as `k8s:enc:aesgcm:v1:key1:`. */
  readonly prefix: Uint8Array;
  readonly cipher: Cipher | undefined;
}

export interface EncryptedResource {
  readonly group: string;
  readonly plural: string;
}

/** Returns a resource's keys in order, or undefined if the resource is not encrypted. */
export type EncryptionKeyLookup = (
  resource: EncryptedResource,
) => readonly EncryptionKey[] | undefined;

export const identityKey: EncryptionKey = { prefix: new Uint8Array(), cipher: undefined };

/** The identity provider, which kube-apiserver also uses when nothing is configured. */
const identityKeys: readonly EncryptionKey[] = [identityKey];

export const hasPrefixOf = ({ prefix }: EncryptionKey, value: Uint8Array): boolean =>
  Buffer.compare(prefix, value.subarray(0, prefix.length)) === 0;

export function encryptValue(
  keys: readonly EncryptionKey[] = identityKeys,
  value: Uint8Array,
  storeKey: Uint8Array,
): Uint8Array {
  const [writeKey] = keys;
  if (writeKey?.cipher === undefined) return value;
  return concatUnpooled([writeKey.prefix, writeKey.cipher.encrypt(value, storeKey)]);
}

/**
 * Decrypts a value. On failure it returns the ciphertext, marked with the reason. That value may
 * stay cached, so decryption is retried when it is read after `currentKeys` has changed.
 */
export function decryptValue(
  keys: readonly EncryptionKey[] | undefined,
  value: Uint8Array,
  storeKey: Uint8Array,
  currentKeys: () => readonly EncryptionKey[] | undefined = () => keys,
): Uint8Array {
  const failures: string[] = [];
  for (const [keyIndex, key] of (keys ?? identityKeys).entries()) {
    const { prefix, cipher } = key;
    // The identity provider must not accept a value that another provider encrypted.
    if (cipher === undefined && isEncrypted(value)) continue;
    if (!hasPrefixOf(key, value)) continue;
    try {
      if (keyIndex === 0 && cipher === undefined) return value;
      // Marks are attached by identity, so use a new view rather than the store's own array.
      const plaintext =
        cipher?.decrypt(value.subarray(prefix.length), storeKey) ?? value.subarray();
      if (keyIndex > 0) markStale(plaintext);
      return plaintext;
    } catch (error) {
      // A later key may have the same name.
      failures.push(errorMessage(error));
    }
  }
  const undecrypted = value.subarray();
  markUndecryptable(undecrypted, {
    why: `unable to transform key ${JSON.stringify(Buffer.from(storeKey).toString())}: ${failures.at(-1) ?? noKeyMessage(keys, value)}`,
    retry: () => {
      const latestKeys = currentKeys();
      return latestKeys === keys
        ? undefined
        : decryptValue(latestKeys, value, storeKey, currentKeys);
    },
  });
  return undecrypted;
}

/** Returns kube-apiserver's message, which operators search for. */
function noKeyMessage(keys: readonly EncryptionKey[] | undefined, value: Uint8Array): string {
  if (keys === undefined) return 'identity transformer tried to read encrypted data';
  const provider = providerOf(value);
  if (provider === undefined || !keys.some(({ prefix }) => providerOf(prefix) === provider))
    return 'no matching prefix found';
  const name = provider === 'secretbox' ? 'Secretbox' : 'AES';
  return `no matching key was found for the provided ${name} transformer`;
}

const providerOf = (value: Uint8Array): string | undefined =>
  /^k8s:enc:(\w+):/.exec(Buffer.from(value.subarray(0, 32)).toString('latin1'))?.[1];
