import { describe, expect, it } from '@jest/globals';
import { start } from '../../support/cluster-in-process.js';
import { eventsOf, pod, simulatedCluster } from '../../support/reconcile.js';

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
    expect(await createdMs('late')).toBeGreaterThan(Date.now() + 80_000_000);
    await cluster.reset();
    expect(await createdMs('early')).toBeLessThanOrEqual(Date.now());
  });
});

describe('the switch', () => {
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
