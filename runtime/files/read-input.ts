// Reads a file or a pipe that the user names, up to one limit for all commands.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

export const maxInputBytes = 128 << 20;

export class InputTooLargeError extends Error {
  constructor(name: string) {
    super(`${name} is larger than ${maxInputBytes >> 20} MiB`);
  }
}

/** @throws InputTooLargeError, or the error of the file system, which names the path. */
export function readInputFile(path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    const stats = fstatSync(file);
    if (stats.isDirectory()) throw new Error(`${path} is a directory`);
    if (stats.size > maxInputBytes) throw new InputTooLargeError(path);
    // The size of a pipe or of a file in /proc is unknown, so the buffer has one extra byte to
    // detect too much input. The pages of the buffer that are never written take no memory.
    const hasSize = stats.isFile() && stats.size > 0;
    const bytes = Buffer.allocUnsafe(hasSize ? stats.size : maxInputBytes + 1);
    let size = 0;
    while (size < bytes.length) {
      const count = readSync(file, bytes, size, bytes.length - size, null);
      if (count === 0) break;
      size += count;
    }
    if (size > maxInputBytes) throw new InputTooLargeError(path);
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
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > maxInputBytes) throw new InputTooLargeError(name);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
