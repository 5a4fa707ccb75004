// A seeded random source. The same seed reproduces the same run.
import { seededRandom } from '../store/consensus/raft/simulation.ts';

const maxDelayMs = 1_500;

export class Random {
  /** Uniform in [0, 1). */
  readonly next: () => number;

  constructor(seed: number) {
    this.next = seededRandom(seed);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /** Returns an integer in [0, end). */
  integer(end: number): number {
    return Math.floor(this.next() * end);
  }

  between(low: number, high: number): number {
    return low + this.next() * (high - low);
  }

  pick<T>(from: readonly T[]): T | undefined {
    return from[this.integer(from.length)];
  }

  /** Returns a long-tailed delay, like those of disks and networks, capped at `maxDelayMs`. */
  delayMs(usualMs: number): number {
    const delayMs = usualMs * (0.5 + this.next()) * (this.chance(0.03) ? this.between(5, 50) : 1);
    return Math.min(delayMs, maxDelayMs);
  }

  /** Returns an independent source, so that draws from one do not affect the other. */
  fork(): Random {
    return new Random(Math.floor(this.next() * 2 ** 32));
  }
}
