// Tests the per-field authorization of writes to resourceclaims/status.
import { testCluster } from '../../../../cluster/testing/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { resourceClaimStatusAuthorization } from '../../../../apiserver/admission/plugins/resource-claim-status-authorization.ts';
import { admit } from './admit.ts';
import { userOf } from '../../auth/attributes.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const rbac = 'rbac.authorization.k8s.io';
const metadata = { name: 'a', namespace: 'default' };
const claim = {
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceClaim',
  metadata,
  spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'x.y' } }] } },
};
const device = { driver: 'x.y', pool: 'p', device: 'd' };
const matchFields = [{ key: 'metadata.name', operator: 'In', values: ['n1'] }];
const allocation = {
  devices: { results: [{ request: 'r', ...device }] },
  nodeSelector: { nodeSelectorTerms: [{ matchFields }] },
};
const devices = [{ ...device, data: { a: 1 } }];

/** Grants the rules in addition to `patch` on resourceclaims/status. */
const grant = async (user: string, ...rules: object[]): Promise<void> => {
  const admin = cluster.client();
  const about = { apiVersion: `${rbac}/v1`, metadata: { name: user.replaceAll(':', '.') } };
  const apiGroups = ['resource.k8s.io'];
  const status = { resources: ['resourceclaims/status'], verbs: ['patch'] };
  await admin.create({
    ...about,
    kind: 'ClusterRole',
    rules: [status, ...rules].map((rule) => ({ apiGroups, ...rule })),
  });
  await admin.create({
    ...about,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: about.metadata.name },
    subjects: [{ kind: 'User', apiGroup: rbac, name: user }],
  });
};
const write = (user: string, status: object) =>
  cluster.client(user).subresource(claim, 'status').patch({ status });
const invalid = (why: string) => ({ code: 422, message: expect.stringContaining(why) });

it('changing status.allocation requires permission on resourceclaims/binding', async () => {
  await cluster.client().create(claim);
  await grant('anna');
  await grant('otto', { resources: ['resourceclaims/binding'], verbs: ['patch'] });
  await expect(write('anna', { allocation })).rejects.toMatchObject(
    invalid(
      'status.allocation: Forbidden: changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="patch" permission: resourceclaims.resource.k8s.io is forbidden: User "anna" cannot patch resource "resourceclaims/binding" in API group "resource.k8s.io" at the cluster scope',
    ),
  );
  await write('otto', { allocation });
  await expect(write('otto', { devices })).rejects.toMatchObject(invalid('status.devices'));
});

it('changing status.devices requires permission on the driver, for its node or any node', async () => {
  const admin = cluster.client();
  await admin.create(claim);
  await admin.subresource(claim, 'status').patch({ status: { allocation } });
  const driver = { resources: ['resourceclaims/driver'] };
  const account = 'system:serviceaccount:default:driver';
  await grant('anna', { ...driver, verbs: ['arbitrary-node:patch'], resourceNames: ['other'] });
  await grant('otto', { ...driver, verbs: ['arbitrary-node:patch'], resourceNames: ['x.y'] });
  await grant(account, { ...driver, verbs: ['associated-node:patch'], resourceNames: ['x.y'] });
  await expect(write('anna', { devices })).rejects.toMatchObject(
    invalid(
      'status.devices: Forbidden: changing status.devices requires resource="resourceclaims/driver", verb="[arbitrary-node:patch]" permission: resourceclaims.resource.k8s.io "x.y" is forbidden: User "anna" cannot arbitrary-node:patch resource "resourceclaims/driver" in API group "resource.k8s.io" in the namespace "default"',
    ),
  );
  await write('otto', { devices });
  await expect(write('anna', { devices: null })).rejects.toMatchObject(invalid('status.devices'));
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  const writeAt = async (node: string): Promise<unknown> => {
    const headers = {
      'Content-Type': 'application/merge-patch+json',
      'Impersonate-User': account,
      'Impersonate-Extra-Authentication.kubernetes.io%2Fnode-name': node,
    };
    const path = '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims/a/status';
    return (await api.send('PATCH', path, { status: { devices: null } }, { headers })).json;
  };
  expect(await writeAt('n2')).toMatchObject(invalid('verb="[arbitrary-node:patch]"'));
  expect(await writeAt('n1')).toMatchObject({ kind: 'ResourceClaim' });
  api.close();
});

describe('a status update', () => {
  const line = 'UPDATE resourceclaims.resource.k8s.io/status';
  const allocated = (...list) => ({ allocation, devices: list });
  const similar = [
    device,
    ...['driver', 'pool', 'device', 'shareID'].map((field) => ({ ...device, [field]: 'other' })),
  ];

  it.each([
    ['allocates', undefined, { allocation }, ['update binding /']],
    [
      'reserves',
      { allocation },
      { allocation, reservedFor: [{ name: 'a' }] },
      ['update binding /'],
    ],
    ['deallocates', allocated(device), undefined, ['update binding /']],
    ['reorders similar devices', allocated(...similar), allocated(...similar.toReversed()), []],
    [
      'replaces a driver',
      allocated({ driver: 'a' }),
      allocated(device),
      ['arbitrary-node:update driver shop/a', 'arbitrary-node:update driver shop/x.y'],
    ],
  ])('that %s checks the permissions for its changes', async (_, before, status, expected) => {
    const checks = [];
    function authorize({ verb, resource: { subresource, namespace, name } }) {
      checks.push(`${verb} ${subresource} ${namespace}/${name}`);
      return { allowed: true };
    }
    const verdict = await admit(resourceClaimStatusAuthorization({ authorize }), line, {
      oldObject: { status: before },
      object: { status },
    });
    expect([verdict, checks]).toEqual(['admitted', expected]);
  });

  it.each([
    [{ reason: '' }, ''],
    [{ reason: 'why' }, ': why'],
    [{ reason: 'why', error: 'down' }, ': down: why'],
  ])('that is denied with %j reports the first verb', async (decision, suffix) => {
    const user = userOf('system:serviceaccount:shop:a', [], {
      extra: { 'authentication.kubernetes.io/node-name': ['n1'] },
    });
    const verdict = await admit(
      resourceClaimStatusAuthorization({ authorize: () => decision }),
      line,
      { user, oldObject: { status: allocated() }, object: { status: allocated(device) } },
    );
    expect(verdict).toContain('verb="[associated-node:update arbitrary-node:update]"');
    expect(verdict).toMatch(
      new RegExp(`^status.devices: .* cannot associated-node:update .* "shop"${suffix}$`),
    );
  });
});
