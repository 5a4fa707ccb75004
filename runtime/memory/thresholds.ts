// Every size and fraction on which memory control acts.

const mib = 2 ** 20;

export const thresholds = {
  // These are fractions of the range below the limit, whose rest is for lists and deletions. The
  // gaps keep the level from flapping, and the monitor from requesting one collection after another.
  /** Up to this usage, the memory of responses does not count toward the levels that reject writes. */
  countResponsesAbove: 0.95,
  exhaustedAbove: 0.85,
  /** Above this usage, which includes garbage, a collection must show how much is live. */
  collectAbove: 0.8,
  fullAbove: 0.75,
  fullUntilBelow: 0.7,
  /** Above this usage, neither reclaimable data nor the watch budget grows. */
  shortAbove: 0.65,
  shedWatchesTo: 0.6,
  warnAbove: 0.6,
  pollRarelyBelow: 0.25,
  /** Watches may always use this share, because controllers cannot work without them. */
  minWatchShare: 0.05,
  /** Usage includes garbage, so the watch budget keeps this share more than seems to be free. */
  spareWatchShare: 0.02,
  /** The response budget has this share, up to its own maximum. */
  responseShare: 0.2,

  /**
   * Watches are shed before writes are rejected only above this multiple of their minimum. A burst
   * of new watches can pass the minimum slightly, which must not postpone the alarm forever.
   */
  shedAboveMinWatchFactor: 1.2,

  // These are fractions of a container's whole limit.
  /** Below this usage, the room that a full container keeps free covers any fragmentation. */
  tightAbove: 0.25,
  maxGarbageShare: 0.03,

  /** A heap with at most this limit can fill in seconds, so it is collected at once. */
  maxEagerLimitBytes: 512 * mib,
  // A small heap is marked quickly, and the flags for a large one would only cost it CPU time. Its
  // garbage can pass the first size, so V8's defaults return once it is below the second.
  largeHeapAboveBytes: 192 * mib,
  smallHeapBelowBytes: 144 * mib,
  // While this many bytes of large objects are copied between two polls, a small heap is collected
  // less often. It then holds more garbage, which only a container of the second size can afford.
  burstAboveBytes: 2 * mib,
  minBurstContainerBytes: 2048 * mib,

  /** The memory that a busy server needs besides its objects, as in docs/guides/run-a-server.md. */
  baseBytes: 200 * mib,
  /** The memory of Node.js itself, which V8's statistics omit. */
  nativeBytes: 32 * mib,
  connectionBytes: 96 * 1024,
} as const;

/**
 * Returns the size of the range below a container's limit to which the fractions apply. Requests
 * need little more room in a large container. This keeps 96 MiB of 512 free, and 576 MiB of 8 GiB.
 */
export const containerRangeBytes = (limitBytes: number): number =>
  Math.min(0.75 * limitBytes, 256 * mib + limitBytes / 4);
