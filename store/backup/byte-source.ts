// Random access to a file or an in-memory buffer.
import fs from 'node:fs';
import { BackupDamagedError, BackupRejectedError } from './errors.ts';

export interface ByteSource {
  /** Used in error messages. */
  readonly path: string;
  readonly sizeBytes: number;
  /**
   * Reads exactly `length` bytes.
   * @throws BackupDamagedError if the range extends beyond the end.
   */
  read(offset: number, length: number): Buffer;
  close(): void;
}

/** @param file A descriptor to read instead of `path`. The source closes it. */
export function openFile(path: string, file = fs.openSync(path, 'r')): ByteSource {
  const stat = fs.fstatSync(file);
  if (!stat.isFile()) {
    fs.closeSync(file);
    throw new BackupRejectedError(
      `${path} is not a regular file. If it is a pipe, save its content to a file first`,
    );
  }
  const { size: sizeBytes } = stat;
  return {
    path,
    sizeBytes,
    read(offset, length) {
      checkRange(path, sizeBytes, offset, length);
      const bytes = Buffer.allocUnsafeSlow(length);
      for (let filled = 0; filled < length;) {
        const count = fs.readSync(file, bytes, filled, length - filled, offset + filled);
        if (count === 0)
          throw new BackupDamagedError(path, 'unexpected end of file', offset + filled);
        filled += count;
      }
      return bytes;
    },
    close() {
      fs.closeSync(file);
    },
  };
}

/** @param path The name to use in error messages. */
export function openBytes(path: string, bytes: Uint8Array): ByteSource {
  return {
    path,
    sizeBytes: bytes.length,
    read(offset, length) {
      checkRange(path, bytes.length, offset, length);
      return Buffer.from(bytes.subarray(offset, offset + length));
    },
    close: () => undefined,
  };
}

export function truncateSource(source: ByteSource, sizeBytes: number): ByteSource {
  return {
    path: source.path,
    sizeBytes,
    read(offset, length) {
      checkRange(source.path, sizeBytes, offset, length);
      return source.read(offset, length);
    },
    close() {
      source.close();
    },
  };
}

/** Reports which fraction of `totalBytes` has been read. */
export function withProgress(
  source: ByteSource,
  totalBytes: number,
  onProgress: (fraction: number) => void,
): ByteSource {
  let readBytes = 0;
  return {
    ...source,
    read(offset, length) {
      if (readBytes < totalBytes) onProgress(readBytes / totalBytes);
      readBytes += length;
      return source.read(offset, length);
    },
  };
}

function checkRange(path: string, sizeBytes: number, offset: number, length: number): void {
  if (offset < 0 || length < 0 || offset + length > sizeBytes)
    throw new BackupDamagedError(
      path,
      `unexpected end of file while reading ${length} bytes`,
      offset,
    );
}
