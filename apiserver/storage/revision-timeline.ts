// An in-memory, bounded record of when this server saw each revision and which user wrote recent
// ones. The store has no timestamps and objects name only field managers, so history queries by
// time or user rely on it.
import type { Clock } from '../../runtime/time/clock.ts';

export interface Author {
  readonly user: string;
  /** Milliseconds since the epoch. */
  readonly atMs: number;
}

interface Sample {
  /** Seconds since the epoch. */
  readonly second: number;
  /** The store's revision at the end of that second. */
  revision: number;
}

const maxAuthors = 10_000;
/** One sample per second with changes, which covers a day of continuous writes. */
const maxSamples = 100_000;

export class Timeline {
  readonly #clock: Clock;
  /** A ring buffer, indexed by the revision modulo its size. */
  #authors: ((Author & { readonly revision: number }) | undefined)[] = [];
  #samples: Sample[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The last revision that the store reached. */
  get revision(): number {
    return this.#samples.at(-1)?.revision ?? 0;
  }

  /** After a restore, later revisions are issued again for other changes. */
  #forgetAfter(revision: number): void {
    this.#samples = this.#samples.filter((sample) => sample.revision <= revision);
    this.#authors = this.#authors.map((author) =>
      author && author.revision <= revision ? author : undefined,
    );
  }

  reached(revision: number): void {
    if (revision < this.revision) this.#forgetAfter(revision);
    const last = this.#samples.at(-1);
    const second = Math.floor(this.#clock.now() / 1000);
    // Keep the samples ordered even if the clock goes backwards.
    if (last !== undefined && second <= last.second) last.revision = revision;
    else this.#samples.push({ second, revision });
    if (this.#samples.length > maxSamples) this.#samples = this.#samples.slice(maxSamples / 2);
  }

  written(revision: number, user: string): void {
    this.#authors[revision % maxAuthors] = { revision, user, atMs: this.#clock.now() };
  }

  authorOf(revision: number): Author | undefined {
    const author = this.#authors[revision % maxAuthors];
    return author?.revision === revision ? { user: author.user, atMs: author.atMs } : undefined;
  }

  /** The time of the oldest sample, in milliseconds since the epoch. */
  get beginMs(): number | undefined {
    const [first] = this.#samples;
    return first && first.second * 1000;
  }

  /** Returns the revision at the end of that second, or undefined if it predates the record. */
  revisionAt(timeMs: number): number | undefined {
    const next = this.#search(({ second }) => second * 1000 > timeMs);
    return this.#samples[next - 1]?.revision;
  }

  /** Returns epoch milliseconds, rounded down to a second, or undefined if outside the record. */
  timeOf(revision: number): number | undefined {
    const at = this.#search((sample) => sample.revision >= revision);
    const sample = this.#samples[at];
    // The first sample marks when recording began, not when its revision was written.
    return at === 0 ? undefined : sample && sample.second * 1000;
  }

  /** Binary-searches for the index of the first sample that satisfies `isLater`. */
  #search(isLater: (sample: Sample) => boolean): number {
    let low = 0;
    let high = this.#samples.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const sample = this.#samples[middle];
      if (sample === undefined || isLater(sample)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
