// The playback position and mode: playing, stepping or live. With `prefers-reduced-motion`,
// playback jumps to the end of each caption.
import { signal } from '@preact/signals';
import { advancePlayback, playbackSpeeds, stepBack, stepForward } from './player.ts';
import type { Schedule } from './schedule.ts';
import { Setting } from '../state/setting.tsx';
import type { PlaybackData } from '../view-model/frame.ts';

export const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

export class PlaybackState {
  readonly playbackTime = signal(0);
  readonly isPlaying = signal(true);
  readonly isLive = signal(true);
  readonly speed = new Setting('speed', playbackSpeeds, playbackSpeeds[0]);
  /** The underlying position, which advances smoothly even when the displayed position jumps. */
  #exactTime = 0;
  /** The playback time at which a step forward pauses, or Infinity if none is in progress. */
  #stopAt = Infinity;
  /** True if playback is paused only while a selection is open. */
  #shouldResume = false;

  /**
   * Advances playback and returns true if it has reached the end of the schedule.
   * @param catchesUp Lets live playback speed up when it falls behind.
   */
  run(schedule: Schedule, seconds: number, catchesUp: boolean): boolean {
    const mode = { speed: this.speed.value, isLive: catchesUp && this.isLive.value };
    // Live playback in real time could never make up for a slow frame, so it stays at the end.
    const staysAtEnd =
      this.isLive.value && mode.speed.relativeTo === 'real' && mode.speed.factor === 1;
    const next = staysAtEnd
      ? schedule.end
      : advancePlayback(schedule, this.#exactTime, seconds, mode);
    if (next >= this.#stopAt) {
      this.#seek(this.#stopAt);
      this.#stopAt = Infinity;
      this.isPlaying.value = false;
      return false;
    }
    this.#exactTime = next;
    this.playbackTime.value = reducedMotion.matches
      ? Math.max(next, stepForward(schedule, next))
      : next;
    if (next >= schedule.end) this.isLive.value = true;
    return next >= schedule.end;
  }

  play(isPlaying: boolean): void {
    this.#stopAt = Infinity;
    this.#shouldResume = false;
    this.isPlaying.value = isPlaying;
  }

  /** Pauses playback while the viewer inspects a selection. */
  suspend(): void {
    const shouldResume = this.#shouldResume || (this.isPlaying.value && this.#stopAt === Infinity);
    this.play(false);
    this.#shouldResume = shouldResume;
  }

  /** Resumes after `suspend`, unless the viewer has moved to another time since. */
  resume(): void {
    if (this.#shouldResume) this.play(true);
  }

  /** Seeks within the schedule, or to the columns before it, which take one second each. */
  goTo({ schedule, eventStore }: PlaybackData, playbackTime: number, isPlaying: boolean): void {
    const earlierColumns =
      (schedule.scrolls[0]?.columnNumber ?? 0) - eventStore.firstColumnNumber - 1;
    const first = schedule.start - Math.max(0, earlierColumns);
    this.#seek(Math.min(schedule.end, Math.max(first, playbackTime)));
    this.isLive.value = isPlaying && playbackTime >= schedule.end;
    this.play(isPlaying);
  }

  step(source: PlaybackData, direction: 1 | -1): void {
    const { schedule } = source;
    const now = this.playbackTime.value;
    const until = direction < 0 ? stepBack(schedule, now) : stepForward(schedule, now);
    if (direction < 0 || reducedMotion.matches || until <= now) {
      this.goTo(source, until, false);
      return;
    }
    this.isLive.value = false;
    this.isPlaying.value = true;
    this.#stopAt = until;
  }

  #seek(playbackTime: number): void {
    this.#exactTime = playbackTime;
    this.playbackTime.value = playbackTime;
  }
}
