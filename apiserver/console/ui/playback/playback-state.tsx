// The playback position and mode: playing, stepping or live. With `prefers-reduced-motion`,
// playback jumps to the end of each caption.
import { signal } from '@preact/signals';
import type { Memory } from '../state/event-store.js';
import { advanced, paces, stepBack, stepOn, type Pace } from './player.js';
import type { Programme } from './schedule.js';

const still = matchMedia('(prefers-reduced-motion: reduce)');

export class Showing {
  readonly shown = signal(0);
  readonly isPlaying = signal(true);
  readonly isLive = signal(true);
  readonly pace = signal<Pace>(paces[0] ?? { label: '1×', of: 'story', factor: 1 });
  /** The underlying position, which advances smoothly even when the displayed position jumps. */
  #at = 0;
  #stopAt = Infinity;
  /** True if playback is paused only while a selection is open. */
  #goesOn = false;

  /** Advances playback and returns true if it has reached the end of the schedule. */
  run(programme: Programme, seconds: number): boolean {
    const way = { pace: this.pace.value, isLive: this.isLive.value };
    const next = advanced(programme, this.#at, seconds, way);
    if (next >= this.#stopAt) {
      this.#show(this.#stopAt);
      this.#stopAt = Infinity;
      this.isPlaying.value = false;
      return false;
    }
    this.#at = next;
    this.shown.value = still.matches ? Math.max(next, stepOn(programme, next)) : next;
    if (next >= programme.end) this.isLive.value = true;
    return next >= programme.end;
  }

  play(isPlaying: boolean): void {
    this.#stopAt = Infinity;
    this.#goesOn = false;
    this.isPlaying.value = isPlaying;
  }

  /** Pauses playback while the viewer inspects a selection. */
  stand(): void {
    const goesOn = this.#goesOn || (this.isPlaying.value && this.#stopAt === Infinity);
    this.play(false);
    this.#goesOn = goesOn;
  }

  /** Resumes after `suspend`, unless the viewer has moved to another time since. */
  goOn(): void {
    if (this.#goesOn) this.play(true);
  }

  goTo({ programme, memory }: Told, shown: number, isPlaying: boolean): void {
    const older = (programme.shifts[0]?.place ?? 0) - memory.firstPlace - 1;
    const first = programme.start - Math.max(0, older);
    this.#show(Math.min(programme.end, Math.max(first, shown)));
    this.isLive.value = isPlaying && shown >= programme.end;
    this.play(isPlaying);
  }

  step(told: Told, direction: 1 | -1): void {
    const { programme } = told;
    const now = this.shown.value;
    const until = direction < 0 ? stepBack(programme, now) : stepOn(programme, now);
    if (direction < 0 || still.matches || until <= now) {
      this.goTo(told, until, false);
      return;
    }
    this.isLive.value = false;
    this.isPlaying.value = true;
    this.#stopAt = until;
  }

  #show(shown: number): void {
    this.#at = shown;
    this.shown.value = shown;
  }
}

interface Told {
  readonly programme: Programme;
  readonly memory: Memory;
}
