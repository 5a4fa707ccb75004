import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { podBehaviorAdmission } from '../../simulation/behaviors/admission.ts';
import { credentialsOf, start } from '../support/servers/cluster-in-process.ts';
import { eventsOf, pod, simulatedCluster } from '../support/servers/reconcile.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { ApiClient } from '../support/clients/api-client.ts';

const nodes = { apiVersion: 'v1', kind: 'Node' };
const isReady = ({ status }) =>
  status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True');

describe('a cluster with simulated nodes', () => {
  const cluster = simulatedCluster();

  it('starts with ready Nodes in three zones, each with a Lease', async () => {
    const { items } = await cluster.client().list(nodes);
    expect(items.map(({ metadata }) => metadata.labels['topology.kubernetes.io/zone'])).toEqual([
      'zone-a',
      'zone-b',
      'zone-c',
    ]);
    expect(items.every(isReady)).toBe(true);
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', name: 'node-2' };
    const { spec } = await cluster.until({ ...lease, namespace: 'kube-node-lease' });
    expect(spec.holderIdentity).toBe('node-2');
  });

  it('makes a Pod ready, and removes it when it is deleted', async () => {
    await cluster.client().create(pod('web'));
    const { status } = await cluster.until(pod('web'), isReady);
    expect(status.phase).toBe('Running');
    await cluster.client().delete(pod('web'));
    await cluster.untilGone(pod('web'));
  });

  it('taints a cordoned Node', async () => {
    await cluster.client().patch({ ...nodes, name: 'node-1' }, { spec: { unschedulable: true } });
    const { spec } = await cluster.until({ ...nodes, name: 'node-1' }, ({ spec }) => spec.taints);
    expect(spec.taints).toMatchObject([{ key: 'node.kubernetes.io/unschedulable' }]);
  });

  it('starts a kubelet for a labeled Node that a user creates', async () => {
    const metadata = { name: 'small', labels: { 'frontdesk.test/simulated': 'true' } };
    const capacity = { cpu: '1', memory: '1Gi', pods: '10' };
    const node = await cluster.client().create({ ...nodes, metadata, status: { capacity } });
    const ready = await cluster.until(node, (node) => isReady(node) && !node.spec.taints);
    expect(ready.status.allocatable).toEqual(capacity);
    expect(await eventsOf(cluster, node)).toEqual([
      'NodeReady: Node small status is now: NodeReady',
    ]);
  });

  it('advanceTime moves the timestamps of new objects until the next reset', async () => {
    const createdMs = async (name) =>
      Date.parse((await cluster.client().create(pod(name))).metadata.creationTimestamp);
    await cluster.advanceTime(86_400_000);
    expect(await createdMs('late')).toBeGreaterThan(systemClock.now() + 80_000_000);
    await cluster.reset();
    expect(await createdMs('early')).toBeLessThanOrEqual(systemClock.now());
  });
});

describe('simulated Pods', () => {
  const cluster = simulatedCluster({
    simulationStrict: true,
    authorizationMode: ['Node', 'RBAC'],
    enableAdmissionPlugins: ['NodeRestriction'],
    podBehavior: ({ metadata }) => (metadata.name === 'held' ? 'manual' : undefined),
  });
  const create = (object) => cluster.client().create(object);
  const read = async (name) => {
    await cluster.advanceTime(0);
    return cluster.client().get(pod(name));
  };
  const behaving = (behavior) => ({ annotations: { 'frontdesk.test/behavior': behavior } });
  const request = (path) =>
    new Promise((resolve) => {
      const options = { ...credentialsOf(cluster.kubeconfig), rejectUnauthorized: false };
      get(`${cluster.url}/api/v1/namespaces/default/pods/${path}`, options, resolve);
    });
  const fetchText = async (path) => text(await request(path));

  it('get distinct addresses when many start at once', async () => {
    await Promise.all(Array.from({ length: 30 }, (_, at) => create(pod(`web-${at}`))));
    await cluster.advanceTime(0);
    const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'Pod' });
    expect(new Set(items.filter(isReady).map(({ status }) => status.podIP)).size).toBe(30);
    expect(await eventsOf(cluster, items[0])).toEqual([
      expect.stringMatching(/^Scheduled: Successfully assigned default.web-0 to node-\d$/),
      'Pulled: Container image "nginx:1.27" already present on machine',
      'Created: Created container: app',
      'Started: Started container app',
    ]);
  });

  it('are scheduled in priority order when capacity is freed', async () => {
    const containers = [{ name: 'app', image: 'a', resources: { requests: { cpu: '20' } } }];
    const spec = { containers, nodeSelector: { 'kubernetes.io/hostname': 'node-1' } };
    await create(pod('first', spec));
    await read('first');
    await create(pod('low', spec));
    await create(pod('high', { ...spec, priorityClassName: 'system-cluster-critical' }));
    expect((await read('high')).status.conditions[0].reason).toBe('Unschedulable');
    await cluster.failPod('first', { reason: 'Evicted' });
    expect((await read('first')).status).toMatchObject({ phase: 'Failed', reason: 'Evicted' });
    expect([(await read('high')).status.phase, (await read('low')).status.phase]).toEqual([
      'Running',
      'Pending',
    ]);
  });

  it('restart with back-off as time advances, and repeat one Event', async () => {
    const crashing = await create(pod('web', {}, behaving('crash-loop')));
    await cluster.advanceTime(100_000);
    expect((await read('web')).status.containerStatuses[0].restartCount).toBe(4);
    const { items } = await cluster
      .client()
      .list({ apiVersion: 'v1', kind: 'Event' }, { fieldSelector: 'reason=BackOff' });
    expect(items).toMatchObject([{ count: 4, involvedObject: { uid: crashing.metadata.uid } }]);
  });

  it('stay untouched while manual, until setPodBehavior moves them on', async () => {
    await create(pod('held', { restartPolicy: 'Never' }));
    expect((await read('held')).status.containerStatuses).toBeUndefined();
    await cluster.setPodBehavior('held', 'ready');
    expect(isReady(await read('held'))).toBe(true);
    await cluster.setPodBehavior('held', 'complete');
    expect((await read('held')).status.phase).toBe('Succeeded');
    await expect(cluster.failPod('held')).rejects.toThrow('pod "held" has already finished');
    await expect(cluster.setPodBehavior('held', 'up')).rejects.toThrow('unknown behavior "up"');
  });

  it('are not ready while their Node is stopped', async () => {
    await create(pod('web', { nodeName: 'node-2' }));
    await read('web');
    const taints = async () =>
      (await cluster.client().get({ ...nodes, name: 'node-2' })).spec.taints;
    await cluster.stopNode('node-2');
    expect(isReady(await read('web'))).toBe(false);
    expect((await taints()).map(({ key, effect }) => `${key}:${effect}`)).toEqual([
      'node.kubernetes.io/unreachable:NoSchedule',
      'node.kubernetes.io/unreachable:NoExecute',
    ]);
    await cluster.startNode('node-2');
    expect([isReady(await read('web')), await taints()]).toEqual([true, undefined]);
  });

  it('start in strict mode once a missing ConfigMap is created', async () => {
    const containers = [
      { name: 'app', image: 'a', volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    ];
    const volumes = [{ name: 'v', configMap: { name: 'settings' } }];
    await create(pod('web', { containers, volumes }));
    expect((await read('web')).status.phase).toBe('Pending');
    await create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } });
    expect((await read('web')).status.phase).toBe('Running');
  });

  it.each([
    ['crashloop', 'unknown behavior "crashloop"'],
    ['{"container":"db"}', 'unknown container "db"; there are app'],
  ])('are rejected with the annotation %s', async (behavior, message) => {
    await expect(create(pod('web', {}, behaving(behavior)))).rejects.toThrow(message);
    const { spec } = pod('web', { restartPolicy: 'Never' });
    const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'a' } };
    await expect(
      create({ ...job, spec: { template: { metadata: behaving(behavior), spec } } }),
    ).rejects.toThrow(message);
  });

  it('have logs that can be followed, cut and read after a restart', async () => {
    const command = ['sh', '-c', 'echo a; echo b; sleep 60; echo c; sleep 60; exit 1'];
    await create(pod('web', { containers: [{ name: 'app', image: 'a', command }] }));
    await read('web');
    expect(await fetchText('web/log')).toBe('a\nb\n');
    expect(await fetchText('web/log?limitBytes=3')).toBe('a\nb');
    expect(await fetchText('web/log?previous=true')).toContain('previous terminated container');
    const following = await request('web/log?follow=true&tailLines=1');
    await cluster.advanceTime(125_000);
    expect(await text(following)).toBe('b\nc\n');
    expect(await fetchText('web/log?previous=true&container=app')).toBe('a\nb\nc\n');
  });

  it.each(['exec', 'attach', 'portforward', 'proxy'])('refuse %s', async (subresource) => {
    await create(pod('web'));
    await read('web');
    expect(await fetchText(`web/${subresource}`)).toContain(
      'is not supported: pod web is simulated',
    );
  });

  it('leave nothing behind after a reset under load', async () => {
    await Promise.all(Array.from({ length: 30 }, (_, at) => create(pod(`web-${at}`))));
    await cluster.reset();
    await cluster.advanceTime(0);
    for (const kind of ['Pod', 'Event'])
      expect((await cluster.client().list({ apiVersion: 'v1', kind })).items).toEqual([]);
  });
});

describe('the PodBehavior admission plugin', () => {
  const annotated = { metadata: { annotations: { 'frontdesk.test/behavior': 'fail' } } };
  const warningsFor = (kind, object, oldObject?) => {
    const warnings = [];
    const warn = (message) => warnings.push(message);
    podBehaviorAdmission.validate({ resource: { kind }, object, oldObject, warn });
    return warnings;
  };

  it('warns when the annotation is added to a workload instead of its template', () => {
    expect(warningsFor('Deployment', annotated)).toEqual([
      'frontdesk.test/behavior has no effect on a Deployment: move it to spec.template.metadata.annotations',
    ]);
  });

  it.each([
    ['annotations', 'frontdesk.test/behaviour', '; did you mean frontdesk.test/behavior?'],
    ['annotations', 'frontdesk.io/behavior', '; did you mean frontdesk.test/behavior?'],
    ['annotations', 'frontdesk.test/delay', ''],
    ['annotations', 'frontdesk.test/simulated', '; move it to the labels'],
    ['labels', 'frontdesk.test/behavior', '; move it to the annotations'],
  ])('warns once about the %s key %s', (map, key, hint) => {
    const object = { metadata: { [map]: { [key]: 'fail', 'frontdesk.example/team': 'a' } } };
    const warning = `metadata.${map}: ${key} has no effect${hint}`;
    expect(warningsFor('Node', object)).toEqual([warning]);
    expect(warningsFor('Job', { spec: { template: object } })).toEqual([
      `spec.template.${warning}`,
    ]);
    expect(warningsFor('Pod', object, object)).toEqual([]);
  });

  it.each([
    ['Pod', 'annotations', 'behavior', 'fail'],
    ['Pod', 'annotations', 'behavior-override', 'fail'],
    ['Deployment', 'annotations', 'ignore', 'drain-blocked'],
    ['HorizontalPodAutoscaler', 'annotations', 'metrics', 'queue_length=30'],
    ['Node', 'annotations', 'stopped', 'true'],
    ['Node', 'labels', 'simulated', 'true'],
  ])('does not warn about a %s whose %s have the documented key %s', (kind, map, name, value) => {
    const object = { metadata: { [map]: { [`frontdesk.test/${name}`]: value } } };
    expect(warningsFor(kind, object)).toEqual([]);
  });

  it('does not warn about a Pod, an annotated template or an unrelated update', () => {
    expect(warningsFor('Pod', annotated)).toEqual([]);
    expect(warningsFor('Job', { ...annotated, spec: { template: annotated } })).toEqual([]);
    expect(warningsFor('Deployment', annotated, annotated)).toEqual([]);
  });
});

describe('the switch', () => {
  async function listPodsAs({ url, kubeconfig }, userAgent) {
    const api = new ApiClient(url, kubeconfig);
    await api.get('/api/v1/pods', { headers: { 'User-Agent': userAgent } });
    await api.close();
  }

  it('leaves the cluster without Nodes by default, and logs one hint', async () => {
    const lines = [];
    const cluster = await start({
      log: (line) => lines.push(line),
      controllers: ['*', '-kubelet'],
    });
    for (const name of ['a', 'b']) await cluster.client().create(pod(name));
    expect((await cluster.client().list(nodes)).items).toEqual([]);
    expect(lines).toMatchObject([
      { message: 'workloads do not run without --simulated-nodes', workload: 'Pod default/a' },
    ]);
    await expect(cluster.advanceTime(1)).rejects.toThrow('requires the option simulatedNodes');
  });

  it.each([
    [
      'a kubelet has listed Pods',
      (cluster) => listPodsAs(cluster, 'kubelet/v1.34.3 (linux/amd64)'),
    ],
    [
      'a controller manager has listed Pods',
      (cluster) => listPodsAs(cluster, 'kube-controller-manager/v1.34.3'),
    ],
    [
      'a Node has a Lease',
      (cluster) =>
        cluster.client().create({
          apiVersion: 'coordination.k8s.io/v1',
          kind: 'Lease',
          metadata: { namespace: 'kube-node-lease', name: 'real' },
        }),
    ],
  ])('logs no hint after %s', async (_, connect) => {
    const lines = [];
    const cluster = await start({ log: (line) => lines.push(line) });
    await connect(cluster);
    await cluster.client().create(pod('a'));
    expect((await cluster.client().list({ apiVersion: 'v1', kind: 'Pod' })).items).toHaveLength(1);
    expect(lines).toEqual([]);
  });

  it('names an invalid rule', async () => {
    await expect(
      start({ simulatedNodes: 1, podBehaviorRules: [{ behavior: 'up' }] }),
    ).rejects.toThrow('podBehaviorRules: rule 1: unknown behavior "up"');
  });

  it('does not run a part that --controllers disables', async () => {
    const cluster = await start({ simulatedNodes: 1, controllers: ['*', '-kubelet'] });
    await cluster.client().create(pod('web'));
    await cluster.advanceTime(0);
    expect(await cluster.client().get(pod('web'))).toMatchObject({
      spec: { nodeName: 'node-1' },
      status: { phase: 'Pending' },
    });
  });
});
