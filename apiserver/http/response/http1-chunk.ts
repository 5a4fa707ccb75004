// A fast path for sending the same data to many HTTP/1.1 streams. Node.js frames each write as four
// pieces, which TLS then copies into one buffer, and it does so for every response. Here, a chunk
// (RFC 9112 §7.1) is built once and written to each socket.
import { ServerResponse } from 'node:http';
import type { HttpResponse } from '../transport/types.js';

const lineEnd = Buffer.from('\r\n');

/** The watchers of an event are written to one after another, so one entry is enough. */
let lastChunk: { readonly parts: readonly Uint8Array[]; readonly bytes: Buffer } | undefined;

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
  if (lastChunk === undefined || !areSameParts(lastChunk.parts, parts)) {
    const length = parts.reduce((total, part) => total + part.length, 0);
    // An empty chunk would end the response.
    if (length === 0) return false;
    const size = Buffer.from(`${length.toString(16)}\r\n`);
    lastChunk = { parts, bytes: Buffer.concat([size, ...parts, lineEnd]) };
  }
  socket.write(lastChunk.bytes);
  return true;
}

const areSameParts = (a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean =>
  a.length === b.length && a.every((part, index) => part === b[index]);
