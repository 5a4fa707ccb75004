// Checks that a client cannot bypass a webhook with `failurePolicy: Ignore` by overloading it or by
// provoking a large response.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { startCluster, type Cluster } from '../../../apiserver/index.js';
import { startWebhook, type WebhookServer } from '../../support/webhook-server.js';

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startWebhook(() => ({ allowed: true }));
  cluster = await startCluster();
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});

const configMap = (name: string, data = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
});

beforeAll(async () => {
  await cluster.client().create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'busy' },
    webhooks: [
      {
        name: 'busy.example.com',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        failurePolicy: 'Ignore',
        timeoutSeconds: 8,
        clientConfig: { url: hook.url, caBundle: hook.caBundle },
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['configmaps'] },
        ],
      },
    ],
  });
});

it('calls the webhook even when the same user has many slow calls in flight', async () => {
  const admin = cluster.client();
  hook.respond = ({ request }) =>
    request.name === 'bad' ? { allowed: false, status: { message: 'never' } } : undefined;
  const abortController = new AbortController();
  const { signal } = abortController;
  const slow = Array.from({ length: 70 }, (_, at) =>
    admin.create(configMap(`slow-${at}`), { signal }),
  );
  const ended = Promise.allSettled(slow);
  await expect(admin.create(configMap('bad'))).rejects.toThrow('denied the request: never');
  abortController.abort();
  await ended;
});

it('honors a denial whose message echoes a large object', async () => {
  hook.respond = ({ request }) => {
    const message = `not allowed: ${JSON.stringify(request.object?.['data'])}`;
    return { allowed: false, status: { message } };
  };
  const long = configMap('long', { a: ','.repeat(300_000) });
  await expect(cluster.client().create(long)).rejects.toThrow('denied the request: not allowed');
});

it('fails the request when the webhook response exceeds the parse limit', async () => {
  hook.respond = () => `[${'[],'.repeat(300_000)}1]`;
  await expect(cluster.client().create(configMap('a'))).rejects.toMatchObject({
    code: 500,
    message: expect.stringMatching(/json parse error: \d+ values or more/),
  });
});
