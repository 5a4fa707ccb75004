// How things move: everything is a function of shown time, so that pause, step, scrub and a link show the same.
import type { Programme } from './schedule.js';
import { lastUpTo } from '../state/monotonic-series.js';

export const clamp = (value: number, low = 0, high = 1): number =>
  Math.min(high, Math.max(low, value));
export const mix = (a: number, b: number, share: number): number => a + (b - a) * share;
const ease = (share: number): number =>
  share < 0.5 ? 4 * share ** 3 : 1 - (-2 * share + 2) ** 3 / 2;
/** 0 before `from`, 1 after `to`. */
export const during = (now: number, from: number, to: number): number =>
  ease(clamp((now - from) / (to - from)));

const turnSeconds = 0.8;

/** Which column stands at `now`; with fractions while the paper moves. Before the first moment a column is a second. */
export function positionAt({ shifts, start }: Programme, shown: number): number {
  const last = lastUpTo(shifts, shown, ({ from }) => from);
  const opening = shifts[0]?.place ?? 0;
  if (last < 0) return opening + Math.min(0, shown - start);
  let position = 0;
  let index = last;
  for (; index > 0; index--) {
    const shift = shifts[index];
    const before = shifts[index - 1];
    if (shift === undefined || before === undefined || shift.from < shown - turnSeconds) break;
    const share = during(shown, shift.from, shift.from + turnSeconds);
    position += (shift.place - before.place) * share;
  }
  return position + (shifts[index]?.place ?? opening);
}

/** When this column came to stand at `now`: going back is pulling the paper. */
export function shownOf(programme: Programme, place: number): number {
  const { shifts, start, end } = programme;
  const opening = shifts[0]?.place ?? 0;
  if (place < opening) return start - (opening - place);
  let [before, after] = [start, end];
  while (after - before > 0.001) {
    const middle = (before + after) / 2;
    if (positionAt(programme, middle) < place - 0.001) before = middle;
    else after = middle;
  }
  return after;
}

const windowSeconds = 3;
const calmColumnsPerSecond = 2.5;

/** How many columns share the room of one: more than one when they come faster than an eye can follow. */
export function densityAt(programme: Programme, shown: number): number {
  const moved = positionAt(programme, shown) - positionAt(programme, shown - windowSeconds);
  return shown < programme.start ? 1 : Math.max(1, moved / windowSeconds / calmColumnsPerSecond);
}
