// CRC-32C (Castagnoli), which etcd uses for its hashes and in its files.
import * as zlib from 'node:zlib';
import castagnoli from 'crc-32/crc32c.js';

type Crc32c = (bytes: Uint8Array, crc: number) => number;

/** The library's result is signed, and etcd's is not. */
const portable: Crc32c = (bytes, crc) => castagnoli.buf(bytes, crc) >>> 0;

/** zlib's is several times faster, but a browser lacks it, and @types/node does not declare it yet. */
const { crc32c: update = portable }: { readonly crc32: unknown; readonly crc32c?: Crc32c } = zlib;

/** Updates `crc` with `bytes`. Start with 0. */
export const crc32c = (crc: number, bytes: Uint8Array): number =>
  // zlib's checksums can return 0 instead of the initial value for an empty array.
  bytes.length === 0 ? crc : update(bytes, crc);
