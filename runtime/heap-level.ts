// Decides how full the heap is, from what a garbage collection has left in use.
//
//   normal     Writes and new watches are admitted.
//   full       Writes that add data are rejected. Deletions and small updates still work.
//   exhausted  Updates are rejected too, because each adds to the history.
//
// The thresholds are fractions of the limit. The rest is for lists and deletions, which need memory
// too. The gaps keep the level from flapping, and the monitor from requesting one collection after
// another.

export type HeapLevel = 'normal' | 'full' | 'exhausted';

const exhaustedAbove = 0.85;
/** Above this usage, which includes garbage, a collection must show how much is live. */
export const collectAbove = 0.8;
const fullAbove = 0.75;
const fullUntilBelow = 0.7;

export function nextHeapLevel(level: HeapLevel, liveFraction: number): HeapLevel {
  if (liveFraction > exhaustedAbove) return 'exhausted';
  return liveFraction > (level === 'normal' ? fullAbove : fullUntilBelow) ? 'full' : 'normal';
}

/** A measurement against one of the two limits. */
export interface Usage {
  readonly setting: '--max-old-space-size' | "the container's memory limit";
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** The size of the range below the limit to which the thresholds apply. */
  readonly rangeBytes: number;
}

export const fractionOf = ({ usedBytes, limitBytes, rangeBytes }: Usage): number =>
  1 - (limitBytes - usedBytes) / rangeBytes;
