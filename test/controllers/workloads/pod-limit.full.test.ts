import { simulatedCluster } from '../../support/servers/reconcile.ts';
import { deployment } from '../../support/objects/workloads.ts';

// Scheduling and starting the Pods would triple the time, and does not affect the limit.
const cluster = simulatedCluster({ controllers: ['*', '-kube-scheduler'] });

test('a Deployment with a million replicas stops at the Pod limit', async () => {
  const client = cluster.client();
  const huge = await client.create(deployment('huge', { replicas: 1_000_000 }));
  const failureOf = ({ status }) => status.conditions.find(({ type }) => type === 'ReplicaFailure');

  await cluster.until(huge, ({ status }) => status.replicas > 0, 60_000);
  await client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'meanwhile' } });
  expect((await client.get(huge)).status.replicas).toBeLessThan(10_000);

  await cluster.until(huge, failureOf, 500_000);
  await cluster.advanceTime(0);
  const limited = await client.get(huge);
  expect(limited.status.replicas).toBe(20_000);
  expect(failureOf(limited)).toMatchObject({
    reason: 'FailedCreate',
    message: expect.stringContaining('exceeded the limit of 20000 Pods'),
  });
}, 600_000);
