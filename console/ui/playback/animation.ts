// Animation helpers. All motion is a function of playback time, so pausing, stepping, scrubbing and
// permalinks render identically.
import { currentIndexOf, type Schedule } from './schedule.ts';

export const clamp = (value: number, low = 0, high = 1): number =>
  Math.min(high, Math.max(low, value));
export const lerp = (a: number, b: number, fraction: number): number => a + (b - a) * fraction;
const ease = (fraction: number): number =>
  fraction < 0.5 ? 4 * fraction ** 3 : 1 - (-2 * fraction + 2) ** 3 / 2;
/** Returns eased progress, which is 0 before `from` and 1 after `to`. */
export const easedProgress = (now: number, from: number, to: number): number =>
  ease(clamp((now - from) / (to - from)));

const scrollSeconds = 0.8;

/**
 * Returns the column position at the `now` line, which is fractional while the timeline scrolls. Before the
 * first event, one column takes one second.
 */
export function positionAt({ scrolls, start }: Schedule, playbackTime: number): number {
  const last = currentIndexOf(scrolls, playbackTime);
  const initialPosition = scrolls[0]?.columnNumber ?? 0;
  if (last < 0) return initialPosition + Math.min(0, playbackTime - start);
  // Scrolls can overlap. Each one in progress adds its part to the target of the last finished one.
  let position = 0;
  let index = last;
  for (; index > 0; index--) {
    const scroll = scrolls[index];
    const before = scrolls[index - 1];
    if (scroll === undefined || before === undefined || scroll.from < playbackTime - scrollSeconds)
      break;
    const fraction = easedProgress(playbackTime, scroll.from, scroll.from + scrollSeconds);
    position += (scroll.columnNumber - before.columnNumber) * fraction;
  }
  return position + (scrolls[index]?.columnNumber ?? initialPosition);
}

/** The inverse of `positionAt`: returns the playback time at which a column is at `now`. */
export function playbackTimeOfColumn(schedule: Schedule, columnNumber: number): number {
  const { scrolls, start, end } = schedule;
  const initialPosition = scrolls[0]?.columnNumber ?? 0;
  if (columnNumber < initialPosition) return start - (initialPosition - columnNumber);
  // The position has no closed-form inverse, so this bisects to a millisecond.
  let [before, after] = [start, end];
  while (after - before > 0.001) {
    const middle = (before + after) / 2;
    if (positionAt(schedule, middle) < columnNumber - 0.001) before = middle;
    else after = middle;
  }
  return after;
}

const windowSeconds = 3;
const maxReadableColumnsPerSecond = 2.5;

/**
 * Returns how many columns share the width of one. It exceeds 1 when columns arrive too fast to
 * follow.
 */
export function densityAt(schedule: Schedule, playbackTime: number): number {
  const moved =
    positionAt(schedule, playbackTime) - positionAt(schedule, playbackTime - windowSeconds);
  return playbackTime < schedule.start
    ? 1
    : Math.max(1, moved / windowSeconds / maxReadableColumnsPerSecond);
}
