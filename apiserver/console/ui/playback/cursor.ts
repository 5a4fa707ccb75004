// Stage: where the director stands in time. Real time passes as it did; a rest lets shown time run on while real time (nearly) stands,
// and idle time is cut short. It also knows how far the showing is behind, so that less is told when more happens.
import type { Time } from '../../events.js';
import { Programme, type Beat } from './schedule.js';

/** Nothing happened for hours: the page shows one second of it. */
const idleMax = 1;
/** Moments closer than this need no knot of their own: time between knots runs evenly. */
const knotEveryMs = 50;
/** Two moments of one microsecond are shown one after the other, too. Times have a precision of 0.25 µs. */
const apartMs = 0.01;

export class Stage {
  readonly programme = new Programme();
  #real: Time = 0;
  #shown = 0;
  #rest = 0;
  /** Seconds of showing that a viewer has still before him, if he has followed all the time. */
  #behind = 0;
  #heardAt: Time = 0;

  get behind(): number {
    return this.#behind;
  }

  /** The shown time of the moment that is being laid out. */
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

  /** The next moment is not shown before these seconds are over. */
  rest(seconds: number): void {
    if (seconds <= 0) return;
    this.#knotHere();
    this.#rest = seconds;
    this.#behind += seconds;
  }

  beat(beat: Omit<Beat, 'from' | 'at'>): void {
    this.programme.beats.push({ ...beat, from: this.shown, at: this.#heardAt });
  }

  /** This key has a line of its own from now on. */
  touch(key: string): void {
    const { rows } = this.programme;
    rows.push({ from: this.shown, keys: withKey(rows.at(-1)?.keys ?? [], key) });
  }

  /** The paper moves until this column stands at `now`. */
  shiftTo(place: number): void {
    const { shifts } = this.programme;
    const last = shifts.at(-1);
    if (last?.place === place) return;
    // Hundreds a second are one movement.
    if (last && this.shown - last.from < knotEveryMs / 1000 && shifts.length > 1) shifts.pop();
    shifts.push({ from: this.shown, place });
  }

  /** Nothing is known of what comes: until now time has passed, at least. */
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

/** Keys with a line of their own; the one that was touched longest ago makes room. */
const rowsMax = 4;

const withKey = (keys: readonly string[], key: string): readonly string[] => [
  key,
  ...keys.filter((other) => other !== key).slice(0, rowsMax - 1),
];
