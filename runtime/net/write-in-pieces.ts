// Sends a large buffer with backpressure. Node.js and TLS copy what they are given, and report no
// progress within one write, so a client that reads slowly would look like one that has stopped.
import type { Writable } from 'node:stream';

export const pieceBytes = 128 * 1024;

export function* splitIntoPieces(bytes: Uint8Array): Generator<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += pieceBytes)
    yield bytes.subarray(offset, offset + pieceBytes);
}

/** Resolves once the OS has the bytes or the connection is closed. */
export const writeAndFlush = (output: Writable, bytes: Uint8Array): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      output.off('close', done);
      resolve();
    };
    output.once('close', done);
    output.write(bytes, done);
  });
