// Tests the OwnerReferencesPermissionEnforcement admission plugin.
import { testCluster } from '../../../../../cluster/testing/index.ts';
import { optionalPlugins } from '../../../../../apiserver/admission/plugins/optional/optional-plugins.ts';
import { admit, builtInRegistry, permitting } from '../admit.ts';

const cluster = testCluster(
  {
    controllers: ['*', '-garbage-collector'],
    enableAdmissionPlugins: ['OwnerReferencesPermissionEnforcement'],
  },
  { afterAll, beforeAll, beforeEach },
);

const rbac = 'rbac.authorization.k8s.io';
const maps = { apiGroups: [''], resources: ['configmaps'] };
const write = ['get', 'create', 'update', 'patch'];

/** RBAC rules by user name. */
const rulesByUser = {
  writer: [{ ...maps, verbs: write }],
  owner: [
    { ...maps, verbs: [...write, 'delete'] },
    {
      apiGroups: [''],
      resources: ['secrets/finalizers'],
      verbs: ['update'],
      resourceNames: ['mine'],
    },
  ],
};

beforeEach(async () => {
  const admin = cluster.client();
  for (const [name, rules] of Object.entries(rulesByUser)) {
    const kinds = { apiVersion: `${rbac}/v1`, metadata: { name } };
    await admin.create({ ...kinds, kind: 'ClusterRole', rules });
    await admin.create({
      ...kinds,
      kind: 'ClusterRoleBinding',
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name },
      subjects: [{ kind: 'User', apiGroup: rbac, name }],
    });
  }
});

const secret = (name: string, blockOwnerDeletion = true) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  name,
  uid: `uid-of-${name}`,
  ...(blockOwnerDeletion && { blockOwnerDeletion }),
});
const unserved = { ...secret('a'), apiVersion: 'x.example/v1', kind: 'Nix' };

const create = (user: keyof typeof rulesByUser | undefined, ...ownerReferences: object[]) =>
  cluster
    .client(user)
    .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', ownerReferences } });
const change = (user: keyof typeof rulesByUser, ...ownerReferences: object[]) =>
  cluster
    .client(user)
    .patch({ apiVersion: 'v1', kind: 'ConfigMap', name: 'a' }, { metadata: { ownerReferences } });

const forbidden = (why: string) => ({
  code: 403,
  reason: 'Forbidden',
  message: `configmaps "a" is forbidden: ${why}`,
});
const noDeletion = forbidden("cannot set an ownerRef on a resource you can't delete: , <nil>");
const noFinalizers = forbidden(
  "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: , <nil>",
);
const noKind = forbidden(
  'cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion x.example/v1 Kind Nix: no matches for kind "Nix" in version "x.example/v1"',
);

describe('a new object', () => {
  it('may have any owner if blockOwnerDeletion is not set', async () => {
    const nonBlocking = { ...unserved, blockOwnerDeletion: false };
    expect(await create('writer', secret('other', false), nonBlocking)).toBeDefined();
  });

  it('may set blockOwnerDeletion only if its creator can update the finalizers of the owner', async () => {
    await expect(create('writer', secret('mine'))).rejects.toMatchObject(noFinalizers);
    await expect(create('owner', secret('mine'), secret('b'))).rejects.toMatchObject(noFinalizers);
    expect(await create('owner', secret('mine'))).toBeDefined();
  });

  it('is rejected with the error for the first offending owner reference', async () => {
    await expect(create('writer', secret('b'), unserved)).rejects.toMatchObject(noFinalizers);
    await expect(create('writer', unserved, secret('b'))).rejects.toMatchObject(noKind);
  });
});

describe('an existing object', () => {
  it('can have its owners changed only by a user who can delete it', async () => {
    await create(undefined, secret('b', false));
    await expect(change('writer')).rejects.toMatchObject(noDeletion);
    await expect(change('writer', secret('c', false))).rejects.toMatchObject(noDeletion);
    expect(await change('writer', secret('b', false))).toBeDefined();
    expect(await change('owner', secret('c', false))).toBeDefined();
  });

  it('needs finalizer permission only for newly blocking owner references', async () => {
    await create(undefined, secret('b'));
    expect(await change('owner', secret('c', false), secret('b'))).toBeDefined();
    await expect(change('owner', secret('c'), secret('b'))).rejects.toMatchObject(noFinalizers);
  });
});

const ownedBy = (...owners) => ({ metadata: { ownerReferences: owners } });

it.each([
  ['CREATE pods', { object: ownedBy(secret('b')) }, ['update secrets/finalizers shop/b']],
  [
    'CREATE pods',
    { object: ownedBy({ ...secret('b'), kind: 'Node' }) },
    ['update nodes/finalizers b'],
  ],
  ['CREATE pods', { object: ownedBy(unserved) }, ['update *.*/finalizers *']],
  [
    'UPDATE nodes',
    { namespace: undefined, oldObject: ownedBy(secret('b', false)), object: ownedBy(secret('b')) },
    ['delete nodes a', 'update secrets/finalizers b'],
  ],
  ['UPDATE pods', { oldObject: {}, object: ownedBy() }, []],
  ['UPDATE pods', { oldObject: ownedBy(), object: {} }, []],
])('%s with %j needs exactly %j', async (line, fields, permissions) => {
  const run = (granted) =>
    admit(
      optionalPlugins.OwnerReferencesPermissionEnforcement({
        authorizer: permitting(...granted),
        resources: builtInRegistry,
      }),
      line,
      fields,
    );
  expect(await run(permissions)).toBe('admitted');
  for (const index of permissions.keys())
    expect(await run(permissions.toSpliced(index, 1))).toContain('cannot set');
});
