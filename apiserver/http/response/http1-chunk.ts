// A fast path for sending the same data to many HTTP/1.1 streams. Node.js frames each write as four
// pieces, which TLS then copies into one buffer, and it does so for every response. Here, a chunk
// (RFC 9112 §7.1) is built once and written to each socket.
import { ServerResponse } from 'node:http';
import type { HttpResponse } from '../transport/types.ts';
import { shareLastResult } from './share-last-result.ts';

const lineEnd = Buffer.from('\r\n');

/** Returns undefined if there is no data, because an empty chunk would end the response. */
const encodeChunk = shareLastResult((parts): Buffer | undefined => {
  const length = parts.reduce((total, part) => total + part.length, 0);
  if (length === 0) return undefined;
  const size = Buffer.from(`${length.toString(16)}\r\n`);
  return Buffer.concat([size, ...parts, lineEnd]);
});

export const isChunked = (response: HttpResponse): boolean =>
  response instanceof ServerResponse && response.chunkedEncoding;

/**
 * Writes the parts, which must never change, as one chunk. The headers must have been flushed.
 * Returns false without writing unless the response is chunked and has nothing buffered, so that
 * ordering and backpressure stay with Node.js.
 */
export function tryWriteChunk(response: HttpResponse, parts: readonly Uint8Array[]): boolean {
  if (!isChunked(response)) return false;
  const { socket } = response;
  if (socket?.writable !== true || response.writableLength > 0) return false;
  const chunk = encodeChunk(parts);
  if (chunk === undefined) return false;
  socket.write(chunk);
  return true;
}
