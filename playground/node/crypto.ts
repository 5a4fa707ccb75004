// The hashes and random values of node:crypto, for a browser. Web Crypto has no synchronous hash.
import { sha1 } from '@noble/hashes/legacy.js';
import { sha256, sha512 } from '@noble/hashes/sha2.js';

const algorithms = { sha1, sha256, sha512 };

type Algorithm = keyof typeof algorithms;

interface Hash {
  update(data: string | Uint8Array, encoding?: BufferEncoding): Hash;
  digest(encoding?: BufferEncoding): string | Buffer;
}

export function createHash(algorithm: Algorithm): Hash {
  const state = algorithms[algorithm].create();
  return {
    update(data, encoding) {
      state.update(typeof data === 'string' ? Buffer.from(data, encoding) : data);
      return this;
    },
    digest(encoding) {
      const bytes = Buffer.from(state.digest());
      return encoding === undefined ? bytes : bytes.toString(encoding);
    },
  };
}

export const hash = (algorithm: Algorithm, data: string, encoding: BufferEncoding = 'hex') =>
  createHash(algorithm).update(data).digest(encoding);

export const randomBytes = (length: number): Buffer =>
  Buffer.from(crypto.getRandomValues(new Uint8Array(length)));

/** `crypto.randomUUID` is missing on a page that is served over plain HTTP. */
export function randomUUID(): string {
  const bytes = randomBytes(16);
  // These bits mark version 4 and the variant (RFC 9562 §5.4).
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x40, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
