// Sealing: what lies in the store instead of an object's bytes, by resource. The first key of a resource's list writes, all of
// them read; what another than the first had written is dated: an update that changes nothing writes it anew.
import { isEncrypted, noteDated, noteUnread } from '../storage/decryption-state.js';
import type { Cipher } from './ciphers.js';

/** `cipher` undefined: the bytes as they are. */
export interface SealingKey {
  /** Before the value, e.g. `k8s:enc:aesgcm:v1:key1:`. */
  readonly prefix: Uint8Array;
  readonly cipher: Cipher | undefined;
}

export interface SealedResource {
  readonly group: string;
  readonly plural: string;
}

/** The keys for a resource, in their order; undefined: its objects are not encrypted. */
export type KeysOfResource = (resource: SealedResource) => readonly SealingKey[] | undefined;

/** Where nothing is configured, as kube-apiserver. */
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
 * What cannot be read comes back as it is, with a note why. It may lie in memory for long: who asks for it once `keysNow` are
 * others has it tried with them.
 */
export function openValue(
  keys: readonly SealingKey[] | undefined,
  value: Uint8Array,
  storeKey: Uint8Array,
  keysNow: () => readonly SealingKey[] | undefined = () => keys,
): Uint8Array {
  const why: string[] = [];
  for (const [at, { prefix, cipher }] of (keys ?? plainKeys).entries()) {
    // Another may have encrypted it.
    if (cipher === undefined && isEncrypted(value)) continue;
    if (!Buffer.from(prefix).equals(value.subarray(0, prefix.length))) continue;
    try {
      if (at === 0 && cipher === undefined) return value;
      // A view of its own to note it by: the store holds the other.
      const plain = cipher?.open(value.subarray(prefix.length), storeKey) ?? value.subarray();
      if (at > 0) noteDated(plain);
      return plain;
    } catch (error) {
      // Another key of the same name may follow.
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

/** In kube-apiserver's words: people search for them. */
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
