// Advances playback time. Narrated speeds leave time to read each caption, and real-time speeds
// scale real time uniformly. Live playback speeds up when it falls behind.
import type { Programme } from './schedule.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface Pace {
  readonly label: string;
  /** Whether `factor` scales playback time (`story`) or real time (`real`). */
  readonly of: 'story' | 'real';
  readonly factor: number;
}

export const paces: readonly Pace[] = [
  { label: '1×', of: 'story', factor: 1 },
  { label: '2×', of: 'story', factor: 2 },
  { label: '½×', of: 'story', factor: 0.5 },
  { label: 'real time', of: 'real', factor: 1 },
  { label: '1/10 of it', of: 'real', factor: 1 / 10 },
  { label: '1/100', of: 'real', factor: 1 / 100 },
  { label: '1/1000', of: 'real', factor: 1 / 1000 },
];

/**
 * Live playback may lag by this many seconds, the length of one narrated request, before it speeds
 * up.
 */
const behindMax = 14;
const catchUpSeconds = 4;

export function advanced(
  programme: Programme,
  shown: number,
  seconds: number,
  { pace, isLive }: { readonly pace: Pace; readonly isLive: boolean },
): number {
  const hurry = isLive ? Math.max(0, programme.end - shown - behindMax) / catchUpSeconds : 0;
  if (pace.of === 'story' || shown < programme.start) {
    return Math.min(programme.end, shown + seconds * (pace.factor + hurry));
  }
  const real = programme.realAt(shown) + seconds * 1000 * pace.factor;
  return Math.min(programme.end, Math.max(shown, programme.shownAt(real)));
}

/**
 * Steps stop this long before the next caption, when everything in the current one has happened.
 */
const beforeNext = 0.05;

/** Returns the end of the current caption, or of the next one if playback is already there. */
export function stepOn({ beats, end }: Programme, shown: number): number {
  const index = lastUpTo(beats, shown, ({ from }) => from);
  const endOf = (beat: number): number => Math.max(0, (beats[beat + 1]?.from ?? end) - beforeNext);
  const here = endOf(index);
  return here - shown > beforeNext ? here : endOf(Math.min(index + 1, beats.length - 1));
}

/** Returns the end of the previous caption. Before the first caption, it steps back one column. */
export function stepBack({ beats, start }: Programme, shown: number): number {
  const index = lastUpTo(beats, shown, ({ from }) => from);
  const from = beats[index]?.from;
  if (from === undefined) return shown <= start ? Math.ceil(shown - 1.001) : start;
  return from - beforeNext;
}
