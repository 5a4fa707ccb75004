// An in-memory, bounded record of when this server saw each revision and which user wrote recent
// ones. The store has no timestamps and objects name only field managers, so history queries by
// time or user rely on it.
import type { Clock } from '../../store/index.js';

export interface Author {
  readonly user: string;
  /** Milliseconds since the epoch. */
  readonly atMs: number;
}

interface Moment {
  /** Seconds since the epoch. */
  readonly second: number;
  /** The store's revision at the end of that second. */
  revision: number;
}

const authorsMax = 10_000;
/** One sample per second with changes, which covers a day of continuous writes. */
const momentsMax = 100_000;

export class Timeline {
  readonly #clock: Clock;
  /** By revision, oldest first. */
  readonly #authors = new Map<number, Author>();
  #moments: Moment[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The last revision that the store reached. */
  get revision(): number {
    return this.#moments.at(-1)?.revision ?? 0;
  }

  /** After a restore, later revisions are issued again for other changes. */
  #forgetAfter(revision: number): void {
    this.#moments = this.#moments.filter((moment) => moment.revision <= revision);
    for (const known of this.#authors.keys()) if (known > revision) this.#authors.delete(known);
  }

  /** Records that the store has reached this revision. */
  reached(revision: number): void {
    if (revision < this.revision) this.#forgetAfter(revision);
    const last = this.#moments.at(-1);
    const second = Math.floor(this.#clock.now() / 1000);
    // Keep the samples ordered even if the clock goes backwards.
    if (last !== undefined && second <= last.second) last.revision = revision;
    else this.#moments.push({ second, revision });
    if (this.#moments.length > momentsMax) this.#moments = this.#moments.slice(momentsMax / 2);
  }

  written(revision: number, user: string): void {
    this.#authors.set(revision, { user, atMs: this.#clock.now() });
    if (this.#authors.size <= authorsMax) return;
    const [oldest = 0] = this.#authors.keys();
    this.#authors.delete(oldest);
  }

  authorOf(revision: number): Author | undefined {
    return this.#authors.get(revision);
  }

  /** The time of the oldest sample, in milliseconds since the epoch. */
  get beginMs(): number | undefined {
    const [first] = this.#moments;
    return first && first.second * 1000;
  }

  /** Returns the revision at the end of that second, or undefined if it predates the record. */
  revisionAt(timeMs: number): number | undefined {
    const next = this.#place(({ second }) => second * 1000 > timeMs);
    return this.#moments[next - 1]?.revision;
  }

  /** Returns the time to the second, or undefined if the revision is too old or in the future. */
  timeOf(revision: number): number | undefined {
    const at = this.#place((moment) => moment.revision >= revision);
    const moment = this.#moments[at];
    // The first sample marks when recording began, not when its revision was written.
    return at === 0 ? undefined : moment && moment.second * 1000;
  }

  /** Binary-searches for the index of the first sample that satisfies `isLater`. */
  #place(isLater: (moment: Moment) => boolean): number {
    let low = 0;
    let high = this.#moments.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const moment = this.#moments[middle];
      if (moment === undefined || isLater(moment)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
