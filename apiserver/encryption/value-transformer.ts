// Encrypts and decrypts stored values. A resource's first key is used for writes, and all of its
// keys for reads. A value written with another key is stale, so even a no-op update rewrites it.
import { isEncrypted, noteDated, noteUnread } from '../storage/decryption-state.js';
import type { Cipher } from './ciphers.js';

/** One provider key. `cipher` is undefined for the identity provider. */
export interface SealingKey {
  /** The prefix of stored values, such as `k8s:enc:aesgcm:v1:key1:`. */
  readonly prefix: Uint8Array;
  readonly cipher: Cipher | undefined;
}

export interface SealedResource {
  readonly group: string;
  readonly plural: string;
}

/** Returns a resource's keys in order, or undefined if the resource is not encrypted. */
export type KeysOfResource = (resource: SealedResource) => readonly SealingKey[] | undefined;

/** The identity provider, which kube-apiserver also uses when nothing is configured. */
const plainKeys: readonly SealingKey[] = [{ prefix: new Uint8Array(), cipher: undefined }];

export function sealValue(
  keys: readonly SealingKey[] = plainKeys,
  value: Uint8Array,
  storeKey: Uint8Array,
): Uint8Array {
  const [first] = keys;
  if (first?.cipher === undefined) return value;
  return Buffer.concat([first.prefix, first.cipher.seal(value, storeKey)]);
}

/**
 * Decrypts a value. On failure it returns the ciphertext, marked with the reason. That value may
 * stay cached, so decryption is retried when it is read after `currentKeys` has changed.
 */
export function openValue(
  keys: readonly SealingKey[] | undefined,
  value: Uint8Array,
  storeKey: Uint8Array,
  keysNow: () => readonly SealingKey[] | undefined = () => keys,
): Uint8Array {
  const why: string[] = [];
  for (const [at, { prefix, cipher }] of (keys ?? plainKeys).entries()) {
    // The identity provider must not accept a value that another provider encrypted.
    if (cipher === undefined && isEncrypted(value)) continue;
    if (!Buffer.from(prefix).equals(value.subarray(0, prefix.length))) continue;
    try {
      if (at === 0 && cipher === undefined) return value;
      // Marks are attached by identity, so use a new view rather than the store's own array.
      const plain = cipher?.open(value.subarray(prefix.length), storeKey) ?? value.subarray();
      if (at > 0) noteDated(plain);
      return plain;
    } catch (error) {
      // A later key may have the same name.
      why.push(error instanceof Error ? error.message : String(error));
    }
  }
  const unread = value.subarray();
  noteUnread(unread, {
    why: `unable to transform key ${JSON.stringify(Buffer.from(storeKey).toString())}: ${why.at(-1) ?? whyNoKey(keys, value)}`,
    openAgain: () => {
      const now = keysNow();
      return now === keys ? undefined : openValue(now, value, storeKey, keysNow);
    },
  });
  return unread;
}

/** Returns kube-apiserver's message, which operators search for. */
function whyNoKey(keys: readonly SealingKey[] | undefined, value: Uint8Array): string {
  if (keys === undefined) return 'identity transformer tried to read encrypted data';
  const provider = providerOf(value);
  if (provider === undefined || !keys.some(({ prefix }) => providerOf(prefix) === provider))
    return 'no matching prefix found';
  const name = provider === 'secretbox' ? 'Secretbox' : 'AES';
  return `no matching key was found for the provided ${name} transformer`;
}

const providerOf = (value: Uint8Array): string | undefined =>
  /^k8s:enc:(\w+):/.exec(Buffer.from(value.subarray(0, 32)).toString('latin1'))?.[1];
