// A monotonically increasing series, such as a member's last persisted index, that can be searched
// by time or by value.

/**
 * Returns the index of the last item whose number is at most `limit`, or -1. The items must be
 * sorted by that number.
 */
export function lastIndexAtMost<T>(
  items: readonly T[],
  limit: number,
  numberOf: (item: T) => number,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && numberOf(item) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** Returns the last item that is not later than `time`. The items must be sorted by time. */
export const latestAt = <T extends { readonly at: number }>(items: readonly T[], time: number) =>
  items[lastIndexAtMost(items, time, ({ at }) => at)];

interface Sample {
  at: number;
  readonly value: number;
}

export class MonotonicSeries {
  readonly #samples: Sample[] = [];

  /**
   * Records a value. A repeated or lower value is ignored, except that a repeat can move the last
   * timestamp earlier.
   */
  record(value: number, at: number): void {
    const last = this.#samples.at(-1);
    if (last === undefined || value > last.value) {
      this.#samples.push({ at: Math.max(at, last?.at ?? at), value });
    } else if (value === last.value && at < last.at) {
      last.at = Math.max(at, this.#samples.at(-2)?.at ?? at);
    }
  }

  /** Returns the value at a time, or undefined before the first sample. */
  valueAt(at: number): number | undefined {
    return latestAt(this.#samples, at)?.value;
  }

  /** Returns the time at which the series first reached or exceeded the value. */
  whenReached(value: number): number | undefined {
    const before = lastIndexAtMost(this.#samples, value - 1, (sample) => sample.value);
    return this.#samples[before + 1]?.at;
  }

  get last(): number | undefined {
    return this.#samples.at(-1)?.value;
  }
}
