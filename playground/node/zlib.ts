// The checksum of node:zlib, for a browser. Nothing in the playground is compressed.
import checksum from 'crc-32';

export const crc32 = (bytes: Uint8Array, seed = 0): number => checksum.buf(bytes, seed) >>> 0;
