// Tracks a learner's progress through a lesson. A matching action completes the current step.
// Actions from before the step began are ignored, even if they are replayed.
import type { Time } from '../events.js';
import { isWanted, type Lesson } from './lesson.js';
import type { Deed } from './action-detector.js';

/** The serializable state of a lesson in progress. */
export interface Place {
  /** The number of steps that were completed or skipped. */
  readonly step: number;
  /** The indexes of the skipped steps. */
  readonly skipped: readonly number[];
  /** Actions up to this time do not count for the current step. */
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

  /** Returns true if the action completes the current step. */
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
