// Creates webhook authorizers that share one client and one set of metrics. Loaded on demand.
import {
  WebhookAuthorizer,
  type WebhookGround,
} from '../../auth/authorization/webhook/webhook-authorizer.js';
import { WebhookMetrics } from '../../auth/authorization/webhook/webhook-metrics.js';
import type { AuthorizationConfig } from '../../flags/authorization-flags.js';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import { WebhookClient } from '../../webhook-client/webhook-client.js';
import type { MetricFamily } from '../../../store/index.js';
import type { AuthorizerChoice } from './authorization-configuration.js';
import { webhookOfFlags } from './webhook-authorizer-config.js';

export class WebhookAuthorizers {
  readonly #client = new WebhookClient(laterTurn);
  readonly #metrics = new WebhookMetrics();
  readonly #ground: Pick<WebhookGround, 'clock' | 'signal'>;

  constructor(ground: Pick<WebhookGround, 'clock' | 'signal'>) {
    this.#ground = ground;
    ground.signal.addEventListener('abort', () => {
      this.#client.close();
    });
  }

  families(): readonly MetricFamily[] {
    return this.#metrics.families();
  }

  /** Falls back to `flags` if the authorizer does not come from a configuration file. */
  async open(
    { webhook }: AuthorizerChoice,
    flags: AuthorizationConfig['webhook'],
  ): Promise<WebhookAuthorizer> {
    const { clock, signal } = this.#ground;
    const settings = webhook ?? (await webhookOfFlags(flags));
    const ground = { client: this.#client, clock, metrics: this.#metrics, signal };
    return new WebhookAuthorizer(settings, ground);
  }
}
