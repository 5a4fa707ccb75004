// Progress: where somebody is in a lesson. Each deed of the real store may end the step that waits for it; what was done before the step
// began does not count, also when it is told again.
import type { Time } from '../events.js';
import { isWanted, type Lesson } from './lesson.js';
import type { Deed } from './action-detector.js';

/** How far somebody is, as it can be kept. */
export interface Place {
  /** Steps that are behind. */
  readonly step: number;
  /** Those among them that were not done. */
  readonly skipped: readonly number[];
  /** What happened until then does not count for the next step. */
  readonly since: Time;
}

export class Progress {
  readonly lesson: Lesson;
  #place: Place;
  #times = 0;

  constructor(lesson: Lesson, place: Place) {
    this.lesson = lesson;
    this.#place = place;
  }

  static begin(lesson: Lesson, now: Time): Progress {
    return new Progress(lesson, { step: 0, skipped: [], since: now });
  }

  get place(): Place {
    return this.#place;
  }

  get isOver(): boolean {
    return this.#place.step >= this.lesson.steps.length;
  }

  /** Whether a step is done by it. */
  hear(deed: Deed): boolean {
    const { step, since, skipped } = this.#place;
    const wanted = this.lesson.steps[step]?.until;
    if (wanted === undefined || deed.at <= since || !isWanted(deed, wanted)) return false;
    this.#times++;
    if (this.#times < (wanted.times ?? 1)) return false;
    this.#goTo({ step: step + 1, skipped, since: deed.at });
    return true;
  }

  skip(now: Time): void {
    const { step, skipped } = this.#place;
    if (!this.isOver) this.#goTo({ step: step + 1, skipped: [...skipped, step], since: now });
  }

  #goTo(place: Place): void {
    this.#place = place;
    this.#times = 0;
  }
}
