import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../cluster/index.ts';
import { testCluster } from '../../../cluster/testing/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { start } from '../../support/servers/cluster-in-process.ts';
import { pod, simulatedCluster } from '../../support/servers/reconcile.ts';
import { deployment, podTemplate, replicaSet } from '../../support/objects/workloads.ts';

const configMap = (name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });

/** Calls `write` with increasing numbers until the test ends. */
function keepWriting(write) {
  let isRunning = true;
  const loop = (async () => {
    for (let i = 0; isRunning; i++) await Promise.all([write(i), sleep(1)]);
  })();
  onTestFinished(() => ((isRunning = false), loop));
}

describe('settled() without simulated nodes', () => {
  const cluster = testCluster();

  it('waits for the built-in controllers', async () => {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', name: await cluster.newNamespace() };
    await cluster.client().delete(namespace);
    await cluster.settled();
    await expect(cluster.client().get(namespace)).rejects.toMatchObject({ code: 404 });
  });

  it('reports who keeps changing what, and omits writes that change nothing', async () => {
    const client = cluster.client('looper', ['system:masters']);
    const [counter, same] = [configMap('counter'), configMap('same')];
    await Promise.all([client.create(counter), client.create(same)]);
    keepWriting(async (i) => {
      await client.patch(counter, { data: { i: String(i) } }, { fieldManager: 'my-operator' });
      await client.patch(same, {}, { fieldManager: 'my-operator' });
    });
    await expect(cluster.settled({ timeoutMs: 200 })).rejects.toThrow(
      /^the cluster did not settle within 0.2 s\n {2}\d+ x patch ConfigMap by looper \(my-operator\): default\/counter$/m,
    );
  });

  it('ignores a client that keeps creating what exists and deleting what is gone', async () => {
    const client = cluster.client('operator', ['system:masters']);
    await client.create(configMap('present'));
    keepWriting(() =>
      Promise.allSettled([
        client.create(configMap('present')),
        client.delete(configMap('gone')),
        sleep(20),
      ]),
    );
    await cluster.eventually(() => cluster.requests({ code: [404, 409] }).length > 4);
    await expect(cluster.settled({ quietMs: '100ms', timeoutMs: '20s' })).resolves.toBeUndefined();
  });

  it('keeps waiting for a client that creates in a namespace that does not exist', async () => {
    const client = cluster.client('operator', ['system:masters']);
    const object = { ...configMap('a'), metadata: { name: 'a', namespace: 'missing' } };
    keepWriting(() => client.create(object).catch(String));
    await expect(cluster.settled({ quietMs: '5s', timeoutMs: 0 })).rejects.toThrow(
      'create ConfigMap by operator: 404',
    );
  });

  it('rejects an unknown option', async () => {
    await expect(cluster.settled({ quiet: 3000 } as never)).rejects.toThrow(
      'settled() does not take the option "quiet"; did you mean quietMs?',
    );
  });

  it('ignores Lease renewals', async () => {
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'a' } };
    await cluster.client().create(lease);
    keepWriting((i) => cluster.client().patch(lease, { spec: { leaseTransitions: i } }));
    await expect(cluster.settled({ quietMs: 50 })).resolves.toBeUndefined();
  });

  it.each([
    [500, 'settled() expects an options object, not 500'],
    [{ quietMs: -1 }, 'quietMs must be milliseconds, not -1'],
  ])('rejects the options %j', async (options, message) => {
    await expect(cluster.settled(options)).rejects.toThrow(message);
  });

  it('rejects when the cluster stops', async () => {
    const own = await startCluster();
    const settled = expect(own.settled()).rejects.toThrow('the cluster is stopped');
    await own.stop();
    await settled;
  });
});

describe('settled() with simulated nodes', () => {
  const cluster = simulatedCluster();

  it('waits for a rollout', async () => {
    const web = await cluster.client().create(deployment('web', { replicas: 5 }));
    await cluster.settled();
    expect((await cluster.client().get(web)).status.readyReplicas).toBe(5);
  });

  it('runs the timers of a duration string', async () => {
    const annotations = { 'frontdesk.test/behavior': 'crash-loop' };
    const broken = await cluster.client().create(pod('broken', {}, { annotations }));
    await cluster.advanceTime('10m');
    const { status } = await cluster.until(broken);
    expect(status.containerStatuses[0].restartCount).toBeGreaterThan(3);
  });

  it('waits only for the timers that are due within the quiet period', async () => {
    const annotations = { 'frontdesk.test/behavior': 'crash-loop' };
    await cluster.client().create(pod('broken', {}, { annotations }));
    await cluster.settled({ quietMs: 50 });
    await expect(cluster.settled({ quietMs: 11_000, timeoutMs: 0 })).rejects.toThrow(
      'due: kubelet default/broken',
    );
  });
});

describe('advanceTime() while two controllers undo each other', () => {
  /** The ReplicaSet replaces each Pod that the taint evicts. */
  async function startLoop() {
    const cluster = await start({ simulatedNodes: 1 });
    const node = { apiVersion: 'v1', kind: 'Node', name: 'node-1' };
    await cluster.client().patch(node, { spec: { taints: [{ key: 'a', effect: 'NoExecute' }] } });
    const template = podTemplate('web', { nodeName: 'node-1' });
    await cluster.client().create(replicaSet('web', { template }));
    return cluster;
  }

  it('times out, and names the writers', async () => {
    const cluster = await startLoop();
    await expect(cluster.advanceTime(1000, { timeoutMs: 500 })).rejects.toThrow(
      /^the simulated controllers were still busy after 0.5 s\n[^]* x create Pod by .*replicaset-controller/,
    );
  });

  it('rejects when the cluster stops', async () => {
    const cluster = await startLoop();
    const advancing = expect(cluster.advanceTime(1000)).rejects.toThrow('the cluster is stopped');
    await cluster.stop();
    await advancing;
  });
});

it('a cluster of startCluster has the waits of testCluster', async () => {
  const { client, until, eventually, untilGone, stop } = await start();
  const created = until(configMap('a'), undefined, '30s');
  await client().create(configMap('a'));
  expect((await created).metadata.name).toBe('a');
  await expect(untilGone(configMap('a'), '10ms')).rejects.toThrow('still there after 0.01 s');
  await expect(eventually(() => false, 10)).rejects.toThrow('the function returned false');
  await stop();
  await expect(until(configMap('a'))).rejects.toThrow('the cluster is stopped');
});
