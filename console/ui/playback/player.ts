// Advances playback time. Narrated speeds leave time to read each caption, and real-time speeds
// scale real time uniformly. Live playback speeds up when it falls behind.
import { currentIndexOf, type Schedule } from './schedule.ts';

export interface PlaybackSpeed {
  readonly label: string;
  /** Whether `factor` scales playback time (`narration`) or real time (`real`). */
  readonly relativeTo: 'narration' | 'real';
  readonly factor: number;
}

export const playbackSpeeds: readonly [PlaybackSpeed, ...PlaybackSpeed[]] = [
  { label: 'Narrated', relativeTo: 'narration', factor: 1 },
  { label: 'Faster', relativeTo: 'narration', factor: 2 },
  { label: 'Slower', relativeTo: 'narration', factor: 0.5 },
  { label: 'Real time', relativeTo: 'real', factor: 1 },
  { label: 'Real ÷ 10', relativeTo: 'real', factor: 1 / 10 },
  { label: 'Real ÷ 100', relativeTo: 'real', factor: 1 / 100 },
  { label: 'Real ÷ 1000', relativeTo: 'real', factor: 1 / 1000 },
];

/**
 * Live playback may lag by this many seconds, the length of one narrated request, before it speeds
 * up.
 */
const maxLagSeconds = 14;
const catchUpSeconds = 4;

export function advancePlayback(
  schedule: Schedule,
  playbackTime: number,
  seconds: number,
  { speed, isLive }: { readonly speed: PlaybackSpeed; readonly isLive: boolean },
): number {
  const catchUpRate = isLive
    ? Math.max(0, schedule.end - playbackTime - maxLagSeconds) / catchUpSeconds
    : 0;
  if (speed.relativeTo === 'narration' || playbackTime < schedule.start) {
    return Math.min(schedule.end, playbackTime + seconds * (speed.factor + catchUpRate));
  }
  const realTime = schedule.realTimeAt(playbackTime) + seconds * 1000 * speed.factor;
  return Math.min(schedule.end, Math.max(playbackTime, schedule.playbackTimeAt(realTime)));
}

/**
 * Steps stop this long before the next caption, when everything in the current one has happened.
 */
const stepMarginSeconds = 0.05;

/** Returns the end of the current caption, or of the next one if playback is already there. */
export function stepForward({ cues, end }: Schedule, playbackTime: number): number {
  const index = currentIndexOf(cues, playbackTime);
  const endOf = (cue: number): number =>
    Math.max(0, (cues[cue + 1]?.from ?? end) - stepMarginSeconds);
  const currentEnd = endOf(index);
  return currentEnd - playbackTime > stepMarginSeconds
    ? currentEnd
    : endOf(Math.min(index + 1, cues.length - 1));
}

/** Returns the end of the previous caption. Before the first caption, it steps back one column. */
export function stepBack({ cues, start }: Schedule, playbackTime: number): number {
  const index = currentIndexOf(cues, playbackTime);
  const from = cues[index]?.from;
  if (from === undefined) return playbackTime <= start ? Math.ceil(playbackTime - 1.001) : start;
  return from - stepMarginSeconds;
}
