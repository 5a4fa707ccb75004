// Runs the workload controllers together with the simulated scheduler and kubelet.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { eventsOf, pod, simulatedCluster } from '../../support/servers/reconcile.ts';
import { until } from '../../support/until.ts';
import {
  daemonSet,
  deployment,
  podQuota,
  podTemplate,
  replicaSet,
  statefulSet,
} from '../../support/objects/workloads.ts';

const cluster = simulatedCluster();
const pods = { apiVersion: 'v1', kind: 'Pod' };
const replicaSets = { apiVersion: 'apps/v1', kind: 'ReplicaSet' };
const list = async (kind) => (await cluster.client().list(kind)).items;
const reasons = ({ status }) => status.conditions.map(({ reason }) => reason);

/** Returns the object once the controllers are idle. */
async function apply(object) {
  await cluster.client().apply(object, { fieldManager: 'test', force: true });
  return advance(object, 0);
}

async function advance(object, seconds) {
  await cluster.advanceTime(seconds * 1000);
  return cluster.client().get(object);
}

test('a Deployment rolls out, and rolls back to its first ReplicaSet', async () => {
  const version = (image) =>
    deployment('web', { replicas: 3, template: podTemplate('web', { image }) });
  const first = await apply(version('nginx:1'));
  expect(first.metadata).toMatchObject({
    generation: 1,
    annotations: { 'deployment.kubernetes.io/revision': '1' },
  });
  expect(reasons(first)).toEqual(['MinimumReplicasAvailable', 'NewReplicaSetAvailable']);
  const [{ metadata }] = await list(replicaSets);
  expect(await eventsOf(cluster, first)).toEqual([
    `ScalingReplicaSet: Scaled up replica set ${metadata.name} from 0 to 3`,
  ]);

  await apply(version('nginx:2'));
  const { status } = await apply(version('nginx:1'));
  expect(status).toMatchObject({ replicas: 3, updatedReplicas: 3, availableReplicas: 3 });
  const active = (await list(replicaSets)).filter(({ spec }) => spec.replicas > 0);
  expect(active.map((set) => set.metadata)).toMatchObject([
    {
      name: metadata.name,
      annotations: {
        'deployment.kubernetes.io/revision': '3',
        'deployment.kubernetes.io/revision-history': '1',
      },
    },
  ]);
});

test('a rollout that cannot finish keeps the old Pods, and times out', async () => {
  await apply(deployment('web', { replicas: 4 }));
  const template = podTemplate('web', { behavior: 'never-ready' });
  const broken = await apply(deployment('web', { replicas: 4, template }));
  expect(broken.status).toMatchObject({ replicas: 5, updatedReplicas: 2, availableReplicas: 3 });
  expect(reasons(await advance(broken, 500))).toContain('ReplicaSetUpdated');
  expect(reasons(await advance(broken, 102))).toContain('ProgressDeadlineExceeded');
});

test('a quota causes ReplicaFailure until it is raised', async () => {
  await cluster.until(await apply(podQuota(2)), ({ status }) => status.used);
  const limited = await apply(deployment('web', { replicas: 3 }));
  expect(limited.status.conditions.at(-1)).toMatchObject({
    type: 'ReplicaFailure',
    reason: 'FailedCreate',
    message: expect.stringContaining('exceeded quota: pods'),
  });
  expect(await list(pods)).toHaveLength(2);
  await cluster.until(await apply(podQuota(3)), ({ status }) => status.hard.pods === '3');
  expect(reasons(await advance(limited, 31))).toEqual([
    'MinimumReplicasAvailable',
    'NewReplicaSetAvailable',
  ]);
});

test('ReplicaSets with the same selector adopt each orphan once', async () => {
  const sets = ['a', 'b'].map((name) => replicaSet('web', { replicas: 2 }, { name }));
  for (const set of sets) await apply(set);
  await cluster.client().create(pod('orphan', {}, { labels: { app: 'web' } }));
  await cluster.advanceTime(0);
  const owners = (await list(pods)).map(({ metadata }) =>
    metadata.ownerReferences.map(({ name }) => name),
  );
  expect(owners.sort()).toEqual([['a'], ['a'], ['b'], ['b']]);
});

test('Deployments with overlapping selectors keep their own ReplicaSets', async () => {
  const both = ['a', 'b'].map((name) => deployment('web', { replicas: 2 }, { name }));
  await Promise.all(both.map((one) => cluster.client().create(one)));
  for (const one of both)
    expect((await advance(one, 0)).status).toMatchObject({ replicas: 2, availableReplicas: 2 });
  expect(await list(replicaSets)).toHaveLength(2);
  expect(await list(pods)).toHaveLength(4);
});

test.each([
  ['StatefulSet', statefulSet('web', { replicas: 3 }), { replicas: 1 }],
  ['DaemonSet', daemonSet('web'), { desiredNumberScheduled: 3, currentNumberScheduled: 1 }],
])(
  'a %s reports a quota in an Event, and continues when it is raised',
  async (_, workload, status) => {
    await cluster.until(await apply(podQuota(1)), (quota) => quota.status.used);
    expect((await apply(workload)).status).toMatchObject(status);
    expect(await eventsOf(cluster, workload)).toContainEqual(
      expect.stringMatching(/^FailedCreate: .*exceeded quota/),
    );
    await cluster.until(await apply(podQuota(3)), (quota) => quota.status.hard.pods === '3');
    await advance(workload, 31);
    expect(await list(pods)).toHaveLength(3);
  },
);

test.each([
  ['Deployment', deployment, 'pod-template-hash', 'ReplicaSetCreateError'],
  ['DaemonSet', daemonSet, 'controller-revision-hash', 'FailedCreate'],
])('a %s that selects a template hash comes to rest', async (_, build, label, reason) => {
  const labels = { [label]: 'copied' };
  const template = { ...podTemplate('web'), metadata: { labels } };
  const workload = await apply(build('web', { selector: { matchLabels: labels }, template }));
  expect(workload.status.collisionCount).toBe(10);
  expect(await eventsOf(cluster, workload)).toContainEqual(expect.stringContaining(reason));
});

const workloadsAt = (image) => [
  deployment('web', { replicas: 20, template: podTemplate('web', { image }) }),
  statefulSet('db', { replicas: 5, template: podTemplate('db', { image }) }),
  daemonSet('agent', { template: podTemplate('agent', { image }) }),
];
const imagesIn = async (client) =>
  (await client.list(pods)).items.map(({ spec }) => spec.containers[0].image);

/** Resolves as soon as the first Pod has the image, which is early in the rollouts. */
async function startRollouts(client, image) {
  await Promise.all(workloadsAt(image).map((one) => client.apply(one, { fieldManager: 'test' })));
  await until(async () => (await imagesIn(client)).includes(image));
}

test('reset() during rollouts leaves nothing behind, and the next rollouts are exact', async () => {
  await startRollouts(cluster.client(), 'nginx:1');
  await cluster.reset();
  await cluster.advanceTime(60_000);
  expect([...(await list(pods)), ...(await list(replicaSets))]).toEqual([]);
  await startRollouts(cluster.client(), 'nginx:2');
  await cluster.advanceTime(0);
  expect(await imagesIn(cluster.client())).toEqual(Array(28).fill('nginx:2'));
});

test('rollouts continue after a restart, without creating a Pod twice', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-rollouts-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const start = async () => {
    const started = await startCluster({ simulatedNodes: 3, dataDir });
    onTestFinished(() => started.stop());
    return started;
  };
  const first = await start();
  await startRollouts(first.client(), 'nginx:1');
  await first.advanceTime(0);
  await startRollouts(first.client(), 'nginx:2');
  await first.stop();

  const second = await start();
  await second.advanceTime(0);
  expect(await imagesIn(second.client())).toEqual(Array(28).fill('nginx:2'));
  const { items } = await second.client().list(replicaSets);
  expect(items).toHaveLength(2);
  const updated = items.find(({ spec }) => spec.replicas === 20);
  expect(await eventsOf(second, updated)).not.toContainEqual(expect.stringContaining('Deleted'));
});

test('a StatefulSet continues from a ControllerRevision beyond 2^53', async () => {
  const revisions = { apiVersion: 'apps/v1', kind: 'ControllerRevision' };
  const metadata = { name: 'old', labels: { app: 'db' } };
  await cluster.client().create({ ...revisions, metadata, data: {}, revision: 2n ** 62n });
  await apply(statefulSet('db'));
  const numbers = (await list(revisions)).map(({ revision }) => revision);
  expect(numbers.sort()).toEqual([2n ** 62n, 2n ** 62n + 1n]);
});
