// After a storage version change, objects in the old version are still served, and a
// StorageVersionMigration rewrites them.
import { startCluster, type Cluster, type KubeObject } from '../../cluster/index.ts';
import { until } from '../support/clients/until-object.ts';
import {
  host,
  hostCrd,
  hostVersions,
  startConverter,
} from '../support/mock-servers/converted-hosts.ts';
import type { WebhookServer } from '../support/mock-servers/webhook-server.ts';

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startConverter();
  cluster = await startCluster({
    crds: hostCrd(hook),
    runtimeConfig: ['storagemigration.k8s.io/v1beta1=true'],
    featureGates: ['StorageVersionMigrator=true'],
  });
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});

const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  name: 'hosts.example.com',
};
const migrationOf = (name: string, group: string, resource: string) => ({
  apiVersion: 'storagemigration.k8s.io/v1beta1',
  kind: 'StorageVersionMigration',
  metadata: { name },
  spec: { resource: { group, resource } },
});

interface Status {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason: string;
    readonly message: string;
  }[];
  readonly storedVersions?: readonly string[];
}
// Safe because both kinds used here have this status.
const statusOf = (object: KubeObject): Status => (object['status'] ?? {}) as Status;
const stateOf = (object: KubeObject): string[] =>
  (statusOf(object).conditions ?? []).map(({ type, status }) => `${type}=${status}`);

const migrated = (name: string): Promise<KubeObject> =>
  until(cluster.client(), migrationOf(name, '', ''), (migration: KubeObject) =>
    stateOf(migration).includes('Running=False'),
  );

it('migrates objects through a conversion webhook, so that the old version can be removed', async () => {
  const admin = cluster.client();
  const old = await admin.create(host('v1', 'old', { host: 'a', port: '1' }));
  await admin.patch(crd, { spec: { versions: hostVersions('v2') } });
  const created = await admin.create(host('v2', 'new', { address: 'b:2' }));
  const stored = await admin.list({ apiVersion: 'example.com/v2', kind: 'Host' });
  expect(stored.items.map(({ apiVersion, spec }) => [apiVersion, spec])).toEqual([
    ['example.com/v2', { address: 'b:2' }],
    ['example.com/v2', { address: 'a:1' }],
  ]);
  expect(await admin.get(host('v1', 'old'))).toMatchObject({ spec: { host: 'a', port: '1' } });

  const [, v2] = hostVersions('v2');
  await expect(admin.patch(crd, { spec: { versions: [v2] } })).rejects.toThrow(
    'v1 was previously a storage version, and must remain in spec.versions until a storage migration ensures',
  );
  await admin.create(migrationOf('hosts', 'example.com', 'hosts'));
  expect(stateOf(await migrated('hosts'))).toEqual(['Running=False', 'Succeeded=True']);
  const moved = await admin.get(host('v2', 'old'));
  expect(moved.metadata.resourceVersion).not.toBe(old.metadata.resourceVersion);
  expect(moved.metadata.generation).toBe(old.metadata.generation);
  const untouched = await admin.get(host('v2', 'new'));
  expect(untouched.metadata.resourceVersion).toBe(created.metadata.resourceVersion);

  const { conditions = [], storedVersions } = statusOf(await admin.get(crd));
  expect(storedVersions).toEqual(['v2']);
  expect(conditions.at(-1)).toMatchObject({
    type: 'StorageMigrating',
    status: 'False',
    message: 'The migration has succeeded and the stored versions have been updated',
  });
  await admin.patch(crd, { spec: { versions: [v2] } });
  expect(await admin.get(host('v2', 'old'))).toMatchObject({ spec: { address: 'a:1' } });
});

it('storedVersions can be edited manually but always includes the storage version', async () => {
  const admin = cluster.client();
  const storedVersions = async (versions: readonly string[]): Promise<unknown> => {
    const patch = { status: { storedVersions: versions } };
    return statusOf(await admin.subresource(crd, 'status').patch(patch)).storedVersions;
  };
  expect(await storedVersions([])).toEqual(['v2']);
  expect(await storedVersions(['v2', 'v0'])).toEqual(['v2', 'v0']);
  await expect(admin.patch(crd, { metadata: { labels: { a: 'b' } } })).rejects.toThrow(
    'status.storedVersions[1]: Invalid value: "v0": missing from spec.versions',
  );
  expect(await storedVersions(['v2'])).toEqual(['v2']);
});

it('leaves built-in objects unchanged and fails for a resource that cannot be updated', async () => {
  const admin = cluster.client();
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { a: 'b' } };
  const before = await admin.create(map);
  await admin.create(migrationOf('maps', '', 'configmaps'));
  expect(stateOf(await migrated('maps'))).toContain('Succeeded=True');
  expect(await admin.get(map)).toEqual(before);
  await admin.create(migrationOf('reviews', 'authentication.k8s.io', 'tokenreviews'));
  const { conditions } = statusOf(await migrated('reviews'));
  expect(conditions?.at(-1)).toMatchObject({
    type: 'Failed',
    message:
      'resource "authentication.k8s.io/v1, Resource=tokenreviews" does not support discovery operations: [update patch list]',
  });
});

it('migrating a built-in resource does not affect a CRD with the same group and plural', async () => {
  const admin = cluster.client();
  const group = 'scheduling.k8s.io';
  const schema = (required: readonly string[]) => ({
    openAPIV3Schema: { type: 'object', properties: { a: { type: 'string' } }, required },
  });
  const version = { name: 'v2', served: true, storage: true, schema: schema([]) };
  const classes = {
    apiVersion: crd.apiVersion,
    kind: crd.kind,
    metadata: {
      name: `priorityclasses.${group}`,
      annotations: { 'api-approved.kubernetes.io': 'https://example.com/approved' },
    },
    spec: {
      group,
      scope: 'Cluster',
      versions: [version],
      names: { plural: 'priorityclasses', kind: 'PriorityClass' },
    },
  };
  await admin.create(classes);
  const one = { apiVersion: `${group}/v2`, kind: 'PriorityClass', metadata: { name: 'a' } };
  await until(admin, classes, (object: KubeObject) => stateOf(object).includes('Established=True'));
  await admin.create(one);
  // The existing object now fails validation, so it could not be rewritten.
  await admin.patch(classes, { spec: { versions: [{ ...version, schema: schema(['a']) }] } });
  await admin.create(migrationOf('classes', group, 'priorityclasses'));
  expect(stateOf(await migrated('classes'))).toContain('Succeeded=True');
  expect(stateOf(await admin.get(classes)).join()).not.toContain('StorageMigrating');
});

it('rejects changes to the target resource and to a terminal condition', async () => {
  const admin = cluster.client();
  const migration = migrationOf('final', '', 'secrets');
  await admin.create(migration);
  await migrated('final');
  await expect(
    admin.patch(migration, { spec: { resource: { resource: 'pods' } } }),
  ).rejects.toThrow('field is immutable');
  await expect(
    admin.subresource(migration, 'status').patch({ status: { conditions: [] } }),
  ).rejects.toThrow('Success condition cannot be set to false once it is true');
  await expect(admin.create(migrationOf('none', '', ''))).rejects.toThrow(
    'spec.resource.resource: Required value: resource is required to be set',
  );
});
