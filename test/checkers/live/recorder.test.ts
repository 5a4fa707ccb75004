import { startCheckedCluster } from '../../../checkers/live/checked-cluster.ts';
import { standInCrd } from '../../../checkers/live/unknown-kinds.ts';
import { until } from '../../support/until.ts';
import { deployment, service } from '../../support/objects/workloads.ts';

let cluster, client, recorder;
beforeAll(async () => {
  cluster = await startCheckedCluster({});
  client = cluster.adminClient('tester');
  ({ recorder } = cluster);
});
afterAll(() => cluster.stop());

const configMaps = { group: '', kind: 'ConfigMap' };
const configMap = (name, data = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default' },
  data,
});
const effectsOf = (record) => record.writes.map(({ effect }) => effect);

describe('ClusterRecorder', () => {
  it('keeps one record for each UID, with the effect of each write', async () => {
    await client.create(configMap('life'));
    await client.patch(configMap('life'), { data: { a: '1' } });
    await client.patch(configMap('life'), { data: { a: '1' } });
    await client.delete(configMap('life'));
    await client.create(configMap('life', { a: '2' }));
    await recorder.refresh(client);
    const records = recorder.named(configMaps, 'default', 'life');
    expect(records.map((it) => [effectsOf(it), it.latest.data, it.isGone])).toEqual([
      [['created', 'changed', 'unchanged', 'deleted'], { a: '1' }, true],
      [['created'], { a: '2' }, false],
    ]);
  });

  it('records rejected requests, dry runs and reads, but no object for them', async () => {
    await client.create(configMap('dry'), { dryRun: true });
    await expect(client.create(configMap('Bad'))).rejects.toMatchObject({ code: 422 });
    await expect(client.get(configMap('dry'))).rejects.toMatchObject({ code: 404 });
    const requests = recorder.requests.filter(({ user }) => user === 'tester').slice(-3);
    expect(requests.map(({ verb, error }) => [verb, error?.code])).toEqual([
      ['create', undefined],
      ['create', 422],
      ['get', 404],
    ]);
    expect(recorder.named(configMaps, 'default', 'dry')).toEqual([]);
  });

  it('attributes a scale to its object, and learns the new state at the next refresh', async () => {
    const created = await client.create(deployment('web', {}, { namespace: 'default' }));
    await client.subresource(created, 'scale').patch({ spec: { replicas: 4 } });
    await recorder.refresh(client);
    const record = recorder.get(created.metadata.uid);
    expect([effectsOf(record), record.latest.spec.replicas]).toEqual([['created', 'indirect'], 4]);
  });

  it('tells a custom kind from a built-in one of the same name', async () => {
    const custom = { group: 'example.com', kind: 'Service' };
    const crd = await client.create(standInCrd({ ...custom, versions: ['v1'] }));
    const metadata = { name: 'twin', namespace: 'default' };
    await client.create({ ...service('twin'), metadata });
    const twin = { apiVersion: 'example.com/v1', kind: 'Service', metadata };
    await until(() => client.create(twin).catch(() => false));
    await client.delete(crd);
    await until(() => !cluster.resources().some(({ group }) => group === custom.group));
    await recorder.refresh(client);
    const stateOf = (kind) => recorder.named(kind, 'default', 'twin').map(({ isGone }) => isGone);
    expect([stateOf(custom), stateOf({ group: '', kind: 'Service' })]).toEqual([[true], [false]]);
  });
});
