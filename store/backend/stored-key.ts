// LMDB limits the length of a key, and etcd's user and role names can exceed that limit. Such a key
// is stored as a prefix, a marker and its SHA-256 digest. Scans return the shortened key, which
// loses nothing, because the value of a user or role contains its name.
import { createHash } from 'node:crypto';

const maxKeyBytes = 1978;
const digestBytes = 32;
const prefixBytes = maxKeyBytes - digestBytes - 1;
/** UTF-8 never contains this byte, so a shortened key cannot equal another name. */
const marker = 0xff;

/** Returns the key under which LMDB stores an entry. Applying it twice changes nothing more. */
export function storedKey(key: Uint8Array): Uint8Array {
  if (key.length <= maxKeyBytes) return key;
  const digest = createHash('sha256').update(key).digest();
  return Buffer.concat([key.subarray(0, prefixBytes), Uint8Array.of(marker), digest]);
}

export function isShortenedKey(key: Uint8Array): boolean {
  return key.length === maxKeyBytes && key[prefixBytes] === marker;
}
