// Feeds a growing list of console events to a lesson's progress, as the UI does.
import type { ListedKeys } from '../../../console/api-types.ts';
import type { ConsoleEvent } from '../../../console/events.ts';
import { ClusterState } from '../../../console/lessons/cluster-state.ts';
import type { Lesson } from '../../../console/lessons/lesson.ts';
import { LessonProgress } from '../../../console/lessons/progress.ts';

export class LessonFollower {
  readonly cluster = new ClusterState();
  readonly #events: readonly ConsoleEvent[];
  readonly #progress: LessonProgress;
  #handled: number;

  /** The events that are already in the list precede the step with this index. */
  constructor(lesson: Lesson, events: readonly ConsoleEvent[], step = 0) {
    for (const event of events) this.#updateCluster(event);
    this.#events = events;
    this.#handled = events.length;
    const since = events.reduce((latest, { at }) => Math.max(latest, at), 0);
    this.#progress = new LessonProgress(lesson, { step, skipped: [], since });
    this.#progress.check(this.cluster);
  }

  /** The progress after all events so far. */
  get progress(): LessonProgress {
    for (const event of this.#events.slice(this.#handled)) {
      this.#updateCluster(event);
      this.#progress.handleEvent(event, this.cluster);
    }
    this.#handled = this.#events.length;
    return this.#progress;
  }

  /** The UI reads the keys again after a restore. */
  addListedKeys({ keys }: ListedKeys): void {
    const { progress } = this;
    this.cluster.addListedKeys(keys.flat());
    progress.handleEvent({ type: 'keys-listed' }, this.cluster);
  }

  confirmTyped(): void {
    this.progress.handleEvent({ type: 'typed' }, this.cluster);
  }

  #updateCluster(event: ConsoleEvent): void {
    // The console discards the events from before a restore, after which the terms start again.
    if (event.type === 'restored') {
      this.cluster.objects.clear();
      this.cluster.snapshotRevision = 0;
      this.cluster.leader = { name: '', term: 0 };
    }
    this.cluster.handleEvent(event);
  }
}
