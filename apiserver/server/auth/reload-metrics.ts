// Reloads: how often a changed file of authenticators or authorizers was taken, or not, and when last; under upstream's names.
import type { Clock, MetricFamily } from '../../../store/index.js';

export class Reloads {
  readonly #prefix: string;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #times = { success: 0, failure: 0 };
  readonly #lastSeconds = new Map<'success' | 'failure', number>();

  constructor(what: 'authentication' | 'authorization', clock: Pick<Clock, 'now'>) {
    this.#prefix = `apiserver_${what}_config_controller_automatic_reload`;
    this.#clock = clock;
  }

  count(result: 'success' | 'failure'): void {
    this.#times[result]++;
    this.#lastSeconds.set(result, this.#clock.now() / 1000);
  }

  families(): readonly MetricFamily[] {
    const lines = (values: Iterable<readonly [string, number]>): MetricFamily['lines'] =>
      [...values].map(([status, value]) => ({ suffix: '', value, labels: { status } }));
    return [
      {
        ...{ name: `${this.#prefix}s_total`, type: 'counter' },
        help: 'How often the changed file was taken, or not.',
        lines: lines(Object.entries(this.#times)),
      },
      {
        ...{ name: `${this.#prefix}_last_timestamp_seconds`, type: 'gauge' },
        help: 'When that was last.',
        lines: lines(this.#lastSeconds),
      },
    ];
  }
}
