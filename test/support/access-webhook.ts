// An authorization webhook for tests of AuthorizationConfiguration and
// --authorization-webhook-config-file.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startWebhook } from './webhook-server.js';

export interface AskedSpec {
  readonly user?: string;
  readonly [field: string]: unknown;
}

/** Returns the status of the SubjectAccessReview, or undefined to never respond. */
export type AccessAnswer = (spec: AskedSpec) => object | undefined;

export interface AccessWebhook {
  /** The path of a kubeconfig for this webhook. */
  readonly kubeconfig: string;
  readonly specs: readonly AskedSpec[];
  answer: AccessAnswer;
  /** Whether responses include apiVersion and kind. */
  namesKind: boolean;
  close(): Promise<void>;
}

export async function startAccessWebhook(folder: string): Promise<AccessWebhook> {
  const specs: AskedSpec[] = [];
  const server = await startWebhook((sent) => {
    // Safe because this webhook receives only SubjectAccessReviews.
    const review = sent as unknown as { spec: AskedSpec };
    specs.push(review.spec);
    const status = made.answer(review.spec);
    return status && JSON.stringify(made.namesKind ? { ...review, status } : { status });
  });
  const kubeconfig = join(folder, 'webhook.yaml');
  const cluster = { server: server.url, 'certificate-authority-data': server.caBundle };
  const config = {
    'current-context': 'webhook',
    contexts: [{ name: 'webhook', context: { cluster: 'webhook', user: 'server' } }],
    clusters: [{ name: 'webhook', cluster }],
    users: [{ name: 'server', user: { token: 'secret' } }],
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
  const made: AccessWebhook = {
    ...{ kubeconfig, specs },
    answer: () => undefined,
    namesKind: true,
    close: () => server.close(),
  };
  return made;
}
