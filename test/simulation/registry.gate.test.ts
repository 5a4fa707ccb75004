// Runs the controllers for Jobs, addresses, volumes, eviction and metrics together in a cluster.
import { pod, simulatedCluster } from '../support/servers/reconcile.ts';
import {
  autoscaler,
  claim,
  cronJob,
  deployment,
  disruptionBudget,
  job,
  podTemplate,
  service,
  volume,
} from '../support/objects/workloads.ts';

const cluster = simulatedCluster();
const node = (name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } });
const get = (object) => cluster.client().get(object);
const list = async (kind, apiVersion = 'v1') =>
  (await cluster.client().list({ apiVersion, kind })).items;
const names = async (kind) => (await list(kind)).map(({ metadata }) => metadata.name);

/** Creates the objects one by one, and returns them once the controllers are idle. */
async function create(...objects) {
  for (const object of objects) {
    await cluster.client().create(object);
    await cluster.advanceTime(0);
  }
  return Promise.all(objects.map(get));
}

async function patch(object, body) {
  await cluster.client().patch(object, body);
  await cluster.advanceTime(0);
}

test('a Job retries with back-off until its Pod succeeds, and is deleted after its TTL', async () => {
  const behavior = '{"name": "fail", "failures": 2}';
  const [created] = await create(job('migrate', { ttlSecondsAfterFinished: 600 }, { behavior }));
  expect(created.status.failed).toBe(1);
  await cluster.advanceTime(40_000);
  expect((await get(created)).status).toMatchObject({
    failed: 2,
    succeeded: 1,
    conditions: [{ type: 'SuccessCriteriaMet' }, { type: 'Complete' }],
  });
  await cluster.advanceTime(600_000);
  await cluster.settled();
  expect([await list('Job', 'batch/v1'), await list('Pod')]).toEqual([[], []]);
});

test('the running Pods of a deleted Job lose their finalizer', async () => {
  const [created] = await create(job('work', {}, { behavior: 'ready' }));
  await cluster.client().delete(created, { propagationPolicy: 'Orphan' });
  await cluster.settled();
  expect((await list('Pod')).map(({ metadata }) => metadata.finalizers)).toEqual([undefined]);
});

test('a CronJob runs as time advances, and keeps three successful Jobs', async () => {
  const [created] = await create(cronJob('report', { schedule: '@hourly' }));
  await cluster.advanceTime(5 * 3_600_000);
  const jobs = await list('Job', 'batch/v1');
  expect(jobs.map(({ status }) => status.succeeded)).toEqual([1, 1, 1]);
  expect((await get(created)).status).toEqual({
    lastScheduleTime: expect.stringMatching(/:00:00Z$/),
    lastSuccessfulTime: jobs[2].status.completionTime,
  });
});

test('LoadBalancer Services get different addresses, and an Ingress gets one too', async () => {
  const type = 'LoadBalancer';
  const defaultBackend = { service: { name: 'a', port: { number: 80 } } };
  const objects = await create(
    service('a', { type }),
    service('b', { type }),
    service('c', { type, loadBalancerClass: 'example.com/other' }),
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'a' },
      spec: { defaultBackend },
    },
  );
  expect(objects.map(({ status }) => status.loadBalancer.ingress?.[0].ip)).toEqual([
    '10.126.0.2',
    '10.126.0.3',
    undefined,
    '10.126.0.1',
  ]);
});

test('a claim of the default class gets a volume that grows and is deleted with it', async () => {
  const [created] = await create(claim('data'));
  expect(created.status).toMatchObject({ phase: 'Bound', capacity: { storage: '1Gi' } });
  await patch(created, { spec: { resources: { requests: { storage: '2Gi' } } } });
  expect((await get(created)).status.capacity).toEqual({ storage: '2Gi' });
  await cluster.client().delete(created);
  await cluster.settled();
  expect(await list('PersistentVolume')).toEqual([]);
});

test('a delayed claim is provisioned in the zone of its first Pod', async () => {
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'late' },
    provisioner: 'disks.example.com',
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  const [, waiting] = await create(storageClass, claim('data', { storageClassName: 'late' }));
  expect(waiting.status.phase).toBe('Pending');
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const nodeSelector = { 'topology.kubernetes.io/zone': 'zone-b' };
  const [user] = await create(pod('db', { volumes, nodeSelector }));
  expect(user.status.phase).toBe('Running');
  const [{ spec }] = await list('PersistentVolume');
  expect(spec.nodeAffinity.required.nodeSelectorTerms).toMatchObject([
    { matchExpressions: [{ values: ['zone-b'] }] },
  ]);
});

test('a Pod with an ephemeral volume gets a claim and starts', async () => {
  const ephemeral = { volumeClaimTemplate: { spec: claim('').spec } };
  const [created] = await create(pod('db', { volumes: [{ name: 'tmp', ephemeral }] }));
  expect([created.status.phase, await names('PersistentVolumeClaim')]).toEqual([
    'Running',
    ['db-tmp'],
  ]);
});

test.each([
  ['Retain', 'Released', 'Pending'],
  ['Recycle', 'Bound', 'Bound'],
])(
  'with the policy %s, a volume is %s after its claim, and the next claim is %s',
  async (policy, ...phases) => {
    const spec = { storageClassName: '' };
    const [disk, first, second] = await create(
      volume('disk', '1Gi', { persistentVolumeReclaimPolicy: policy }),
      claim('first', spec),
      claim('second', spec),
    );
    expect([first.status.phase, second.status.phase]).toEqual(['Bound', 'Pending']);
    await cluster.client().delete(first);
    await cluster.settled();
    expect([(await get(disk)).status.phase, (await get(second)).status.phase]).toEqual(phases);
  },
);

test('a PodDisruptionBudget allows one eviction at a time', async () => {
  const template = podTemplate('web', { behavior: '{"name": "ready", "delay": "1m"}' });
  await create(
    deployment('web', { replicas: 2, template }),
    disruptionBudget('web', { maxUnavailable: 1 }),
  );
  await cluster.advanceTime(60_000);
  const evict = ({ metadata: { name } }) =>
    cluster
      .client()
      .subresource(pod(name), 'eviction')
      .create({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
  const [first, second] = await list('Pod');
  await evict(first);
  await expect(evict(second)).rejects.toMatchObject({ code: 429 });
  await cluster.advanceTime(60_000);
  await expect(evict(second)).resolves.toMatchObject({ status: 'Success' });
});

test('a NoExecute taint evicts each Pod when its toleration ends', async () => {
  const tolerating = (name, tolerationSeconds) =>
    pod(name, {
      nodeName: 'node-1',
      tolerations: [{ key: 'k', operator: 'Exists', effect: 'NoExecute', tolerationSeconds }],
    });
  await create(pod('none', { nodeName: 'node-1' }), tolerating('minute', 60), tolerating('always'));
  await patch(node('node-1'), { spec: { taints: [{ key: 'k', effect: 'NoExecute' }] } });
  expect(await names('Pod')).toEqual(['always', 'minute']);
  await cluster.advanceTime(61_000);
  expect(await names('Pod')).toEqual(['always']);
});

test('the Pods of a stopped Node terminate after five minutes, and go with the Node', async () => {
  const [created] = await create(pod('web', { nodeName: 'node-1' }));
  await cluster.stopNode('node-1');
  await cluster.advanceTime(301_000);
  expect((await get(created)).status.conditions).toContainEqual(
    expect.objectContaining({ type: 'DisruptionTarget', reason: 'DeletionByTaintManager' }),
  );
  await cluster.client().delete(node('node-1'));
  await cluster.advanceTime(0);
  expect(await names('Pod')).toEqual([]);
});

test('metrics.k8s.io reports the use of running Pods and of Nodes', async () => {
  const using = (name, behavior) =>
    pod(name, { nodeName: 'node-1' }, { annotations: { 'frontdesk.test/behavior': behavior } });
  await create(
    using('a', '{"cpu": "250m", "memory": "1Gi"}'),
    using('b', 'ready'),
    using('c', 'pending'),
  );
  const apiVersion = 'metrics.k8s.io/v1beta1';
  expect(await list('PodMetrics', apiVersion)).toMatchObject([
    {
      metadata: { name: 'a' },
      containers: [{ name: 'app', usage: { cpu: '250m', memory: '1Gi' } }],
    },
    { metadata: { name: 'b' } },
  ]);
  const { usage } = await get({ apiVersion, kind: 'NodeMetrics', name: 'node-1' });
  expect(usage).toEqual({ cpu: '251m', memory: '1040Mi' });
  await expect(get({ apiVersion, kind: 'PodMetrics', name: 'c' })).rejects.toMatchObject({
    code: 404,
  });
});

test('an autoscaler scales a busy Deployment to its maximum', async () => {
  const containers = [{ name: 'app', image: 'nginx', resources: { requests: { cpu: '100m' } } }];
  const template = podTemplate('web', { behavior: '{"cpu": "100m"}', containers });
  const [target, hpa] = await create(
    deployment('web', { template }),
    autoscaler('web', { maxReplicas: 6 }),
  );
  await cluster.advanceTime(60_000);
  expect((await get(target)).status.readyReplicas).toBe(6);
  expect((await get(hpa)).status).toMatchObject({
    currentReplicas: 6,
    currentMetrics: [{ resource: { current: { averageUtilization: 100, averageValue: '100m' } } }],
    conditions: [{ status: 'True' }, { reason: 'ValidMetricFound' }, { reason: 'TooManyReplicas' }],
  });
});

test.each([
  ['10.126.3.4', '10.126.3.4'],
  ['192.0.2.7', '10.126.0.2'],
])('a Service that asks for the loadBalancerIP %s gets %s', async (loadBalancerIP, expected) => {
  const spec = { type: 'LoadBalancer', ports: [{ port: 80 }], loadBalancerIP };
  const [{ status }] = await create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec,
  });
  expect(status.loadBalancer.ingress[0].ip).toBe(expected);
});

test('durations beyond 2^53 seconds never end, and do not stop a controller', async () => {
  const seconds = 2n ** 62n;
  const toleration = { key: 'k', operator: 'Exists', tolerationSeconds: seconds };
  const tolerations = [{ ...toleration, effect: 'NoExecute' }];
  const spec = { nodeName: 'node-1', terminationGracePeriodSeconds: seconds, tolerations };
  const objects = await create(
    pod('web', spec),
    job('work', { activeDeadlineSeconds: seconds }),
    cronJob('report', { schedule: '@hourly', startingDeadlineSeconds: seconds }),
  );
  await patch(node('node-1'), { spec: { taints: [{ key: 'k', effect: 'NoExecute' }] } });
  await cluster.advanceTime(3_600_000);
  expect(await Promise.all(objects.map(get))).toMatchObject([
    { status: { phase: 'Running' } },
    { status: { succeeded: 1 } },
    { status: { lastScheduleTime: expect.stringMatching(/:00:00Z$/) } },
  ]);
});
