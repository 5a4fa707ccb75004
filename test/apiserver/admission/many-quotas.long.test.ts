// More quotas in a namespace than a transaction can change.
import { afterAll, beforeAll, beforeEach, it } from '@jest/globals';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { testCluster } from '../../../apiserver/testing/index.js';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const quotas = Array.from({ length: 130 }, (_, index) => ({
  ...{ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: `q${index}` } },
  spec: { hard: { 'count/configmaps': '10' } },
}));

async function allSay(count: string): Promise<void> {
  for (const quota of quotas)
    await cluster.until<KubeObject>(quota, ({ status }) => {
      const { used } = status as { used?: Record<string, string> }; // as: a ResourceQuota's
      return used?.['count/configmaps'] === count;
    });
}

it('count what comes, and hold up no write', async () => {
  const client = cluster.client();
  for (const quota of quotas) await client.create(quota);
  // Each namespace has one from the beginning.
  await allSay('1');
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  await client.create(map);
  await allSay('2');
  await client.delete(map);
});
