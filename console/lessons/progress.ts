// Tracks a learner's progress through a lesson. A step is done when its result is seen, and its
// precondition held just before that result began.
import type { Time } from '../events.ts';
import type { ClusterState } from './cluster-state.ts';
import { hasFaults } from './conditions.ts';
import type { Lesson, LessonEvent, LessonStep } from './lesson.ts';
import { isTyped } from './results.ts';
import { listSetUpCommands, type ShellCommand } from './set-up.ts';
import { isSameCommand, isSimilarCommand } from './typed-commands.ts';

/** The events of a command that has ended arrive within this time. */
export const eventsDelayMs = 1000;
/** The slowest results take about this long, apart from the start of a member, which has no limit. */
export const resultDelayMs = 15_000;

/** The serializable state of a lesson in progress. */
export interface LessonPosition {
  /** The number of steps that were completed or skipped. */
  readonly step: number;
  /** The indexes of the skipped steps, which get no explanation. */
  readonly skipped: readonly number[];
  /** Events up to this time do not count for the current step, even if they are replayed. */
  readonly since: Time;
  /** Set while the commands of earlier steps are run, during which no event counts. */
  readonly setUp?: 'all steps' | 'last step' | undefined;
}

export class LessonProgress {
  readonly lesson: Lesson;
  /** The object is replaced whenever the position changes. */
  position: LessonPosition;
  /** How the cluster differs from the current step's precondition. */
  differences: readonly string[] = [];
  /** Each event with which the result may have begun, and the number of observations made since. */
  #beginnings: { readonly first: LessonEvent; seen: number }[] = [];
  #isClusterStarting = false;

  /** The caller must call `check` before it passes the first event. */
  constructor(lesson: Lesson, position: LessonPosition) {
    this.lesson = lesson;
    this.position = position;
  }

  /** Undefined after the last step. */
  get step(): LessonStep | undefined {
    return this.lesson.steps[this.position.step];
  }

  /** True if a part of the result has been seen. The command itself then changes the cluster. */
  get isUnderway(): boolean {
    return this.#beginnings.length > 0;
  }

  /** True while the members that the step's own command has started are not yet running. */
  get isWaitingForMembers(): boolean {
    return this.isUnderway && this.#isClusterStarting;
  }

  /** True at the end of the lesson, if the learner has done more steps than were skipped. */
  get isCompleted(): boolean {
    return this.step === undefined && this.position.skipped.length < this.lesson.steps.length / 2;
  }

  /**
   * Waits after the end of the step's command. Resolves to false if the step is still not done.
   * @param isOpen A lesson that the learner has left gets no events, so its members never seem to start.
   */
  async waitForResult(
    delay: (ms: number) => Promise<void>,
    isOpen: () => boolean,
  ): Promise<boolean> {
    const { position } = this;
    await delay(2 * eventsDelayMs);
    if (this.isUnderway) await delay(resultDelayMs);
    while (isOpen() && this.#isClusterStarting && this.position === position)
      await delay(resultDelayMs);
    return this.position !== position;
  }

  /** True if only the learner can tell whether this line does what the step's command does. */
  needsConfirmation(line: string): boolean {
    const { step, lesson, position } = this;
    if (step === undefined || !isTyped(step) || position.setUp !== undefined) return false;
    // The command of the previous step can end after its result has been seen.
    const isKnown = lesson.steps.some(({ command }) => isSameCommand(line, command));
    return !isKnown && isSimilarCommand(line, step.command);
  }

  /** @param cluster The state after the event. */
  handleEvent(event: LessonEvent, cluster: ClusterState): void {
    const { step, since, setUp } = this.position;
    const at = 'at' in event ? event.at : undefined;
    const counts = setUp === undefined && (at === undefined || at > since);
    if (counts && this.#completesStep(event, cluster))
      this.#goTo({ step: step + 1, since: at ?? since });
    this.check(cluster);
  }

  #completesStep(event: LessonEvent, cluster: ClusterState): boolean {
    const observations = this.step?.result.flat() ?? [];
    // The differences are still those from before the event.
    const preconditionHeld = this.differences.length === 0;
    if (preconditionHeld && observations[0]?.({ event, cluster, first: event }) === true)
      this.#beginnings.push({ first: event, seen: 1 });
    for (const each of this.#beginnings)
      while (observations[each.seen]?.({ event, cluster, first: each.first }) === true) each.seen++;
    return this.#beginnings.some(({ seen }) => seen === observations.length);
  }

  /** Compares the cluster with the current step's precondition. */
  check(cluster: ClusterState): void {
    const { step, lesson, position } = this;
    const { faults = [] } = lesson.steps.findLast((it, n) => n <= position.step && it.faults) ?? {};
    const conditions = step
      ? [hasFaults(...faults), ...(lesson.requires ?? []), ...(step.requires ?? [])]
      : [];
    this.differences = conditions.flatMap((condition) => condition(cluster));
    this.#isClusterStarting = cluster.isStarting;
  }

  get setUpCommands(): readonly ShellCommand[] {
    const { step, setUp } = this.position;
    return listSetUpCommands(this.lesson, step).slice(setUp === 'last step' ? -1 : 0);
  }

  /** The caller runs `setUpCommands`, and then calls `finishSetUp`. */
  beginSetUp(): void {
    this.#goTo({ setUp: 'all steps' });
  }

  /** Begins the set-up of the next step. If this step can run, its own command is enough. */
  skip(): void {
    const { step, skipped } = this.position;
    const setUp = this.differences.length === 0 && !this.isUnderway ? 'last step' : 'all steps';
    this.#goTo({ step: step + 1, skipped: [...skipped, step], setUp });
  }

  finishSetUp(now: Time, cluster: ClusterState): void {
    this.#goTo({ since: now, setUp: undefined });
    this.check(cluster);
  }

  #goTo(changes: Partial<LessonPosition>): void {
    this.position = { ...this.position, ...changes };
    this.#beginnings = [];
  }
}
