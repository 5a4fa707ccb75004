// What the page knows about lessons: which is open, how far the viewer is, and which are done. This is kept in the browser, where it may
// be kept. The steps move on by themselves, with what the server tells (../lessons/).
import { signal } from '@preact/signals';
import { lessons } from '../../lessons/lessons.js';
import { Progress, type Place } from '../../lessons/progress.js';
import { Speed, type Measured } from '../../lessons/write-latency.js';
import { Witness } from '../../lessons/action-detector.js';
import type { Fact } from '../../events.js';
import type { Hello } from './api-types.js';

/** As it is kept. */
interface Kept {
  /** Titles. */
  readonly done: readonly string[];
  readonly now?: Place & { readonly title: string };
}

const keptAs = 'frontdesk-lessons';
const drawerWidth = 380;
/** Beside a drawer the page needs this much; else the drawer covers it. */
const pageWidthMin = 760;

export class Lessons {
  readonly isOpen = signal(false);
  /** Undefined: the list of all. */
  readonly now = signal<(Place & { readonly progress: Progress }) | undefined>(undefined);
  readonly done = signal<ReadonlySet<string>>(new Set());
  readonly measured = signal<Measured | undefined>(undefined);
  #witness = new Witness();
  #speed = new Speed();
  /** In the members' time: of the newest fact. */
  #latest = 0;

  constructor() {
    const { done, now } = read();
    this.done.value = new Set(done);
    const lesson = lessons.find(({ title }) => title === now?.title);
    if (lesson && now) this.#show(new Progress(lesson, now));
  }

  /** What the drawer takes of the window. */
  widthIn(window: number): number {
    return this.isOpen.value && window - drawerWidth >= pageWidthMin ? drawerWidth : 0;
  }

  toggle(): void {
    this.isOpen.value = !this.isOpen.value;
  }

  /** After each connection the server tells anew what it remembers. */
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

  /** Undefined: back to the list. */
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
    const kept = JSON.parse(localStorage.getItem(keptAs) ?? '') as Partial<Kept>; // as: written below, perhaps by an older page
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
    // This browser keeps nothing: the next visit begins anew.
  }
}
