// Estimates the memory that a response needs to encode its objects, which it reserves beforehand.
import type { RestReply } from '../../rest/rest-request.ts';
import type { ListedEntry } from '../../storage/cache/watch-cache-types.ts';

/** Smaller amounts are like the buffers of any response, and never wait. */
const minReservedBytes = 512 * 1024;
/** An object that is being converted exists as text, as a parsed value and as the output. */
const copiesPerObject = 4;
/** The references to one object of a list, in the page and in its encoder. */
const bytesPerEntry = 16;

/** Reading `bytes` would serialize an entry of the watch cache. */
const sizeOf = (entry: ListedEntry): number => entry.sizeBytes ?? entry.bytes.length;

/**
 * Returns 0 if the response needs no reservation.
 * @param convertsObjects False if whole objects are sent as they are cached, or not at all.
 */
export function estimateEncodingBytes(reply: RestReply, convertsObjects: boolean): number {
  let bytes = 0;
  if (reply.type === 'object' && convertsObjects) bytes = copiesPerObject * sizeOf(reply.entry);
  if (reply.type === 'list') {
    const { entries } = reply.page;
    let largestBytes = 0;
    if (convertsObjects)
      for (const entry of entries) largestBytes = Math.max(largestBytes, sizeOf(entry));
    bytes = copiesPerObject * largestBytes + bytesPerEntry * entries.length;
  }
  return bytes < minReservedBytes ? 0 : bytes;
}
