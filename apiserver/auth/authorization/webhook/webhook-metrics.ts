// Metrics for authorization webhooks, with kube-apiserver's names.
import type { CallResult } from '../../../webhook-client/retry.js';
import { Histogram, type MetricFamily, type MetricLine } from '../../../../store/index.js';

type Labels = Readonly<Record<string, string>>;

const prefix = 'apiserver_authorization_';
const callBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const conditionBuckets = [0.001, 0.005, 0.01, 0.025, 0.1, 0.2, 0.25];

/** The series of one metric, by label set. The configuration bounds their number. */
class Series<T> {
  readonly #create: () => T;
  readonly #byLabels = new Map<string, { readonly labels: Labels; value: T }>();

  constructor(create: () => T) {
    this.#create = create;
  }

  change(labels: Labels, change: (value: T) => T): void {
    const id = JSON.stringify(labels);
    const entry = this.#byLabels.get(id) ?? { labels, value: this.#create() };
    entry.value = change(entry.value);
    this.#byLabels.set(id, entry);
  }

  lines(linesOf: (value: T) => readonly MetricLine[]): MetricLine[] {
    return [...this.#byLabels.values()].flatMap(({ labels, value }) =>
      linesOf(value).map((line) => ({ ...line, labels: { ...labels, ...line.labels } })),
    );
  }
}

const counter = (): Series<number> => new Series(() => 0);
const histogram = (bounds: readonly number[]): Series<Histogram> =>
  new Series(() => new Histogram('', '', bounds));

const add = (count: number): number => count + 1;
const observe =
  (value: number) =>
  (into: Histogram): Histogram => {
    into.observe(value);
    return into;
  };

export class WebhookMetrics {
  readonly #calls = counter();
  readonly #seconds = histogram(callBuckets);
  readonly #failedOpen = counter();
  readonly #conditionErrors = counter();
  readonly #exclusions = counter();
  readonly #conditionSeconds = histogram(conditionBuckets);

  called(name: string, result: CallResult, seconds: number): void {
    this.#calls.change({ name, result }, add);
    this.#seconds.change({ name, result }, observe(seconds));
  }

  /** Counts a failed call after which the request passed to the next authorizer. */
  failedOpen(name: string, result: CallResult): void {
    this.#failedOpen.change({ name, result }, add);
  }

  /** Records an evaluation of match conditions. A string `outcome` is an error message. */
  matched(name: string, outcome: boolean | string, seconds: number): void {
    const labels = { type: 'Webhook', name };
    this.#conditionSeconds.change(labels, observe(seconds));
    if (outcome === false) this.#exclusions.change(labels, add);
    if (typeof outcome === 'string') this.#conditionErrors.change(labels, add);
  }

  families(): MetricFamily[] {
    const count = (name: string, help: string, series: Series<number>): MetricFamily => ({
      name: prefix + name,
      type: 'counter',
      help,
      lines: series.lines((value) => [{ suffix: '', labels: {}, value }]),
    });
    const times = (name: string, help: string, series: Series<Histogram>): MetricFamily => ({
      name: prefix + name,
      type: 'histogram',
      help,
      lines: series.lines((value) => value.family().lines),
    });
    return [
      count('webhook_evaluations_total', 'Number of calls to authorization webhooks.', this.#calls),
      times(
        'webhook_duration_seconds',
        'Duration of authorization webhook calls in seconds.',
        this.#seconds,
      ),
      count(
        'webhook_evaluations_fail_open_total',
        'Number of failed webhook calls that fell through to the next authorizer.',
        this.#failedOpen,
      ),
      count(
        'match_condition_evaluation_errors_total',
        'Number of errors while evaluating match conditions.',
        this.#conditionErrors,
      ),
      count(
        'match_condition_exclusions_total',
        'Number of requests for which match conditions skipped a webhook.',
        this.#exclusions,
      ),
      times(
        'match_condition_evaluation_seconds',
        'Duration of match condition evaluation in seconds.',
        this.#conditionSeconds,
      ),
    ];
  }
}
