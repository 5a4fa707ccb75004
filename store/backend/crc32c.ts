// CRC-32C (Castagnoli), which etcd uses for its hashes and in its files.
import castagnoli from 'crc-32/crc32c.js';

/** Updates `crc` with `bytes`. Start with 0. The library's result is signed, and etcd's is not. */
export const crc32c = (crc: number, bytes: Uint8Array): number => castagnoli.buf(bytes, crc) >>> 0;
