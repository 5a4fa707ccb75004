// Tests a namespace with more ResourceQuotas than one transaction can update.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../cluster/testing/index.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const quotas = Array.from({ length: 130 }, (_, index) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: `q${index}` },
  spec: { hard: { 'count/configmaps': '10' } },
}));

async function waitForUsage(count: string): Promise<void> {
  for (const quota of quotas)
    await cluster.until<KubeObject>(quota, ({ status }) => {
      // Safe because the object is a ResourceQuota.
      const { used } = status as { used?: Record<string, string> };
      return used?.['count/configmaps'] === count;
    });
}

it('updates the usage of 130 quotas without blocking writes', async () => {
  const client = cluster.client();
  for (const quota of quotas) await client.create(quota);
  // Every namespace starts with one ConfigMap.
  await waitForUsage('1');
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  await client.create(map);
  await waitForUsage('2');
  const { items } = await client.list({ apiVersion: 'v1', kind: 'ResourceQuota' });
  expect(items.map(({ status }) => status)).toEqual(
    quotas.map(({ spec }) => ({ ...spec, used: { 'count/configmaps': '2' } })),
  );
  await client.delete(map);
});
