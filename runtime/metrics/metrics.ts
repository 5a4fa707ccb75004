// Metric values as plain numbers, for code that runs at startup or on every request. prom-client
// takes longer to load than either can afford, and it hashes the labels on every observation, so it
// reads these values only at scrape time (see prometheus.ts).
export type Labels = Readonly<Record<string, string>>;

export interface MetricLine {
  /** Appended to the family name. Only histograms have a suffix. */
  readonly suffix?: '_bucket' | '_sum' | '_count';
  readonly labels: Labels;
  readonly value: number;
}

export interface MetricFamily {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly help: string;
  readonly lines: readonly MetricLine[];
}

/** Creates a metric family from its only value, or from its labeled samples. */
export function metric(
  type: MetricFamily['type'],
  name: string,
  help: string,
  value: number | readonly MetricLine[],
  labels: Labels = {},
): MetricFamily {
  return { name, type, help, lines: typeof value === 'number' ? [{ labels, value }] : value };
}

export class BucketCounts {
  count = 0;
  #sum = 0;
  readonly #bounds: readonly number[];
  /** The non-cumulative count for each bound, followed by that for +Inf. */
  readonly #counts: number[];

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = new Array<number>(bounds.length + 1).fill(0);
  }

  observe(value: number): void {
    let index = 0;
    while (value > (this.#bounds[index] ?? Infinity)) index++;
    this.#counts[index] = (this.#counts[index] ?? 0) + 1;
    this.count++;
    this.#sum += value;
  }

  lines(labels: Labels = {}): MetricLine[] {
    let cumulative = 0;
    return [
      ...this.#counts.map((count, index): MetricLine => {
        cumulative += count;
        const le = String(this.#bounds[index] ?? '+Inf');
        return { suffix: '_bucket', labels: { ...labels, le }, value: cumulative };
      }),
      { suffix: '_sum', labels, value: this.#sum },
      { suffix: '_count', labels, value: this.count },
    ];
  }
}
