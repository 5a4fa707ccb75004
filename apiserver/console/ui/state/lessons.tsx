// The UI's lesson state: the open lesson, its progress and the completed lessons. It is saved in
// localStorage if that is available. Steps advance automatically as events arrive.
import { signal } from '@preact/signals';
import { lessons } from '../../lessons/lessons.js';
import { Progress, type Place } from '../../lessons/progress.js';
import { Speed, type Measured } from '../../lessons/write-latency.js';
import { Witness } from '../../lessons/action-detector.js';
import type { Fact } from '../../events.js';
import type { Hello } from './api-types.js';

/** The format in localStorage. */
interface Kept {
  /** The titles of the completed lessons. */
  readonly done: readonly string[];
  readonly now?: Place & { readonly title: string };
}

const keptAs = 'frontdesk-lessons';
const drawerWidth = 380;
/** The minimum page width next to the drawer. In a narrower window, the drawer covers the page. */
const pageWidthMin = 760;

export class Lessons {
  readonly isOpen = signal(false);
  /** The open lesson, or undefined while the list is shown. */
  readonly now = signal<(Place & { readonly progress: Progress }) | undefined>(undefined);
  readonly done = signal<ReadonlySet<string>>(new Set());
  readonly measured = signal<Measured | undefined>(undefined);
  #witness = new Witness();
  #speed = new Speed();
  /** The time of the newest event, in the members' clock. */
  #latest = 0;

  constructor() {
    const { done, now } = read();
    this.done.value = new Set(done);
    const lesson = lessons.find(({ title }) => title === now?.title);
    if (lesson && now) this.#show(new Progress(lesson, now));
  }

  /** Returns the width that the drawer takes from a window of the given width. */
  widthIn(window: number): number {
    return this.isOpen.value && window - drawerWidth >= pageWidthMin ? drawerWidth : 0;
  }

  toggle(): void {
    this.isOpen.value = !this.isOpen.value;
  }

  /** Resets the detectors, because the server replays its buffered events on every connection. */
  begin({ now = 0 }: Hello): void {
    this.#latest = Math.max(this.#latest, now);
    this.#witness = new Witness();
    this.#speed = new Speed();
  }

  hear(facts: readonly Fact[]): void {
    for (const fact of facts) {
      this.#latest = Math.max(this.#latest, fact.at);
      this.#speed.hear(fact);
      for (const deed of this.#witness.hear(fact))
        if (this.now.value?.progress.hear(deed) === true) this.#show(this.now.value.progress);
    }
    this.measured.value = this.#speed.last;
  }

  /** Opens a lesson, or returns to the list if `title` is undefined. */
  choose(title: string | undefined): void {
    const lesson = lessons.find((each) => each.title === title);
    this.#show(lesson && Progress.begin(lesson, this.#latest));
  }

  skip(): void {
    const progress = this.now.value?.progress;
    progress?.skip(this.#latest);
    this.#show(progress);
  }

  #show(progress: Progress | undefined): void {
    this.now.value = progress && { progress, ...progress.place };
    if (progress?.isOver === true && progress.place.skipped.length === 0)
      this.done.value = new Set([...this.done.value, progress.lesson.title]);
    keep({
      done: [...this.done.value],
      ...(progress && { now: { title: progress.lesson.title, ...progress.place } }),
    });
  }
}

function read(): Kept {
  try {
    // Safe because `save` wrote it, though possibly in an older version.
    const kept = JSON.parse(localStorage.getItem(keptAs) ?? '') as Partial<Kept>;
    const { done = [], now } = kept;
    return now?.skipped === undefined ? { done } : { done, now };
  } catch {
    return { done: [] };
  }
}

function keep(kept: Kept): void {
  try {
    localStorage.setItem(keptAs, JSON.stringify(kept));
  } catch {
    // localStorage is unavailable, so progress lasts only for this visit.
  }
}
