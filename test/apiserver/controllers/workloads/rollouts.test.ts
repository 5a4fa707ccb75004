// Runs the workload controllers together with the simulated scheduler and kubelet.
import { expect, test } from '@jest/globals';
import { eventsOf, pod, simulatedCluster } from '../../../support/reconcile.js';
import { deployment, podQuota, podTemplate, replicaSet } from '../../../support/workloads.js';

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
