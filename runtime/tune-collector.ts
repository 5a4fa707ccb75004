// Adapts V8's garbage collector to a large heap.
//
// By default, every 64 MB of new buffers and TLS connections start a full collection, and the main
// thread marks until that is finished. With the heap of 5,000 Nodes, each takes longer than an
// election timeout. V8 13 can instead count such memory toward the heap's own limit. That limit
// must then grow slowly, or the garbage would reach the size of all cached objects.
import type * as V8 from 'node:v8';

/** A smaller heap is marked quickly, and other flags would invalidate the code cache. */
const minHeapBytes = 192 * 2 ** 20;
const growthPercent = 25;

/** These versions of V8, from Node.js 24 to 26, are known to have the flags. */
const hasFlags = /^1[34]\./;

let isTuned = false;

export function tuneCollectorIfLarge(v8: typeof V8, heapBytes: number): void {
  if (isTuned || heapBytes < minHeapBytes) return;
  isTuned = true;
  if (!hasFlags.test(process.versions.v8)) return;
  v8.setFlagsFromString('--external-memory-accounted-in-global-limit');
  v8.setFlagsFromString(`--heap-growing-percent=${growthPercent}`);
}
