// Adapts V8's garbage collector to a large heap.
//
// By default, every 64 MB of new buffers and TLS connections start a full collection, and the main
// thread marks until that is finished. With the heap of 5,000 Nodes, each takes longer than an
// election timeout. V8 13 can instead count such memory toward the heap's own limit. That limit
// must then grow slowly, or the garbage would reach the size of all cached objects.
import type * as V8 from 'node:v8';

// A small heap is marked quickly, and slow growth would only cost it CPU time. Its garbage can pass
// the first size, so the defaults return once a collection has brought it below the second.
const largeAboveBytes = 192 * 2 ** 20;
const smallBelowBytes = 144 * 2 ** 20;
/** At 5,000 Nodes, a collection then delays requests about every two minutes. Less saves memory. */
const growthPercent = 60;

/** These versions of V8, from Node.js 24 to 26, are known to have the flags. */
const versionsWithFlags = /^1[34]\./;
const tunedFlags = /heap.growing.percent|external.memory.accounted/;

export class CollectorTuner {
  readonly #v8: Pick<typeof V8, 'setFlagsFromString'>;
  readonly #isEnabled: boolean;
  #isLarge = false;

  /** @param nodeFlags The flags of Node.js, which take precedence. */
  constructor(v8: Pick<typeof V8, 'setFlagsFromString'>, nodeFlags: string, version: string) {
    this.#v8 = v8;
    this.#isEnabled = versionsWithFlags.test(version) && !tunedFlags.test(nodeFlags);
  }

  /** @param heapBytes The size of the old generation, including garbage. */
  update(heapBytes: number): void {
    const isLarge = heapBytes > (this.#isLarge ? smallBelowBytes : largeAboveBytes);
    if (isLarge === this.#isLarge || !this.#isEnabled) return;
    this.#isLarge = isLarge;
    const prefix = isLarge ? '--' : '--no-';
    this.#v8.setFlagsFromString(`${prefix}external-memory-accounted-in-global-limit`);
    this.#v8.setFlagsFromString(`--heap-growing-percent=${isLarge ? growthPercent : 0}`);
  }
}
