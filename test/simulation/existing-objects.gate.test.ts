// The simulation must leave alone what it did not create.
import { createSurplusNodeRemover } from '../../simulation/node-heartbeat.ts';
import { buildNode } from '../../simulation/nodes.ts';
import { start } from '../support/servers/cluster-in-process.ts';
import { pod, reconcile, simulatedCluster, timeAt } from '../support/servers/reconcile.ts';
import { claim, summarize, volume } from '../support/objects/workloads.ts';

const storageClass = (name, metadata = {}) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name, ...metadata },
  provisioner: 'disks.example.com',
  allowVolumeExpansion: true,
});

describe('the removal of surplus Nodes', () => {
  const third = buildNode(3, timeAt(0));
  it.each([
    ['deletes a Node above the count', {}, ['delete node-3']],
    ['keeps a renamed copy of it', { name: 'large' }, []],
    ['keeps it if it is not labeled as simulated', { labels: {} }, []],
  ])('%s', (_, changes, expected) => {
    const node = { ...third, metadata: { ...third.metadata, ...changes } };
    expect(summarize(reconcile(createSurplusNodeRemover({ nodeCount: 2 }), [node]))).toEqual(
      expected,
    );
  });
});

describe('a volume that another provisioner created', () => {
  const cluster = simulatedCluster();

  it('is neither expanded nor deleted', async () => {
    const client = cluster.client();
    await client.create(storageClass('disks'));
    const spec = { storageClassName: 'disks', persistentVolumeReclaimPolicy: 'Delete' };
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'disks.example.com' };
    const disk = { ...volume('disk', '1Gi', spec), metadata: { name: 'disk', annotations } };
    await client.create(disk);
    const data = claim('data', { storageClassName: 'disks', volumeName: 'disk' });
    data.metadata.annotations = { 'volume.kubernetes.io/storage-provisioner': 'disks.example.com' };
    await client.create(data);
    await cluster.advanceTime(0);
    await client.patch(data, { spec: { resources: { requests: { storage: '2Gi' } } } });
    await cluster.advanceTime(0);
    expect((await client.get(disk)).spec.capacity).toEqual({ storage: '1Gi' });

    await client.delete(data);
    await cluster.untilGone(data);
    await cluster.advanceTime(0);
    const { metadata, status } = await client.get(disk);
    expect([metadata.deletionTimestamp, status.phase]).toEqual([undefined, 'Released']);
  });
});

it("prefers the user's default StorageClass to the simulated one", async () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const cluster = await start({ simulatedNodes: 1 });
  await cluster.client().create(storageClass('zfs', { annotations }));
  // The simulated class is the newer one if it is added to an existing data directory.
  const standard = await cluster.client().get(storageClass('standard'));
  await cluster.client().delete(standard);
  await cluster.advanceTime(5000);
  await cluster
    .client()
    .create({ ...standard, metadata: { ...standard.metadata, resourceVersion: undefined } });
  await cluster.advanceTime(0);
  expect((await cluster.client().create(claim('data'))).spec.storageClassName).toBe('zfs');
});

describe('a running Pod on a Node that is not simulated', () => {
  const cluster = simulatedCluster();
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'metal' } };
  const web = pod('web', { nodeName: 'metal' });

  it('survives if its Node registers again within 40 seconds', async () => {
    const client = cluster.client();
    await client.create(node);
    await client.create(web);
    const status = { phase: 'Running', startTime: timeAt(0) };
    await client.patch(web, { status }, { subresource: 'status' });
    await cluster.advanceTime(60_000);
    await client.delete(node);
    await cluster.advanceTime(30_000);
    await client.create(node);
    await cluster.advanceTime(60_000);
    await client.delete(node);
    await cluster.advanceTime(30_000);
    expect((await client.get(web)).status.phase).toBe('Running');

    await cluster.advanceTime(15_000);
    await expect(client.get(web)).rejects.toMatchObject({ code: 404 });
  });
});
