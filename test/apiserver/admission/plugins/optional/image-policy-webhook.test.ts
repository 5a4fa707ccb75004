// Tests the ImagePolicyWebhook admission plugin.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { start } from '../../../../support/servers/cluster-in-process.ts';
import {
  startWebhook,
  type WebhookServer,
} from '../../../../support/mock-servers/webhook-server.ts';

interface ImageReview {
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
}

let dir = '';
let server: WebhookServer;

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  server = await startWebhook((sent) => {
    // Safe because this webhook receives only ImageReviews.
    const review = sent as unknown as ImageReview;
    const allowed = review.spec.containers.every(({ image }) => image.startsWith('good/'));
    return JSON.stringify({ ...review, status: { allowed, reason: allowed ? '' : 'unknown' } });
  });
  const cluster = { server: server.url, 'certificate-authority-data': server.caBundle };
  const kubeconfig = {
    'current-context': 'images',
    contexts: [{ name: 'images', context: { cluster: 'images' } }],
    clusters: [{ name: 'images', cluster }],
  };
  writeFileSync(join(dir, 'kubeconfig'), JSON.stringify(kubeconfig));
});
afterAll(async () => {
  await server.close();
  rmSync(dir, { recursive: true });
});

const clusterWith = async (more: object) => {
  const path = join(dir, 'admission.json');
  const imagePolicy = { kubeConfigFile: join(dir, 'kubeconfig'), ...more };
  writeFileSync(path, JSON.stringify({ imagePolicy }));
  return start({
    admissionControlConfigFile: path,
    enableAdmissionPlugins: ['ImagePolicyWebhook'],
  });
};
const pod = (name: string, image: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'c', image }] },
});

it('rejects a Pod whose image the backend denies and caches allowed reviews', async () => {
  const cluster = await clusterWith({});
  const before = server.reviews.length;
  for (const name of ['a', 'b']) await cluster.client().create(pod(name, 'good/x'));
  expect(server.reviews.length).toBe(before + 1);
  await expect(cluster.client().create(pod('c', 'bad/x'))).rejects.toMatchObject({
    code: 403,
    message:
      'pods "c" is forbidden: image policy webhook backend denied one or more images: unknown',
  });
});

it('admits Pods on a backend failure only if defaultAllow is set', async () => {
  const lenient = await clusterWith({ defaultAllow: true, retryBackoff: 1 });
  const strict = await clusterWith({ retryBackoff: 1 });
  const { respond } = server;
  server.respond = () => 'no JSON';
  expect(await lenient.client().create(pod('a', 'bad/y'))).toBeDefined();
  await expect(strict.client().create(pod('a', 'bad/y'))).rejects.toMatchObject({ code: 403 });
  server.respond = respond;
});
