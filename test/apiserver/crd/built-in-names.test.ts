import { testCluster } from '../../../cluster/testing/index.ts';

// A CRD that reuses the names of a built-in resource or of another CRD must not affect it.
describe('built in names', () => {
  const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

  const rbac = 'rbac.authorization.k8s.io';
  const roles = { apiVersion: `${rbac}/v1`, kind: 'ClusterRole' };
  const bindings = { apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding' };
  const eve = { kind: 'User', apiGroup: rbac, name: 'eve' };

  const makeCrd = (plural: string, group: string, kind: string, properties: object = {}) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      annotations: { 'api-approved.kubernetes.io': 'https://example.com/approved' },
    },
    spec: {
      group,
      scope: 'Cluster',
      names: { plural, kind },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties } },
        },
      ],
    },
  });
  const isEstablished = ({ status }: { status?: { conditions?: { type: string }[] } }): unknown =>
    status?.conditions?.some(({ type }) => type === 'Established');

  it('deleting a CRD named after a built-in resource keeps the built-in objects', async () => {
    const admin = cluster.client();
    const before = (await admin.list(roles)).items.length;
    const created = await admin.create(makeCrd('clusterroles', rbac, 'ClusterRole'));
    await cluster.until(created, isEstablished);
    await admin.delete(created);
    await cluster.untilGone(created);
    expect((await admin.list(roles)).items).toHaveLength(before);
  });

  it('a CRD does not override the schema of a built-in type', async () => {
    const admin = cluster.client();
    const subject = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const subjects = { type: 'array', items: subject, default: [eve] };
    const created = makeCrd('others', 'rbac.api.k8s.io', 'ClusterRoleBinding', { subjects });
    await cluster.until(await admin.create(created), isEstablished);
    const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' };
    const binding = await admin.create({ ...bindings, metadata: { name: 'later' }, roleRef });
    expect(binding).not.toHaveProperty('subjects');
  });

  it('a CRD whose acceptedNames claim the plural of another CRD does not replace it', async () => {
    const admin = cluster.client();
    const group = 'example.com';
    const first = await admin.create(makeCrd('widgets', group, 'Widget'));
    await cluster.until(first, isEstablished);
    const second = await admin.create(makeCrd('gadgets', group, 'Gadget'));
    await cluster.until(second, isEstablished);
    const widget = { apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: 'one' } };
    await admin.create(widget);
    const status = { acceptedNames: { plural: 'widgets' } };
    await admin.subresource(second, 'status').patch({ status });
    expect((await admin.get(widget)).metadata.name).toBe('one');
    await admin.delete(second);
    await cluster.untilGone(second);
    expect((await admin.get(widget)).metadata.name).toBe('one');
  });

  it('a CRD whose acceptedNames claim the kind of another CRD does not override its schema', async () => {
    const admin = cluster.client();
    const group = 'example.com';
    const crdWithSizeType = (plural: string, kind: string, type: string) =>
      makeCrd(plural, group, kind, { size: { type } });
    const first = await admin.create(crdWithSizeType('widgets', 'Widget', 'string'));
    await cluster.until(first, isEstablished);
    const second = await admin.create(crdWithSizeType('gadgets', 'Gadget', 'integer'));
    await cluster.until(second, isEstablished);
    const status = { acceptedNames: { kind: 'Widget', listKind: 'WidgetList' } };
    await admin.subresource(second, 'status').patch({ status });
    const widget = (name: string) => ({
      apiVersion: `${group}/v1`,
      kind: 'Widget',
      metadata: { name },
      size: 'large',
    });
    expect(await admin.create(widget('meanwhile'))).toMatchObject({ size: 'large' });
    const hasOwnKind = (object: { status?: { acceptedNames?: { kind: string } } }): unknown =>
      object.status?.acceptedNames?.kind === 'Gadget';
    await cluster.until(second, hasOwnKind);
    expect(await admin.create(widget('later'))).toMatchObject({ size: 'large' });
  });
});

// In the Kubernetes storage layout, APIServices and CRDs are stored under the key prefix that a CRD
// of the same name would use for its custom resources.
describe('storage keys', () => {
  const cluster = testCluster({ storageLayout: 'kubernetes' }, { afterAll, beforeAll, beforeEach });

  const makeCrd = (plural: string, group: string, kind: string) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      annotations: { 'api-approved.kubernetes.io': 'https://example.com/approved' },
    },
    spec: {
      group,
      scope: 'Cluster',
      names: { plural, kind },
      versions: [
        {
          name: 'v2',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object' } },
        },
      ],
    },
  });
  const isEstablished = ({ status }: { status?: { conditions?: { type: string }[] } }): unknown =>
    status?.conditions?.some(({ type }) => type === 'Established');

  it.each([
    ['apiservices', 'apiregistration.k8s.io', 'APIService'],
    ['customresourcedefinitions', 'apiextensions.k8s.io', 'CustomResourceDefinition'],
  ])('a CRD named %s.%s does not share storage with the built-in resource', async (...names) => {
    const admin = cluster.client();
    const [, group, kind] = names;
    const bystander = await admin.create(makeCrd('widgets', 'example.com', 'Widget'));
    await cluster.until(bystander, isEstablished);
    const created = await admin.create(makeCrd(...names));
    await cluster.until(created, isEstablished);
    const builtIn = { apiVersion: `${group}/v1`, kind };
    const before = (await admin.list(builtIn)).items.map(({ metadata }) => metadata.name);
    await admin.create({ apiVersion: `${group}/v2`, kind, metadata: { name: 'other' } });
    await expect(admin.get({ ...builtIn, name: 'other' })).rejects.toThrow('not found');
    await admin.delete(created);
    await cluster.untilGone(created);
    const left = (await admin.list(builtIn)).items.map(({ metadata }) => metadata.name);
    const ownNames = [created.metadata.name, `v2.${group}`];
    expect(left).toEqual(expect.arrayContaining(before.filter((name) => !ownNames.includes(name))));
  });
});
