// The scheduler's current position in real time and playback time. A dwell advances playback time
// while real time nearly stops, and idle periods are shortened. The cursor also tracks the playback
// backlog, so that narration can drop detail under load.
import type { Time } from '../../events.js';
import { Programme, type Beat } from './schedule.js';

/** An idle period takes at most this many seconds of playback. */
const idleMax = 1;
/**
 * Events closer than this need no knot of their own, because time is interpolated between knots.
 */
const knotEveryMs = 50;
/**
 * The minimum real time between knots, so that simultaneous events still play in sequence.
 * Timestamps have a precision of 0.25 µs.
 */
const apartMs = 0.01;

export class Stage {
  readonly programme = new Programme();
  #real: Time = 0;
  #shown = 0;
  #rest = 0;
  /** The seconds of playback that remain for a viewer who has watched continuously. */
  #behind = 0;
  #heardAt: Time = 0;

  get behind(): number {
    return this.#behind;
  }

  /** The playback time of the event that is being scheduled. */
  get shown(): number {
    return this.#shownAt(this.#heardAt);
  }

  get now(): Time {
    return this.#heardAt;
  }

  moveTo(at: Time): void {
    if (this.#real === 0) this.#knot(at, 0);
    const passed = Math.max(0, at - this.#heardAt) / 1000;
    this.#heardAt = Math.max(at, this.#heardAt);
    this.#behind = Math.max(0, this.#behind - passed);
    if (this.#rest > 0 || at - this.#real >= knotEveryMs) this.#knotHere();
  }

  /** Delays the next event by at least this many seconds of playback. */
  rest(seconds: number): void {
    if (seconds <= 0) return;
    this.#knotHere();
    this.#rest = seconds;
    this.#behind += seconds;
  }

  beat(beat: Omit<Beat, 'from' | 'at'>): void {
    this.programme.beats.push({ ...beat, from: this.shown, at: this.#heardAt });
  }

  /** Gives the key its own row from now on. */
  touch(key: string): void {
    const { rows } = this.programme;
    rows.push({ from: this.shown, keys: withKey(rows.at(-1)?.keys ?? [], key) });
  }

  /** Scrolls the timeline until this column is at `now`. */
  shiftTo(place: number): void {
    const { shifts } = this.programme;
    const last = shifts.at(-1);
    if (last?.place === place) return;
    // Merge scrolls that follow each other closely into one movement.
    if (last && this.shown - last.from < knotEveryMs / 1000 && shifts.length > 1) shifts.pop();
    shifts.push({ from: this.shown, place });
  }

  /** Extends the schedule to `now`, even though no event has arrived. */
  extendTo(now: Time): void {
    if (this.#real > 0) this.programme.extend(Math.max(now, this.#heardAt), this.#shownAt(now));
  }

  #shownAt(at: Time): number {
    const passed = Math.max(0, at - this.#real) / 1000;
    return this.#shown + Math.max(this.#rest, Math.min(passed, idleMax));
  }

  #knotHere(): void {
    this.#knot(this.#heardAt, this.#shownAt(this.#heardAt));
  }

  #knot(at: Time, shown: number): void {
    this.#real = Math.max(at, this.#real + apartMs);
    this.#shown = shown;
    this.#rest = 0;
    this.programme.knot(this.#real, shown);
  }
}

/** The maximum number of keys with their own row. The least recently written key is evicted. */
const rowsMax = 4;

const withKey = (keys: readonly string[], key: string): readonly string[] => [
  key,
  ...keys.filter((other) => other !== key).slice(0, rowsMax - 1),
];
