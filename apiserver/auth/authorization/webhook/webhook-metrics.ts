// Metrics for authorization webhooks, with kube-apiserver's names.
import { Counter, Histogram, Registry } from 'prom-client';
import type { CallResult } from '../../../webhook-client/retry.ts';

const callLabels = ['name', 'result'];
const conditionLabels = ['type', 'name'];

export class WebhookMetrics {
  readonly registry = new Registry();
  readonly #calls = new Counter({
    name: 'apiserver_authorization_webhook_evaluations_total',
    help: 'Number of calls to authorization webhooks.',
    labelNames: callLabels,
    registers: [this.registry],
  });
  readonly #seconds = new Histogram({
    name: 'apiserver_authorization_webhook_duration_seconds',
    help: 'Duration of authorization webhook calls in seconds.',
    labelNames: callLabels,
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    registers: [this.registry],
  });
  readonly #failedOpen = new Counter({
    name: 'apiserver_authorization_webhook_evaluations_fail_open_total',
    help: 'Number of failed webhook calls that fell through to the next authorizer.',
    labelNames: callLabels,
    registers: [this.registry],
  });
  readonly #conditionErrors = new Counter({
    name: 'apiserver_authorization_match_condition_evaluation_errors_total',
    help: 'Number of errors while evaluating match conditions.',
    labelNames: conditionLabels,
    registers: [this.registry],
  });
  readonly #exclusions = new Counter({
    name: 'apiserver_authorization_match_condition_exclusions_total',
    help: 'Number of requests for which match conditions skipped a webhook.',
    labelNames: conditionLabels,
    registers: [this.registry],
  });
  readonly #conditionSeconds = new Histogram({
    name: 'apiserver_authorization_match_condition_evaluation_seconds',
    help: 'Duration of match condition evaluation in seconds.',
    labelNames: conditionLabels,
    buckets: [0.001, 0.005, 0.01, 0.025, 0.1, 0.2, 0.25],
    registers: [this.registry],
  });

  recordCall(name: string, result: CallResult, seconds: number): void {
    this.#calls.inc({ name, result });
    this.#seconds.observe({ name, result }, seconds);
  }

  /** Counts a failed call after which the request passed to the next authorizer. */
  recordFailOpen(name: string, result: CallResult): void {
    this.#failedOpen.inc({ name, result });
  }

  /** Records an evaluation of match conditions. A string `outcome` is an error message. */
  recordMatch(name: string, outcome: boolean | string, seconds: number): void {
    const labels = { type: 'Webhook', name };
    this.#conditionSeconds.observe(labels, seconds);
    if (outcome === false) this.#exclusions.inc(labels);
    if (typeof outcome === 'string') this.#conditionErrors.inc(labels);
  }
}
