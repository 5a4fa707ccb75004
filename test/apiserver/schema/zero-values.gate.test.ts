// The expected results are those of kube-apiserver 1.34.3.
import { startCluster, type Cluster } from '../../../cluster/index.ts';
import { typeOf } from '../../../apiserver/schema/compile-type.ts';
import { kubernetesTypes } from '../../../apiserver/schema/type-registry.ts';
import { fillZeros } from '../../../apiserver/schema/zero-values.ts';
import { everyKind } from '../../support/objects/every-kind.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { storeAsIs } from '../rest/store-as-is.ts';

const pod = { spec: { containers: [{ name: 'p', image: 'i' }] } };
const status = { containerStatuses: [{ name: 'p' }] };
const containerStatus = {
  name: 'p',
  image: '',
  imageID: '',
  ready: false,
  restartCount: 0,
  state: {},
  lastState: {},
};

describe('zero values', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(() => cluster.stop());

  const create = (apiVersion: string, kind: string, fields = {}, name = 'a') =>
    cluster.client().create({ apiVersion, kind, metadata: { name }, ...fields });

  it('complete a patched container status and condition', async () => {
    const created = await create('v1', 'Pod', pod);
    const patch = { status: { ...status, conditions: [{ type: 'A' }] } };
    await cluster.client().patch(created, patch, { subresource: 'status' });
    expect((await cluster.client().get(created))['status']).toMatchObject({
      containerStatuses: [containerStatus],
      conditions: [{ type: 'A', status: '', lastProbeTime: null, lastTransitionTime: null }],
    });
  });

  it('give a bare Node a status that has no owner, and a bare Lease a spec', async () => {
    const node = await create('v1', 'Node');
    expect(node['status']).toMatchObject({
      daemonEndpoints: { kubeletEndpoint: { Port: 0 } },
      nodeInfo: { architecture: '', kubeletVersion: '', machineID: '' },
    });
    expect(node.metadata.managedFields).toBeUndefined();
    expect((await create('coordination.k8s.io/v1', 'Lease'))['spec']).toEqual({});
  });

  it('have an owner once they are set, also in an object of the same shape', async () => {
    const owned = async (name: string, value: number) =>
      (await create('scheduling.k8s.io/v1', 'PriorityClass', { value }, name)).metadata
        .managedFields[0].fieldsV1;
    expect(await owned('zero', 0)).not.toHaveProperty('f:value');
    expect(await owned('one', 1)).toHaveProperty('f:value');
  });

  it('depend on the requested API version of an Event', async () => {
    const created = await create('v1', 'Event', { involvedObject: { namespace: 'default' } });
    expect(created).toMatchObject({ eventTime: null, source: {}, reportingComponent: '' });
    const other = await cluster.client().get({ ...created, apiVersion: 'events.k8s.io/v1' });
    expect(other).toMatchObject({ eventTime: null, deprecatedSource: {} });
    expect(other).not.toHaveProperty('reportingController');
  });

  it('can be patched where they are null', async () => {
    const rules = [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }];
    for (const type of ['merge', 'strategic']) {
      const role = await create('rbac.authorization.k8s.io/v1', 'Role', { rules: [] }, type);
      expect(role.rules).toBeNull();
      expect((await cluster.client().patch(role, { rules }, { type })).rules).toEqual(rules);
    }
  });

  it.each(everyKind)(
    'are complete in $path, and an unchanged update writes nothing',
    async (each) => {
      const client = cluster.client();
      const apiVersion = each.path.slice(0, each.path.lastIndexOf('/'));
      const [version, group = ''] = apiVersion.split('/').reverse();
      const type = typeOf(
        kubernetesTypes.nameOf({ group, version, kind: each.kind }),
        kubernetesTypes,
      );
      await client.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'verbs' } });
      const { spec } = each.body;
      const name =
        each.kind === 'APIService'
          ? `${spec.version}.${spec.group}`
          : (each.name?.(1) ?? `in-${version}-${group.length}`);
      const metadata = { name, namespace: 'verbs' };
      const created = await client.create({ apiVersion, kind: each.kind, ...each.body, metadata });
      // The list includes the objects that the server creates by itself.
      const { items } = await client.list({ apiVersion, kind: each.kind });
      for (const object of [created, ...items]) {
        const filled = structuredClone(object);
        fillZeros(filled, type);
        expect(JSON.stringify(object)).toBe(JSON.stringify(filled));
      }
      let before;
      const after = await client.change(created, (object) => void (before = object.metadata));
      expect(after.metadata.resourceVersion).toBe(before.resourceVersion);
    },
  );
});

describe('an object that was stored without zero values', () => {
  let fixture: RestFixture;
  beforeAll(async () => {
    fixture = await new RestFixture().open();
  });
  afterAll(() => fixture.close());

  it('is served with them', async () => {
    await storeAsIs(fixture, { resource: 'pods' }, { ...pod, status }, 'old');
    const { items } = await fixture.list({ resource: 'pods' });
    expect(items[0]).toHaveProperty('status.containerStatuses', [containerStatus]);
  });

  it('keeps its generation and resourceVersion when the same manifest is sent again', async () => {
    const jobsRequest = { group: 'batch', resource: 'jobs' };
    const env = [{ name: 'A', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } }];
    const spec = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i', env }] };
    const labels = { a: 'b' };
    const template = { metadata: { labels }, spec };
    const body = {
      metadata: { name: 'old' },
      spec: { manualSelector: true, selector: { matchLabels: labels }, template },
    };
    const old = await fixture.create({ ...jobsRequest, query: 'dryRun=All', body });
    delete old.spec.template.spec.containers[0].env[0].valueFrom.resourceFieldRef.divisor;
    const { kind, apiVersion, ...stored } = old;
    const key = Buffer.from(
      fixture.deps.layout.key(fixture.resource(jobsRequest), 'default', 'old'),
    );
    const value = Buffer.from(JSON.stringify({ kind, apiVersion, ...stored }));
    const put = await fixture.store.txn({
      compare: [],
      success: [{ type: 'put', key, value }],
      failure: [],
    });
    const { object } = await fixture.request('update', { ...jobsRequest, name: 'old', body: old });
    expect(object.metadata).toMatchObject({ generation: 1, resourceVersion: String(put.revision) });
    expect(object).toHaveProperty(
      'spec.template.spec.containers.0.env.0.valueFrom.resourceFieldRef.divisor',
      '0',
    );
  });
});
