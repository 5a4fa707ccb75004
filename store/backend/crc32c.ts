// CRC-32C (Castagnoli), which etcd uses for its hashes. A compaction hashes everything that it
// deletes, so this takes eight bytes in each step, with the method known as slicing-by-8.
const stepBytes = 8;

/** Entry `256 * n + byte` is the remainder of that byte followed by n zero bytes. */
let sharedTable: Int32Array | undefined;

/** Updates `crc` with `bytes`. Start with 0. */
export function crc32c(crc: number, bytes: Uint8Array): number {
  const table = (sharedTable ??= buildTable());
  let state = ~crc;
  let at = 0;
  for (; at + stepBytes <= bytes.length; at += stepBytes) {
    state =
      lookUp(table, 7, (bytes[at] ?? 0) ^ state) ^
      lookUp(table, 6, (bytes[at + 1] ?? 0) ^ (state >>> 8)) ^
      lookUp(table, 5, (bytes[at + 2] ?? 0) ^ (state >>> 16)) ^
      lookUp(table, 4, (bytes[at + 3] ?? 0) ^ (state >>> 24)) ^
      lookUp(table, 3, bytes[at + 4] ?? 0) ^
      lookUp(table, 2, bytes[at + 5] ?? 0) ^
      lookUp(table, 1, bytes[at + 6] ?? 0) ^
      lookUp(table, 0, bytes[at + 7] ?? 0);
  }
  for (; at < bytes.length; at++)
    state = lookUp(table, 0, (bytes[at] ?? 0) ^ state) ^ (state >>> 8);
  return ~state >>> 0;
}

const lookUp = (table: Int32Array, zeroCount: number, byte: number): number =>
  table[256 * zeroCount + (byte & 0xff)] ?? 0;

function buildTable(): Int32Array {
  return Int32Array.from({ length: 256 * stepBytes }, (_, index) => {
    const bitCount = 8 * (1 + (index >> 8));
    let value = index & 0xff;
    for (let bit = 0; bit < bitCount; bit++)
      value = value & 1 ? (value >>> 1) ^ 0x82f63b78 : value >>> 1;
    return value;
  });
}
