// A backup that is read from memory instead of from a file.
import { truncateSource, type ByteSource } from '../../../store/backup/byte-source.ts';

export function bufferSource(bytes: Uint8Array, path = 'backup'): ByteSource {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const unchecked: ByteSource = {
    path,
    sizeBytes: buffer.length,
    read: (offset, length) => buffer.subarray(offset, offset + length),
    close: () => undefined,
  };
  // truncateSource rejects a read beyond the end, as a file does.
  return truncateSource(unchecked, buffer.length);
}
