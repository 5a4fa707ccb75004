// Tests writes that would leave an object impossible to update or decode, or would drop data that
// other components depend on.
import { testCluster } from '../../../cluster/testing/index.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

it('namespaces/finalize rejects an unqualified finalizer name', async () => {
  const admin = cluster.client();
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } };
  await admin.create(namespace);
  const finalize = (...finalizers: string[]) =>
    admin.subresource(namespace, 'finalize').update({ ...namespace, spec: { finalizers } });
  await expect(finalize('mine')).rejects.toMatchObject({
    code: 422,
    message: expect.stringContaining('spec.finalizers[0]: Invalid value: "mine"'),
  });
  await finalize('kubernetes', 'example.com/mine');
  await finalize('kubernetes');
});

it('a CRD keeps storedVersions when its status is cleared', async () => {
  const admin = cluster.client();
  const schema = { openAPIV3Schema: { type: 'object' } };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'tests.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'tests', kind: 'Test' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
  await admin.create(crd);
  const written = await admin.subresource(crd, 'status').patch({ status: null });
  expect(written).toMatchObject({ status: { storedVersions: ['v1'] } });
});

it.each(['Foreground', 'Orphan'] as const)(
  'an Event is deleted immediately with propagation policy %s',
  async (policy) => {
    const admin = cluster.client();
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'e', namespace: 'default' },
    };
    await admin.create({ ...event, involvedObject: { namespace: 'default' } });
    await admin.delete(event, { propagationPolicy: policy });
    await expect(admin.get(event)).rejects.toMatchObject({ code: 404 });
  },
);

it.each([{ 'x:junk': '1' }, { 'f:data': { '.': { a: '1' }, 'f:a': {} } }])(
  'drops invalid fieldsV1 keys from client-supplied managedFields: %j',
  async (odd) => {
    const admin = cluster.client();
    const map = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'm', namespace: 'default' },
    };
    await admin.create({ ...map, data: { a: '1' } });
    const fieldsV1 = { 'f:data': { '.': {}, 'f:a': {} } };
    const entry = { manager: 'x', operation: 'Update', apiVersion: 'v1', fieldsType: 'FieldsV1' };
    const managedFields = [{ ...entry, fieldsV1: { ...fieldsV1, ...odd } }];
    const { metadata } = await admin.patch(map, { metadata: { managedFields } });
    expect(metadata.managedFields).toEqual([{ ...entry, fieldsV1 }]);
    expect(await admin.patch(map, { data: { a: '2' } })).toMatchObject({ data: { a: '2' } });
  },
);

it.each([
  '9999-12-31T23:59:59.000000-23:00',
  '0000-01-01T00:00:00.000000+23:00',
  '2026-01-01T00:00:00.000000-00:99',
])('rejects a timestamp that clients could not parse back: %s', async (renewTime) => {
  const metadata = { name: 'l', namespace: 'default' };
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
  const created = cluster.client().create({ ...lease, spec: { renewTime } });
  await expect(created).rejects.toMatchObject({ code: 400 });
});
