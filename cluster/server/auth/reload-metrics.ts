// Metrics for reloads of the authentication and authorization configuration, under upstream's
// names.
import type { Clock } from '../../../runtime/time/clock.ts';
import type { MetricFamily } from '../../../runtime/metrics/metrics.ts';

export class ReloadMetrics {
  readonly #prefix: string;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #counts = { success: 0, failure: 0 };
  readonly #lastSeconds = new Map<'success' | 'failure', number>();

  constructor(subject: 'authentication' | 'authorization', clock: Pick<Clock, 'now'>) {
    this.#prefix = `apiserver_${subject}_config_controller_automatic_reload`;
    this.#clock = clock;
  }

  count(result: 'success' | 'failure'): void {
    this.#counts[result]++;
    this.#lastSeconds.set(result, this.#clock.now() / 1000);
  }

  families(): readonly MetricFamily[] {
    const lines = (values: Iterable<readonly [string, number]>): MetricFamily['lines'] =>
      [...values].map(([status, value]) => ({ value, labels: { status } }));
    return [
      {
        name: `${this.#prefix}s_total`,
        type: 'counter',
        help: 'Total number of automatic configuration reloads, by status.',
        lines: lines(Object.entries(this.#counts)),
      },
      {
        name: `${this.#prefix}_last_timestamp_seconds`,
        type: 'gauge',
        help: 'Unix time of the last automatic configuration reload, by status.',
        lines: lines(this.#lastSeconds),
      },
    ];
  }
}
