// Unused ServiceAccount tokens from before 1.24 are invalidated after one year and deleted after
// another. The test shortens the daily interval to a few milliseconds.
import type { KubeObject } from '../../../cluster/index.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { start } from '../../support/servers/cluster-in-process.ts';

const dayMs = 24 * 3600 * 1000;
const secret = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, annotations: { 'kubernetes.io/service-account.name': 'robot' } },
  type: 'kubernetes.io/service-account-token',
});

it('invalidates, then deletes an unused token; keeps used, mounted and manually created ones', async () => {
  let offsetMs = 0;
  const cluster = await start({
    clock: {
      now: () => systemClock.now() + offsetMs,
      monotonic: () => systemClock.monotonic(),
      after: (ms, task) => systemClock.after(ms === dayMs ? 20 : ms, task),
    },
  });
  const admin = cluster.client();
  const names = ['forgotten', 'used', 'mounted'];
  await admin.create({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'robot' },
    secrets: names.map((name) => ({ name })),
  });
  for (const name of [...names, 'own']) await admin.create(secret(name));
  await admin.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'old' },
    spec: {
      containers: [{ name: 'c', image: 'i' }],
      volumes: [{ name: 'token', secret: { secretName: 'mounted' } }],
    },
  });
  const labelsOf = async (name: string): Promise<KubeObject['metadata']['labels']> =>
    (await admin.get(secret(name))).metadata.labels;
  const until = async (predicate: () => Promise<boolean>): Promise<void> => {
    while (!(await predicate())) await new Promise((resolve) => setImmediate(resolve));
  };
  const dayOf = (ms: number): string => new Date(systemClock.now() + ms).toISOString().slice(0, 10);

  const lastUsed = { 'kubernetes.io/legacy-token-last-used': dayOf(300 * dayMs) };
  await admin.patch(secret('used'), { metadata: { labels: lastUsed } });
  offsetMs = 400 * dayMs;
  const invalidSince = { 'kubernetes.io/legacy-token-invalid-since': dayOf(offsetMs) };
  await until(async () => (await labelsOf('forgotten')) !== undefined);
  expect(await labelsOf('forgotten')).toEqual(invalidSince);
  const stillUsed = { 'kubernetes.io/legacy-token-last-used': dayOf(700 * dayMs) };
  await admin.patch(secret('used'), { metadata: { labels: stillUsed } });
  offsetMs = 800 * dayMs;
  await until(() =>
    labelsOf('forgotten').then(
      () => false,
      () => true,
    ),
  );
  expect(await labelsOf('used')).toEqual(stillUsed);
  expect([await labelsOf('mounted'), await labelsOf('own')]).toEqual([undefined, undefined]);
});
