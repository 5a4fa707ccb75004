// Node.js cuts small Buffers from shared slabs of up to 64 KiB, and frees a slab only when all of its
// Buffers are unreachable. Bytes that a cache retains therefore need an allocation of their own, or
// the cache holds many times the memory that it counts.

/** Returns the text as UTF-8. */
export function encodeUnpooled(text: string): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text));
  bytes.write(text);
  return bytes;
}

export function concatUnpooled(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

/** Returns a copy if the bytes are a small part of their ArrayBuffer. */
export const unpooled = (bytes: Uint8Array): Uint8Array =>
  bytes.buffer.byteLength > 2 * bytes.length ? concatUnpooled([bytes]) : bytes;
