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
  readonly measured = signal<WriteLatency | undefined>(undefined);
  #detector = new ActionDetector();
  #latency = new WriteLatencyTracker();
  /** The time of the newest event, in the members' clock. */
  #latest = 0;

  constructor() {
    const { done, now } = load();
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
  begin({ now = 0 }: Hello): void {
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
    this.measured.value = this.#latency.last;
  }

  /** Opens a lesson, or returns to the list if `title` is undefined. */
  select(title: string | undefined): void {
    const lesson = lessons.find((each) => each.title === title);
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
    save({
      done: [...this.done.value],
      ...(progress && { now: { title: progress.lesson.title, ...progress.place } }),
    });
  }
}

function load(): SavedLessons {
  try {
    // Safe because `save` wrote it, though possibly in an older version.
    const saved = JSON.parse(localStorage.getItem(storageKey) ?? '') as Partial<SavedLessons>;
    const { done = [], now } = saved;
    return now?.skipped === undefined ? { done } : { done, now };
  } catch {
    return { done: [] };
  }
}

function save(saved: SavedLessons): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify(saved));
  } catch {
    // localStorage is unavailable, so progress lasts only for this visit.
  }
}
