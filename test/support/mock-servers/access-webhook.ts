// An authorization webhook for tests of AuthorizationConfiguration and
// --authorization-webhook-config-file.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startWebhook } from './webhook-server.ts';

export interface AccessReviewSpec {
  readonly user?: string;
  readonly [field: string]: unknown;
}

/** Returns the status of the SubjectAccessReview, or undefined to never respond. */
export type AccessReviewHandler = (spec: AccessReviewSpec) => object | undefined;

export interface AccessWebhook {
  /** The path of a kubeconfig for this webhook. */
  readonly kubeconfig: string;
  readonly specs: readonly AccessReviewSpec[];
  respond: AccessReviewHandler;
  /** Whether responses include apiVersion and kind. */
  includesKind: boolean;
  close(): Promise<void>;
}

export async function startAccessWebhook(dir: string): Promise<AccessWebhook> {
  const specs: AccessReviewSpec[] = [];
  const server = await startWebhook((sent) => {
    // Safe because this webhook receives only SubjectAccessReviews.
    const review = sent as unknown as { spec: AccessReviewSpec };
    specs.push(review.spec);
    const status = webhook.respond(review.spec);
    return status && JSON.stringify(webhook.includesKind ? { ...review, status } : { status });
  });
  const kubeconfig = join(dir, 'webhook.yaml');
  const cluster = { server: server.url, 'certificate-authority-data': server.caBundle };
  const config = {
    'current-context': 'webhook',
    contexts: [{ name: 'webhook', context: { cluster: 'webhook', user: 'server' } }],
    clusters: [{ name: 'webhook', cluster }],
    users: [{ name: 'server', user: { token: 'secret' } }],
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
  const webhook: AccessWebhook = {
    kubeconfig,
    specs,
    respond: () => undefined,
    includesKind: true,
    close: () => server.close(),
  };
  return webhook;
}
