// Creates webhook authorizers that share one client and one set of metrics. Loaded on demand.
import {
  WebhookAuthorizer,
  type WebhookAuthorizerDeps,
} from '../../../apiserver/auth/authorization/webhook/webhook-authorizer.ts';
import { WebhookMetrics } from '../../../apiserver/auth/authorization/webhook/webhook-metrics.ts';
import type { WebhookSettings } from '../../../apiserver/auth/authorization/webhook/settings.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.ts';
import type { MetricSource } from '../../../runtime/metrics/prometheus.ts';

export class WebhookAuthorizers {
  readonly #client = new WebhookClient(yieldToEventLoop);
  readonly #metrics = new WebhookMetrics();
  readonly #deps: Pick<WebhookAuthorizerDeps, 'clock' | 'signal'>;

  constructor(deps: Pick<WebhookAuthorizerDeps, 'clock' | 'signal'>) {
    this.#deps = deps;
    deps.signal.addEventListener('abort', () => {
      this.#client.close();
    });
  }

  metrics(): readonly MetricSource[] {
    return [this.#metrics.registry];
  }

  open(settings: WebhookSettings): WebhookAuthorizer {
    const { clock, signal } = this.#deps;
    const deps = { client: this.#client, clock, metrics: this.#metrics, signal };
    return new WebhookAuthorizer(settings, deps);
  }
}
