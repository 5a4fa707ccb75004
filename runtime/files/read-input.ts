// Reads a file or a pipe that the user names, up to a limit that is the same for all commands.
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs';

export const maxInputBytes = 128 << 20;
/** The limit for a kubeconfig, a certificate, a key or a configuration file. */
export const maxSettingsBytes = 16 << 20;

export class InputTooLargeError extends Error {
  constructor(name: string, maxBytes = maxInputBytes) {
    super(`${name} is larger than ${maxBytes >> 20} MiB`);
  }
}

/** @throws InputTooLargeError, or the error of the file system, which names the path. */
export function readInputFile(path: string, maxBytes = maxInputBytes): Buffer {
  const file = openSync(path, 'r');
  try {
    const stats = fstatSync(file);
    if (stats.isDirectory()) throw new Error(`${path} is a directory`);
    if (stats.size > maxBytes) throw new InputTooLargeError(path, maxBytes);
    // The size of a pipe or of a file in /proc is unknown, so the buffer has one extra byte to
    // detect too much input. The pages of the buffer that are never written take no memory.
    const hasSize = stats.isFile() && stats.size > 0;
    const bytes = Buffer.allocUnsafe(hasSize ? stats.size : maxBytes + 1);
    let size = 0;
    while (size < bytes.length) {
      const count = readSync(file, bytes, size, bytes.length - size, null);
      if (count === 0) break;
      size += count;
    }
    if (size > maxBytes) throw new InputTooLargeError(path, maxBytes);
    // The copy frees the large buffer.
    return size === bytes.length ? bytes : Buffer.from(bytes.subarray(0, size));
  } finally {
    closeSync(file);
  }
}

/** Destroys the stream if it is too long. @throws InputTooLargeError */
export async function readInputStream(
  stream: AsyncIterable<Uint8Array>,
  name: string,
  maxBytes = maxInputBytes,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > maxBytes) throw new InputTooLargeError(name, maxBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * Reads a kubeconfig, a certificate, a key or a configuration file, without blocking a server.
 * @throws InputTooLargeError, or the error of the file system.
 */
export const readSettingsFile = (path: string): Promise<Buffer> =>
  readInputStream(createReadStream(path), path, maxSettingsBytes);
