// Player: how shown time runs. As told, each sentence can be read; of real time, milliseconds are stretched evenly; live, it hurries
// when it has fallen behind.
import type { Programme } from './schedule.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface Pace {
  readonly label: string;
  /** `story`: so many seconds of the showing in a second; `real`: so much of real time. */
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

/** Live may be this far behind without a hurry: one request's telling. */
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

/** The last moment of a sentence: all that it tells has happened. */
const beforeNext = 0.05;

/** Where one step on ends: the end of this sentence, or of the next if this one is over. */
export function stepOn({ beats, end }: Programme, shown: number): number {
  const index = lastUpTo(beats, shown, ({ from }) => from);
  const endOf = (beat: number): number => Math.max(0, (beats[beat + 1]?.from ?? end) - beforeNext);
  const here = endOf(index);
  return here - shown > beforeNext ? here : endOf(Math.min(index + 1, beats.length - 1));
}

/** The end of the sentence before; before the first, one column back. */
export function stepBack({ beats, start }: Programme, shown: number): number {
  const index = lastUpTo(beats, shown, ({ from }) => from);
  const from = beats[index]?.from;
  if (from === undefined) return shown <= start ? Math.ceil(shown - 1.001) : start;
  return from - beforeNext;
}
