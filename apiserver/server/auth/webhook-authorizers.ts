// The webhooks that are asked about access: what they share. Loaded when there is one.
import { WebhookAuthorizer, type WebhookGround } from '../../auth/authorization/webhook/webhook-authorizer.js';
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

  /** `flags` say where it is when no file does. */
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
