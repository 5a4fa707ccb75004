// Tests that a controller's change of a custom resource's metadata loses none of its stored fields.
import { configMap, namespace } from '../support/objects/objects.ts';
import { dependentOf, held, widget, widgetCrd } from '../support/objects/owners.ts';
import { openFixture } from './restart-fixture.ts';

const objectOf = (properties) => ({ type: 'object', properties });
const version = (name, fields, options) => {
  const items = objectOf(Object.fromEntries(fields.map((field) => [field, { type: 'string' }])));
  const openAPIV3Schema = objectOf({ disks: { type: 'array', items } });
  return { name, served: true, storage: false, schema: { openAPIV3Schema }, ...options };
};
const narrow = (name, options) => version(name, ['size'], options);
const wide = (name, options) => version(name, ['size', 'backup'], options);
const storage = { storage: true };
const disks = [{ backup: 'daily', size: 'small' }];

/** The collector first sees the Widget in v1. It gains a field in v2, and then the CRD changes. */
async function open(spec, firstVersion = narrow) {
  const fixture = await openFixture();
  const { client } = fixture;
  async function changeCrd(changes) {
    await client.patch(widgetCrd, { spec: changes }, { type: 'merge' });
    await fixture.settle(0);
  }
  await client.create(widgetCrd);
  await client.create(namespace('shop'));
  await changeCrd({ versions: [firstVersion('v1', storage)] });
  const owner = await client.create(configMap('owner', {}, { namespace: 'shop' }));
  const child = await client.create(
    widget('a', { namespace: 'shop', ...dependentOf(owner), ...held }),
  );
  await changeCrd({ versions: [firstVersion('v1'), wide('v2', storage)] });
  await client.patch({ ...child, apiVersion: 'example.com/v2' }, { disks }, { type: 'merge' });
  await changeCrd(spec);
  const readStored = async () => (await fixture.storedObjects()).get('example.com/widgets/shop/a');
  return { fixture, client, owner, readStored };
}

const newStorageVersion = { versions: [narrow('v1'), wide('v2'), narrow('v3', storage)] };
const newPreferredVersion = { versions: [narrow('v1'), wide('v2', storage), narrow('v3')] };
const deadWebhook = {
  strategy: 'Webhook',
  webhook: {
    conversionReviewVersions: ['v1'],
    clientConfig: { service: { namespace: 'default', name: 'none' } },
  },
};

describe.each([
  ['the first version lacks it', {}],
  ['the preferred version lacks it', newPreferredVersion],
  ['the new storage version lacks it', newStorageVersion],
  [
    'no served version has it',
    { versions: [narrow('v1'), wide('v2', { ...storage, served: false })] },
  ],
  ['its schema has lost it', { versions: [narrow('v1'), narrow('v2', storage)] }],
  ['the conversion webhook is down', { ...newPreferredVersion, conversion: deadWebhook }],
])('a stored field stays if %s', (_, spec) => {
  it.each([
    ['orphaning', (client, owner) => client.delete(owner, { propagationPolicy: 'Orphan' })],
    ['garbage collection', (client, owner) => client.delete(owner)],
    ['the deletion of the namespace', (client) => client.delete(namespace('shop'))],
    ['the deletion of the CRD', (client) => client.delete(widgetCrd)],
  ])('during %s', async (name, act) => {
    const { fixture, client, owner, readStored } = await open(spec);
    await act(client, owner);
    await fixture.settle(0);
    const stored = await readStored();
    expect(stored).toMatchObject({ apiVersion: 'example.com/v2', disks });
    if (name === 'orphaning') expect(stored.metadata).not.toHaveProperty('ownerReferences');
    else expect(stored.metadata).toHaveProperty('deletionTimestamp');
  });
});

it('writes the new storage version if that has all stored fields', async () => {
  const { fixture, client, owner, readStored } = await open({
    versions: [narrow('v1'), wide('v2'), wide('v3', storage)],
  });
  await client.delete(owner, { propagationPolicy: 'Orphan' });
  await fixture.settle(0);
  expect(await readStored()).toMatchObject({ apiVersion: 'example.com/v3', disks });
});

it('migrates an object that a controller has left in its version since the migration began', async () => {
  const { fixture, client, owner, readStored } = await open(newStorageVersion);
  await client.delete(owner, { propagationPolicy: 'Orphan' });
  await fixture.settle(0);
  fixture.stop();
  const migration = await client.create({
    apiVersion: 'storagemigration.k8s.io/v1',
    kind: 'StorageVersionMigration',
    metadata: { name: 'widgets' },
    spec: { resource: { group: 'example.com', resource: 'widgets' } },
  });
  const status = { resourceVersion: owner.metadata.resourceVersion };
  await client.patch(migration, { status }, { type: 'merge', subresource: 'status' });
  await fixture.restart();
  expect((await readStored()).apiVersion).toBe('example.com/v3');
});

it.each([
  ['a default', { properties: { tier: { type: 'string', default: 'gold' } } }],
  ['a required field', { required: ['tier'], properties: { tier: { type: 'string' } } }],
  ['another type', { properties: { disks: { type: 'string' } } }],
  ['a rule', { 'x-kubernetes-validations': [{ rule: 'size(self.disks) > 1' }] }],
])(
  'orphaning keeps the fields and their managers if the new storage version has %s',
  async (_, schema) => {
    const v3 = wide('v3', storage);
    const { openAPIV3Schema: root } = v3.schema;
    Object.assign(root, schema, { properties: { ...root.properties, ...schema.properties } });
    const { fixture, client, owner, readStored } = await open(
      { versions: [wide('v1'), wide('v2'), v3] },
      wide,
    );
    await client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle(0);
    const stored = await readStored();
    expect([stored.disks, stored.tier]).toEqual([disks, undefined]);
    expect(stored.metadata).not.toHaveProperty('ownerReferences');
    expect(stored.metadata.managedFields).toContainEqual(
      expect.objectContaining({ fieldsV1: { 'f:disks': {} } }),
    );
  },
);

it.each([
  ["Go's form", String.raw`[{"10":"a\u0026b","9":"c"}]`, String.raw`[{"10":"a\u0026b","9":"c"}]`],
  [
    'the form of 0.8.0',
    '[{"size":"a&b","backup":"daily"}]',
    String.raw`[{"backup":"daily","size":"a\u0026b"}]`,
  ],
])(
  "orphaning keeps unknown fields that are stored in %s, with Go's bytes",
  async (_, text, expected) => {
    const { fixture, client, owner, readStored } = await open(newStorageVersion);
    const path = 'example.com/widgets/shop/a';
    await fixture.writeKey(
      path,
      JSON.stringify(await readStored()).replace(JSON.stringify(disks), text),
    );
    await client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle(0);
    const { kvs } = await fixture.rest.store.range({ key: Buffer.from(`/registry/${path}`) });
    expect(Buffer.from(kvs[0].value).toString()).toContain(`"disks":${expected}`);
    expect((await readStored()).metadata).not.toHaveProperty('ownerReferences');
  },
);
