// Tracks a learner's progress through a lesson. A matching action completes the current step.
// Actions from before the step began are ignored, even if they are replayed.
import type { Time } from '../events.js';
import { matchesAction, type Lesson, type LessonStep } from './lesson.js';
import type { LessonAction } from './action-detector.js';

/** The serializable state of a lesson in progress. */
export interface LessonPosition {
  /** The number of steps that were completed or skipped. */
  readonly step: number;
  /** The indexes of the skipped steps. */
  readonly skipped: readonly number[];
  /** Actions up to this time do not count for the current step. */
  readonly since: Time;
}

const maxEarlyResponses = 100;

export class LessonProgress {
  readonly lesson: Lesson;
  #position: LessonPosition;
  #matchCount = 0;
  /** The responses that came during this step, which the next step may be waiting for. */
  #earlyResponses: LessonAction[] = [];

  constructor(lesson: Lesson, position: LessonPosition) {
    this.lesson = lesson;
    this.#position = position;
  }

  static begin(lesson: Lesson, now: Time): LessonProgress {
    return new LessonProgress(lesson, { step: 0, skipped: [], since: now });
  }

  get position(): LessonPosition {
    return this.#position;
  }

  get isOver(): boolean {
    return this.#position.step >= this.lesson.steps.length;
  }

  /** Returns true if the action completes the current step. */
  handleAction(action: LessonAction): boolean {
    const { step: current, since, skipped } = this.#position;
    const step = this.lesson.steps.findIndex((each, n) => n >= current && each.completesOn);
    const sequence = [this.lesson.steps[step]?.completesOn ?? []]
      .flat()
      .flatMap((each) => Array.from({ length: each.times ?? 1 }, () => each));
    const matcher = sequence[this.#matchCount];
    if (matcher === undefined || action.at <= since) return false;
    if (!matchesAction(action, matcher)) {
      // A step that ends with a response is over when its command is. Others take longer, and the
      // learner may run the next command meanwhile.
      if (action.type === 'response' && sequence.at(-1)?.type !== 'response')
        this.#earlyResponses = [...this.#earlyResponses.slice(-maxEarlyResponses), action];
      return false;
    }
    this.#matchCount++;
    if (this.#matchCount < sequence.length) return false;
    const early = this.#earlyResponses;
    this.#goTo({ step: step + 1, skipped, since });
    for (const response of early) this.handleAction(response);
    this.#position = { ...this.#position, since: action.at };
    return true;
  }

  /** Completes the current step, if it is one that the console cannot observe. */
  confirm(step: LessonStep): void {
    const position = this.#position;
    if (step === this.lesson.steps[position.step] && step.completesOn === undefined)
      this.#position = { ...position, step: position.step + 1 };
  }

  skip(now: Time): void {
    const { step, skipped } = this.#position;
    if (!this.isOver) this.#goTo({ step: step + 1, skipped: [...skipped, step], since: now });
  }

  #goTo(position: LessonPosition): void {
    this.#position = position;
    this.#matchCount = 0;
    this.#earlyResponses = [];
  }
}
