// Coalesces tiny HTTP/1 chunks, HTTP/2 frames and TLS records. Node.js spends about 5 µs and 200
// bytes on each regardless of its size, so a client that sends 1 MB/s in one-byte chunks could
// block the event loop and exhaust memory.
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers';
import { yieldToEventLoop } from '../scheduler/yield.ts';

/**
 * This many chunks per event loop iteration pass through directly. Ordinary requests have no more,
 * and deferring them would make them slower.
 */
const maxDirectChunks = 8;

/** A burst of this many chunks is queued, and one such burst is flushed per iteration. */
const maxBurstChunks = 500;

/** Patches `stream.push` to merge chunks that arrive together and to throttle large bursts. */
export function coalesceChunks(stream: Readable): void {
  const push = stream.push.bind(stream);
  let pending: Buffer[] = [];
  /** The number of chunks in `pending` before merging. */
  let count = 0;
  /** The number of chunks that have passed through directly, and in which iteration. */
  let direct = { iteration: -1, count: 0 };
  const flush = (): void => {
    const [first] = pending;
    if (first === undefined) return;
    const all = pending.length === 1 ? first : Buffer.concat(pending);
    pending = [];
    count = 0;
    push(all);
  };
  const scheduleFlush = (): void => {
    if (count < maxBurstChunks) flush();
    else void yieldToEventLoop().then(flush);
  };
  stream.push = (chunk: Buffer | '' | null): boolean => {
    if (chunk === '') return push(''); // An empty push means that no data is available yet.
    if (chunk === null) {
      flush();
      return push(null);
    }
    const now = currentIteration();
    if (direct.iteration !== now) direct = { iteration: now, count: 0 };
    if (count === 0 && direct.count < maxDirectChunks) {
      direct.count++;
      return push(chunk);
    }
    // Data already read from the socket is pushed despite backpressure, up to 10,000 chunks of
    // about 200 bytes each. Merging them here bounds memory until the flush.
    if (pending.push(chunk) === maxBurstChunks) pending = [Buffer.concat(pending)];
    // process.nextTick would be too early, because each chunk arrives in its own tick.
    if (++count === 1) setImmediate(scheduleFlush);
    return stream.readableLength < stream.readableHighWaterMark && count < maxBurstChunks;
  };
}

let iterationCount = 0;
let isCounting = false;

/** Returns a counter that identifies the current event loop iteration. */
function currentIteration(): number {
  if (!isCounting) {
    isCounting = true;
    setImmediate(() => {
      isCounting = false;
      iterationCount++;
    });
  }
  return iterationCount;
}
