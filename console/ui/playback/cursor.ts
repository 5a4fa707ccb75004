// The scheduler's current position in real time and playback time. `showFor` advances playback time
// while real time nearly stops, and idle periods are shortened. The cursor also tracks the playback
// backlog, so that narration can drop detail under load.
import type { Time } from '../../events.ts';
import { Schedule, type CaptionCue } from './schedule.ts';
import { isCustomResourceKey } from '../captions/format.ts';

/** An idle period takes at most this many seconds of playback. */
const maxIdleSeconds = 1;
/**
 * Events closer than this need no keyframe of their own, because time is interpolated.
 */
const keyframeIntervalMs = 50;
/**
 * The minimum real time between keyframes, so that simultaneous events still play in sequence.
 * Timestamps have a precision of 0.25 µs.
 */
const minKeyframeGapMs = 0.01;

/** The maximum number of keys with their own row. */
const maxRows = 6;

export class PlaybackCursor {
  readonly schedule = new Schedule();
  readonly #userKeys = new Set<string>();
  /** The real time and the playback time of the last keyframe. Both are 0 before the first. */
  #realTime: Time = 0;
  #playbackTime = 0;
  /** The minimum playback time between the last keyframe and the next, as set by `showFor`. */
  #displaySeconds = 0;
  /** The seconds of playback that remain for a viewer who has watched continuously. */
  #backlogSeconds = 0;
  #eventTime: Time = 0;

  get backlogSeconds(): number {
    return this.#backlogSeconds;
  }

  /** The playback time of the event that is being scheduled. */
  get playbackTime(): number {
    return this.#playbackTimeAt(this.#eventTime);
  }

  get now(): Time {
    return this.#eventTime;
  }

  moveTo(at: Time): void {
    if (this.#realTime === 0) this.#addKeyframe(at, 0);
    const elapsedSeconds = Math.max(0, at - this.#eventTime) / 1000;
    this.#eventTime = Math.max(at, this.#eventTime);
    this.#backlogSeconds = Math.max(0, this.#backlogSeconds - elapsedSeconds);
    if (this.#displaySeconds > 0 || at - this.#realTime >= keyframeIntervalMs)
      this.#addKeyframeHere();
  }

  /** Corrects the backlog for a viewer who has skipped ahead or plays faster. */
  limitBacklog(seconds: number): void {
    this.#backlogSeconds = Math.min(this.#backlogSeconds, seconds);
  }

  /** Delays the next event by at least this many seconds of playback. */
  showFor(seconds: number): void {
    if (seconds <= 0) return;
    this.#addKeyframeHere();
    this.#displaySeconds = seconds;
    this.#backlogSeconds += seconds;
  }

  /** Starts a caption, and shows it for at least this many seconds. */
  announce(cue: Omit<CaptionCue, 'from' | 'at'>, seconds: number): void {
    this.schedule.cues.push({ ...cue, from: this.playbackTime, at: this.#eventTime });
    this.showFor(seconds);
  }

  /**
   * Offers the key its own row from now on. Rows go to custom resources first, then to the keys that
   * users wrote, and among equals to the most recently written. A `narrated` key comes before all.
   */
  offerRow(key: string, reason: 'narrated' | 'user' | 'controller'): void {
    const { rows } = this.schedule;
    if (reason !== 'controller') this.#userKeys.add(key);
    const before = rows.at(-1)?.keys ?? [];
    if (before[0] === key) return;
    const rankOf = (each: string): number => {
      if (each === key && reason === 'narrated') return 3;
      return isCustomResourceKey(each) ? 2 : Number(this.#userKeys.has(each));
    };
    const keys = [key, ...before.filter((other) => other !== key)];
    keys.sort((one, other) => rankOf(other) - rankOf(one));
    for (const evicted of keys.splice(maxRows)) this.#userKeys.delete(evicted);
    if (keys.some((each, n) => each !== before[n])) rows.push({ from: this.playbackTime, keys });
  }

  /** Scrolls the timeline until this column is at `now`. */
  scrollTo(columnNumber: number): void {
    const { scrolls } = this.schedule;
    const last = scrolls.at(-1);
    if (last?.columnNumber === columnNumber) return;
    // Merge scrolls that follow each other closely into one movement.
    if (last && this.playbackTime - last.from < keyframeIntervalMs / 1000 && scrolls.length > 1)
      scrolls.pop();
    scrolls.push({ from: this.playbackTime, columnNumber });
  }

  /** Extends the schedule to `now`, even though no event has arrived. */
  extendTo(now: Time): void {
    if (this.#realTime > 0)
      this.schedule.extend(Math.max(now, this.#eventTime), this.#playbackTimeAt(now));
  }

  #playbackTimeAt(at: Time): number {
    const elapsedSeconds = Math.max(0, at - this.#realTime) / 1000;
    return (
      this.#playbackTime + Math.max(this.#displaySeconds, Math.min(elapsedSeconds, maxIdleSeconds))
    );
  }

  #addKeyframeHere(): void {
    this.#addKeyframe(this.#eventTime, this.#playbackTimeAt(this.#eventTime));
  }

  #addKeyframe(at: Time, playbackTime: number): void {
    this.#realTime = Math.max(at, this.#realTime + minKeyframeGapMs);
    this.#playbackTime = playbackTime;
    this.#displaySeconds = 0;
    this.schedule.addKeyframe(this.#realTime, playbackTime);
  }
}
