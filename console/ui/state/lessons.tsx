// The UI's lesson state: the open lesson, its progress and the completed lessons. It is saved in
// localStorage if that is available. Steps advance automatically as events arrive.
import { signal } from '@preact/signals';
import { lessons } from '../../lessons/lessons.js';
import { LessonProgress, type LessonPosition } from '../../lessons/progress.js';
import { WriteLatencyTracker, type WriteLatency } from '../../lessons/write-latency.js';
import { ActionDetector } from '../../lessons/action-detector.js';
import type { ConsoleEvent } from '../../events.js';
import type { Hello } from './api-types.js';

/** The format in localStorage. */
interface SavedLessons {
  /** The titles of the completed lessons. */
  readonly done: readonly string[];
  /** The types of the control commands that a step has offered. */
  readonly introduced: readonly string[];
  readonly now?: LessonPosition & { readonly title: string };
}

const storageKey = 'frontdesk-lessons';
const drawerWidth = 380;
/** The minimum page width next to the drawer. In a narrower window, the drawer covers the page. */
const minPageWidth = 760;

export class LessonsState {
  readonly isOpen = signal(false);
  /** The open lesson, or undefined while the list is shown. */
  readonly now = signal<(LessonPosition & { readonly progress: LessonProgress }) | undefined>(
    undefined,
  );
  readonly done = signal<ReadonlySet<string>>(new Set());
  readonly introduced = signal<ReadonlySet<string>>(new Set());
  readonly measured = signal<readonly WriteLatency[]>([]);
  #detector = new ActionDetector();
  #latency = new WriteLatencyTracker();
  /** The time of the newest event, in the members' clock. */
  #latest = 0;

  constructor() {
    const { done, introduced, now } = load();
    this.introduced.value = new Set(introduced);
    this.done.value = new Set(done);
    const lesson = lessons.find(({ title }) => title === now?.title);
    if (lesson && now) this.#show(new LessonProgress(lesson, now));
  }

  /** Returns the width that the drawer takes from a window of the given width. */
  widthIn(window: number): number {
    return this.isOpen.value && window - drawerWidth >= minPageWidth ? drawerWidth : 0;
  }

  toggle(): void {
    this.isOpen.value = !this.isOpen.value;
  }

  /** Resets the detectors, because the server replays its buffered events on every connection. */
  begin({ now = 0, canKill }: Hello): void {
    // `frontdesk learn` opens on the lessons, but a reconnect must not open them again.
    if (canKill && this.#latest === 0) this.isOpen.value = true;
    this.#latest = Math.max(this.#latest, now);
    this.#detector = new ActionDetector();
    this.#latency = new WriteLatencyTracker();
  }

  handleEvents(events: readonly ConsoleEvent[]): void {
    for (const event of events) {
      this.#latest = Math.max(this.#latest, event.at);
      this.#latency.handleEvent(event);
      for (const action of this.#detector.handleEvent(event))
        if (this.now.value?.progress.handleAction(action) === true)
          this.#show(this.now.value.progress);
    }
    this.measured.value = this.#latency.rows;
  }

  /** Opens a lesson, or returns to the list if `title` is undefined. */
  select(title: string | undefined): void {
    const lesson = lessons.find((each) => each.title === title);
    this.#latency = new WriteLatencyTracker();
    this.measured.value = [];
    this.#show(lesson && LessonProgress.begin(lesson, this.#latest));
  }

  skip(): void {
    const progress = this.now.value?.progress;
    progress?.skip(this.#latest);
    this.#show(progress);
  }

  #show(progress: LessonProgress | undefined): void {
    this.now.value = progress && { progress, ...progress.place };
    if (progress?.isOver === true && progress.place.skipped.length === 0)
      this.done.value = new Set([...this.done.value, progress.lesson.title]);
    const control = progress?.lesson.steps[progress.place.step]?.control;
    if (control) this.introduced.value = new Set([...this.introduced.value, control.type]);
    save({
      done: [...this.done.value],
      introduced: [...this.introduced.value],
      ...(progress && { now: { title: progress.lesson.title, ...progress.place } }),
    });
  }
}

function load(): SavedLessons {
  try {
    // Safe because `save` wrote it, though possibly in an older version.
    const saved = JSON.parse(localStorage.getItem(storageKey) ?? '') as Partial<SavedLessons>;
    const { done = [], introduced = [], now } = saved;
    return now?.skipped === undefined ? { done, introduced } : { done, introduced, now };
  } catch {
    return { done: [], introduced: [] };
  }
}

function save(saved: SavedLessons): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify(saved));
  } catch {
    // localStorage is unavailable, so progress lasts only for this visit.
  }
}
