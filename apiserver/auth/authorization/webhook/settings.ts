// The settings of an authorization webhook, from flags or an AuthorizationConfiguration.
import type { WebhookEndpoint } from '../../../webhook-client/webhook-client.ts';
import type { AuthExpression } from '../../cel-expression.ts';

export interface WebhookSettings {
  /** The name that labels the webhook's metrics. */
  readonly name: string;
  readonly endpoint: WebhookEndpoint;
  /** The SubjectAccessReview API version to send. */
  readonly version: 'v1' | 'v1beta1';
  readonly timeoutMs: number;
  /** Cache TTLs for authorized and unauthorized responses. Zero disables caching. */
  readonly authorizedTtlMs: number;
  readonly unauthorizedTtlMs: number;
  /** If true, a failed call denies the request, and the remaining authorizers are skipped. */
  readonly failsClosed: boolean;
  /** The webhook is called only if all conditions are true. */
  readonly conditions: readonly AuthExpression[];
}
