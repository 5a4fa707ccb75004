// Animation helpers. All motion is a function of playback time, so pausing, stepping, scrubbing and
// permalinks render identically.
import type { Schedule } from './schedule.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';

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
 * Returns the column position at `now`, which is fractional while the timeline scrolls. Before the
 * first event, one column takes one second.
 */
export function positionAt({ shifts, start }: Schedule, playbackTime: number): number {
  const last = lastIndexAtMost(shifts, playbackTime, ({ from }) => from);
  const opening = shifts[0]?.place ?? 0;
  if (last < 0) return opening + Math.min(0, playbackTime - start);
  let position = 0;
  let index = last;
  for (; index > 0; index--) {
    const shift = shifts[index];
    const before = shifts[index - 1];
    if (shift === undefined || before === undefined || shift.from < playbackTime - scrollSeconds)
      break;
    const fraction = easedProgress(playbackTime, shift.from, shift.from + scrollSeconds);
    position += (shift.place - before.place) * fraction;
  }
  return position + (shifts[index]?.place ?? opening);
}

/** The inverse of `positionAt`: returns the playback time at which a column reaches `now`. */
export function playbackTimeOfColumn(schedule: Schedule, place: number): number {
  const { shifts, start, end } = schedule;
  const opening = shifts[0]?.place ?? 0;
  if (place < opening) return start - (opening - place);
  let [before, after] = [start, end];
  while (after - before > 0.001) {
    const middle = (before + after) / 2;
    if (positionAt(schedule, middle) < place - 0.001) before = middle;
    else after = middle;
  }
  return after;
}

const windowSeconds = 3;
const calmColumnsPerSecond = 2.5;

/**
 * Returns how many columns share the width of one. It exceeds 1 when columns arrive too fast to
 * follow.
 */
export function densityAt(schedule: Schedule, playbackTime: number): number {
  const moved =
    positionAt(schedule, playbackTime) - positionAt(schedule, playbackTime - windowSeconds);
  return playbackTime < schedule.start
    ? 1
    : Math.max(1, moved / windowSeconds / calmColumnsPerSecond);
}
