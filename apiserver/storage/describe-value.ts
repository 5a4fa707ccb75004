// Reads what a recovery must know about a stored value without decoding or decrypting it.
import type { KeyValue, ValueFacts } from '../../store/index.ts';
import { isEncrypted } from './decryption-state.ts';
import { decodeKey } from './keys.ts';

export function describeValue({ key, value }: KeyValue): ValueFacts {
  const name = decodeKey(key);
  return {
    clusterUid: readClusterUid(name, value),
    serverKey: serverKeyPattern.exec(name)?.[1],
    encryptionKey: readEncryptionKey(value),
  };
}

/**
 * These entries are never encrypted, and a replaced key keeps its name below `.withdrawn/`. CAs are
 * left out, because an operator may supply one to several clusters.
 */
const serverKeyPattern = /\/\.(?:service-account-keys|withdrawn)\/([^/]+)$/;

const maxPrefixBytes = 512;

/** Returns the provider and the key's name, as in `aesgcm:key1`. */
export function readEncryptionKey(value: Uint8Array): string | undefined {
  if (!isEncrypted(value)) return undefined;
  const [, , provider, , name] = Buffer.from(value.subarray(0, maxPrefixBytes))
    .toString()
    .split(':');
  return `${provider}:${name}`;
}

/** In protobuf, `*$` is the tag and the length of ObjectMeta's `uid`. */
const uidPattern = /(?:"uid":"|\*\$)([0-9a-f-]{36})/;

/**
 * Kubernetes has no cluster ID. By convention, the UID of the Namespace kube-system serves as one,
 * because it is random and that Namespace cannot be deleted.
 */
function readClusterUid(key: string, value: Uint8Array): string | undefined {
  if (!key.endsWith('/namespaces/kube-system')) return undefined;
  const text = Buffer.from(value).toString('latin1');
  // An object of another kind has such a key if it is in a namespace named `namespaces`.
  const isNamespace = text.includes('"kind":"Namespace"') || text.includes('\x12\x09Namespace');
  return isNamespace ? uidPattern.exec(text)?.[1] : undefined;
}
