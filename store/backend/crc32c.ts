// CRC-32C (Castagnoli), which etcd uses for its hashes. A single lookup table is fast enough here.
let table: Uint32Array | undefined;

/** Updates `crc` with `bytes`. Start with 0. */
export function crc32c(crc: number, bytes: Uint8Array): number {
  table ??= buildTable();
  let state = ~crc;
  // An iterator over the bytes is eight times slower than this loop.
  for (let at = 0; at < bytes.length; at++)
    state = (table[(state ^ (bytes[at] ?? 0)) & 0xff] ?? 0) ^ (state >>> 8);
  return ~state >>> 0;
}

function buildTable(): Uint32Array {
  return Uint32Array.from({ length: 256 }, (_, index) => {
    let value = index;
    for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0x82f63b78 : value >>> 1;
    return value;
  });
}
