// The behavior that Kubernetes 1.37 turns on in the controllers.
import { cluster137 } from '../support/servers/cluster-137.ts';
import { autoscaler, deployment, statefulSet } from '../support/objects/workloads.ts';

const cluster = cluster137({ simulatedNodes: 1 });
const conditionOf = ({ status }, type) => status?.conditions?.find((it) => it.type === type);
const inDefault = (object) => ({
  ...object,
  metadata: { ...object.metadata, namespace: 'default' },
});

it('an autoscaler scales to zero and back, but leaves a target that a user scaled to zero', async () => {
  const client = cluster().client();
  const target = await client.create(inDefault(deployment('web', { replicas: 1 })));
  const external = {
    metric: { name: 'queue' },
    target: { type: 'AverageValue', averageValue: '10' },
  };
  const hpa = await client.create(
    inDefault(autoscaler('web', { minReplicas: 0, metrics: [{ type: 'External', external }] })),
  );
  const replicasAt = async (length) => {
    const annotations = { 'frontdesk.test/metrics': `queue=${length}` };
    await client.patch(hpa, { metadata: { annotations } });
    await cluster().settled();
    await cluster().advanceTime('6m');
    return (await client.get(target)).spec.replicas;
  };

  expect(await replicasAt(0)).toBe(0);
  const atZero = await client.get(hpa);
  expect(atZero.status.observedGeneration).toBe(1);
  expect(conditionOf(atZero, 'ScaledToZero')).toMatchObject({
    status: 'True',
    observedGeneration: 1,
  });
  expect(await replicasAt(25)).toBe(3);
  expect(conditionOf(await client.get(hpa), 'ScaledToZero').status).toBe('False');

  await client.patch(target, { spec: { replicas: 0 } });
  expect(await replicasAt(30)).toBe(0);
  expect(conditionOf(await client.get(hpa), 'ScalingActive').reason).toBe('ScalingDisabled');
});

it('a StatefulSet replaces maxUnavailable Pods at a time', async () => {
  const client = cluster().client();
  const updateStrategy = { rollingUpdate: { maxUnavailable: 2 } };
  const set = await client.create(inDefault(statefulSet('db', { replicas: 4, updateStrategy })));
  await cluster().until(set, ({ status }) => status.readyReplicas === 4);
  // The new Pods never become ready, so the rollout stops when it has used its budget.
  const annotations = { 'frontdesk.test/behavior': 'never-ready' };
  await client.patch(set, { spec: { template: { metadata: { annotations } } } });
  await cluster().settled();
  await cluster().advanceTime('1m');
  expect((await client.get(set)).status.readyReplicas).toBe(2);
});

it('a bound claim is Unused while no Pod refers to it', async () => {
  const client = cluster().client();
  const claim = await client.create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', namespace: 'default' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const reasonWhen = async (status) => {
    const isReached = (it) => conditionOf(it, 'Unused')?.status === status;
    return conditionOf(await cluster().until(claim, isReached), 'Unused').reason;
  };
  expect(await reasonWhen('True')).toBe('NoPodsUsingPVC');
  const pod = await client.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'user', namespace: 'default' },
    spec: {
      containers: [{ name: 'app', image: 'app' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });
  expect(await reasonWhen('False')).toBe('PodUsingPVC');
  await client.delete(pod);
  expect(await reasonWhen('True')).toBe('NoPodsUsingPVC');
});

it('a StorageVersionMigration of v1 runs without any flag', async () => {
  const migration = await cluster()
    .client()
    .create({
      apiVersion: 'storagemigration.k8s.io/v1',
      kind: 'StorageVersionMigration',
      metadata: { name: 'configmaps' },
      spec: { resource: { resource: 'configmaps' } },
    });
  const done = await cluster().until(migration, (it) => conditionOf(it, 'Succeeded') !== undefined);
  expect([done.apiVersion, conditionOf(done, 'Succeeded').status]).toEqual([
    migration.apiVersion,
    'True',
  ]);
});
