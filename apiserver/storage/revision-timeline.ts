// Timeline: when this server saw which revision, and who made the latest changes. The store counts revisions and knows no time, and
// objects name only the programs that manage their fields: what is asked of the past by time or by user is answered from here, for as
// long as it is remembered. Nothing of it is written anywhere.
import type { Clock } from '../../store/index.js';

export interface Author {
  readonly user: string;
  /** Since the epoch. */
  readonly atMs: number;
}

interface Moment {
  /** Since the epoch. */
  readonly second: number;
  /** What the store had reached when it was over. */
  revision: number;
}

const authorsMax = 10_000;
/** Seconds in which something changed: a day of writing without a pause. */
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

  /** The store has come to this revision. */
  reached(revision: number): void {
    if (revision < this.revision) this.#forgetAfter(revision);
    const last = this.#moments.at(-1);
    const second = Math.floor(this.#clock.now() / 1000);
    // A clock that was set back does not undo what was.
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

  /** Since the epoch; before it nothing is known. */
  get beginMs(): number | undefined {
    const [first] = this.#moments;
    return first && first.second * 1000;
  }

  /** What the store was at when that second was over; undefined: too long ago. */
  revisionAt(timeMs: number): number | undefined {
    const next = this.#place(({ second }) => second * 1000 > timeMs);
    return this.#moments[next - 1]?.revision;
  }

  /** To the second; undefined: too long ago, or yet to come. */
  timeOf(revision: number): number | undefined {
    const at = this.#place((moment) => moment.revision >= revision);
    const moment = this.#moments[at];
    // The first one is where this server began, whenever that revision was written.
    return at === 0 ? undefined : moment && moment.second * 1000;
  }

  /** Of the first moment that `isLater`, as are all after it. */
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
