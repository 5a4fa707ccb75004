// Tests DRA admin access and the status validation of ResourceClaims.
import { testCluster } from '../../../../cluster/testing/index.ts';
import { draAdminAccess } from '../../../../apiserver/admission/plugins/dra-admin-access.ts';
import { lookupsOf, runAdmission } from './admit.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const apiVersion = 'resource.k8s.io/v1';
const metadata = { name: 'a', namespace: 'default' };
const request = (name: string, more: object = {}) => ({
  name,
  exactly: { deviceClassName: 'example.com', ...more },
});
const claim = (...requests: object[]) => ({
  apiVersion,
  kind: 'ResourceClaim',
  metadata,
  spec: { devices: { requests } },
});
const invalidAt = (field: string) => ({
  code: 422,
  message: expect.stringContaining(
    `${field}.adminAccess: Forbidden: admin access to devices requires the \`resource.kubernetes.io/admin-access: true\` label on the containing namespace`,
  ),
});

it('allows adminAccess only in a namespace with the admin-access label', async () => {
  const admin = cluster.client();
  const adminClaim = claim(request('a'), request('b', { adminAccess: true }));
  const template = {
    ...adminClaim,
    kind: 'ResourceClaimTemplate',
    spec: { spec: adminClaim.spec },
  };
  for (const object of [adminClaim, template])
    await expect(admin.create(object)).rejects.toMatchObject(invalidAt('spec.devices.requests[1]'));
  const plain = await admin.create(claim(request('a')));
  const device = { request: 'a', driver: 'example.com', pool: 'p', device: 'd', adminAccess: true };
  const allocated = { status: { allocation: { devices: { results: [device] } } } };
  const status = admin.subresource(plain, 'status');
  await expect(status.patch(allocated)).rejects.toMatchObject(
    invalidAt('status.allocation.devices.results[0]'),
  );
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } };
  const label = (value: string | null) =>
    admin.patch(namespace, {
      metadata: { labels: { 'resource.kubernetes.io/admin-access': value } },
    });
  await label('true');
  expect(await status.patch(allocated)).toBeDefined();
  expect(await admin.create(template)).toBeDefined();
  // An existing allocation stays valid after the label is removed.
  await label(null);
  const used = { status: { reservedFor: [{ resource: 'pods', name: 'x', uid: '1' }] } };
  expect(await status.patch(used)).toBeDefined();
});

it('does not grant adminAccess through a spec update or a status sent to the main resource', async () => {
  const admin = cluster.client();
  const result = { request: 'a', driver: 'example.com', pool: 'p', device: 'd' };
  const allocation = { devices: { results: [{ ...result, adminAccess: true }] } };
  const plain = await admin.create({ ...claim(request('a')), status: { allocation } });
  expect(plain['status']).toEqual({});
  expect((await admin.patch(plain, { status: { allocation } }))['status']).toEqual({});
  const adminClaim = claim(request('a', { adminAccess: true }));
  const immutable = { code: 422, message: expect.stringMatching(/spec: .*: field is immutable$/) };
  await expect(admin.patch(plain, { spec: adminClaim.spec })).rejects.toMatchObject(immutable);
  const kind = 'ResourceClaimTemplate';
  const spec = { spec: plain['spec'] };
  const template = await admin.create({ apiVersion, kind, metadata, spec });
  await expect(admin.patch(template, { spec: { spec: adminClaim.spec } })).rejects.toMatchObject(
    immutable,
  );
});

it('keeps the allocation of a ResourceClaim while it is reserved', async () => {
  const admin = cluster.client();
  const status = admin.subresource(await admin.create(claim(request('a'))), 'status');
  const allocated = (device: string, name = 'a') => ({
    allocation: { devices: { results: [{ request: name, driver: 'x.y', pool: 'p', device }] } },
  });
  const reservedFor = [{ resource: 'pods', name: 'x', uid: '1' }];
  const refused = (change: object, why: string) =>
    expect(status.patch({ status: change })).rejects.toMatchObject({
      code: 422,
      message: expect.stringContaining(why),
    });
  const unused = 'status.reservedFor: Forbidden: may not be specified when `allocated` is not set';
  await refused({ reservedFor }, unused);
  await refused(allocated('d', 'b'), 'must be the name of a request in the claim');
  await status.patch({ status: { ...allocated('d'), reservedFor } });
  await refused(allocated('e'), 'status.allocation: Invalid value');
  await refused({ allocation: null }, unused);
  await status.patch({ status: { allocation: null, reservedFor: null } });
});

it('drops the status of a device when it is deallocated', async () => {
  const admin = cluster.client();
  const status = admin.subresource(await admin.create(claim(request('a'))), 'status');
  const device = (name: string) => ({ driver: 'x.y', pool: 'p', device: name });
  const allocated = (...names: string[]) => ({
    allocation: { devices: { results: names.map((name) => ({ request: 'a', ...device(name) })) } },
  });
  const devices = [device('d')];
  const refused = {
    code: 422,
    message: expect.stringMatching(
      /status\.devices\[0\]: .*: must be an allocated device in the claim$/,
    ),
  };
  await expect(status.patch({ status: { devices } })).rejects.toMatchObject(refused);
  await status.patch({ status: { ...allocated('d', 'e'), devices } });
  const free = await status.patch({ status: { allocation: null } });
  expect(free['status']).toEqual({});
  await expect(status.patch({ status: { ...allocated('e'), devices } })).rejects.toMatchObject(
    refused,
  );
});

const adminSpec = { spec: { devices: { requests: [{ adminAccess: true }] } } };
const adminStatus = { status: { allocation: { devices: { results: [{ adminAccess: true }] } } } };

it.each([
  ['CREATE resourceclaims.resource.k8s.io', adminSpec, 'spec.devices.requests[0]'],
  [
    'CREATE resourceclaimtemplates.resource.k8s.io',
    { spec: adminSpec },
    'spec.devices.requests[0]',
  ],
  [
    'UPDATE resourceclaims.resource.k8s.io/status',
    adminStatus,
    'status.allocation.devices.results[0]',
  ],
])(
  '%s with adminAccess depends on the label only when it is first written',
  async (line, fields, path) => {
    const labels = { 'resource.kubernetes.io/admin-access': 'true' };
    const plugin = draAdminAccess(
      lookupsOf({ 'namespaces/infra': { metadata: { labels } } }).getEntry,
    );
    const object = { metadata, ...fields };
    const run = (more) => runAdmission(plugin, line, { object, ...more });
    expect((await run()).error).toMatchObject({ ...invalidAt(path), details: { name: 'a' } });
    expect((await run({ namespace: 'infra' })).inputs).toEqual(['namespaces/infra']);
    expect((await run({ operation: 'UPDATE', oldObject: object })).inputs).toEqual([]);
  },
);
