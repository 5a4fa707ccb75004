// Tests multi-version CRDs: one stored object is pruned and defaulted for each version on read.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { serveCrds } from '../../../apiserver/crd/crd-serving.ts';
import { range } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import type { TestRequest } from '../../support/servers/rest-fixture.ts';
import { crd, CrdFixture, specOf, type CrdVersionOptions } from '../../controllers/crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
});
afterEach(() => fixture.close());

const touch = async (name: string): Promise<JsonObject> => {
  const contentType = 'application/merge-patch+json';
  return (await fixture.request('patch', { ...fixture.widget(name), body: {}, contentType }))
    .object;
};

describe('CRD versions', () => {
  const properties = { a: { type: 'string' }, b: { type: 'string' } };
  const narrow = specOf({ a: { type: 'string' } });

  it('share their objects, each pruned by its own schema', async () => {
    await fixture.createCrd(crd([{ schema: specOf(properties) }, { name: 'v2', schema: narrow }]));
    await fixture.create(fixture.widget('x', { a: '1', b: '2' }));
    const read = await fixture.get(fixture.widget('x', {}, 'v2'));
    expect(read).toMatchObject({ apiVersion: 'example.com/v2', spec: { a: '1' } });
    expect(read['spec']).not.toHaveProperty('b');
    expect((await fixture.get(fixture.widget('x')))['spec']).toEqual({ a: '1', b: '2' });
    const created = await fixture.create(fixture.widget('y', { a: '3' }, 'v2'));
    expect(created.apiVersion).toBe('example.com/v2');
    expect((await fixture.list(fixture.widget('x'))).items.map((item) => item.apiVersion)).toEqual([
      'example.com/v1',
      'example.com/v1',
    ]);
  });

  it('keep old objects readable after a storage version change, and migrate them on write', async () => {
    const both = [
      { name: 'v1', schema: specOf(properties) },
      { name: 'v2', schema: specOf(properties) },
    ];
    await fixture.createCrd(crd(both));
    const { metadata } = await fixture.create(fixture.widget('x', { a: '1' }));
    const moved = both.map((version) => ({ ...version, storage: version.name === 'v2' }));
    await fixture.patchCrd('widgets.example.com', { versions: crd(moved).spec['versions'] });
    expect((await fixture.crd('widgets.example.com'))['status']).toMatchObject({
      storedVersions: ['v1', 'v2'],
    });
    expect(await fixture.get(fixture.widget('x'))).toMatchObject({ apiVersion: 'example.com/v1' });
    const untouched = await touch('x');
    expect((untouched['metadata'] as JsonObject)['resourceVersion']).not.toBe(
      metadata.resourceVersion,
    );
    const again = await touch('x');
    expect(again).toEqual(untouched);
  });

  it('increment the generation if a write from the cache stores a new default', async () => {
    await fixture.close();
    fixture = await new CrdFixture(undefined, undefined, {}, { isExternal: true }).open();
    const withDefault = specOf({ ...properties, b: { type: 'string', default: 'fast' } });
    const both = [
      { name: 'v1', schema: specOf(properties) },
      { name: 'v2', schema: withDefault },
    ];
    await fixture.createCrd(crd(both));
    await fixture.create(fixture.widget('x', { a: '1' }));
    const moved = both.map((version) => ({ ...version, storage: version.name === 'v2' }));
    await fixture.patchCrd('widgets.example.com', { versions: crd(moved).spec['versions'] });
    const widget = fixture.widget('x', {}, 'v2');
    expect((await fixture.get(widget))['spec']).toEqual({ a: '1' });
    const { object } = await fixture.request('patch', {
      ...widget,
      body: { metadata: { labels: { a: 'b' } } },
      contentType: 'application/merge-patch+json',
    });
    expect(object).toMatchObject({ metadata: { generation: 2 }, spec: { a: '1', b: 'fast' } });
  });

  it('that are not served are not found', async () => {
    await fixture.createCrd(crd([{}, { name: 'v2', served: false }]));
    expect(fixture.deps.resources.find('example.com', 'v2', 'widgets')).toBeUndefined();
    expect(fixture.deps.types.has('com.example.v2.Widget')).toBe(true);
  });

  it('apply a new default to existing objects on read', async () => {
    await fixture.createCrd(crd([{ schema: specOf({ a: { type: 'string' } }) }]));
    await fixture.create(fixture.widget('old', {}));
    const schema = specOf({ a: { type: 'string', default: 'A' } });
    await fixture.patchCrd('widgets.example.com', {
      versions: crd([{ schema }]).spec['versions'],
    });
    expect((await fixture.get(fixture.widget('old')))['spec']).toEqual({ a: 'A' });
    await fixture.create(fixture.widget('new', {}));
    await fixture.patchCrd('widgets.example.com', {
      versions: crd([{ schema: specOf({ a: { type: 'string' } }) }]).spec['versions'],
    });
    expect((await fixture.get(fixture.widget('new')))['spec']).toEqual({ a: 'A' });
    expect((await fixture.get(fixture.widget('old')))['spec']).toEqual({});
  });

  it('allow metadata-only updates after the schema becomes stricter', async () => {
    const strict = { schema: specOf({ a: { type: 'string', maxLength: 1 } }) };
    await fixture.createCrd(crd([{ schema: narrow }]));
    await fixture.create(fixture.widget('old', { a: 'long' }));
    await fixture.patchCrd('widgets.example.com', crd([strict]).spec);
    const contentType = 'application/merge-patch+json';
    const change = (body: JsonObject) => ({ ...fixture.widget('old'), contentType, body });
    const labelled = await fixture.request('patch', change({ metadata: { labels: { b: 'c' } } }));
    expect(labelled.object.metadata.labels).toEqual({ b: 'c' });
    const rejection = await fixture.refusal('patch', change({ spec: { a: 'other' } }));
    expect(rejection.message).toContain('spec.a: Too long');
  });

  it('apply the defaults of the stored version, not of the requested one', async () => {
    const versions = (a: JsonObject): CrdVersionOptions[] => [
      { name: 'v1', schema: specOf({ a: { type: 'string', ...a } }) },
      {
        name: 'v2',
        schema: specOf({ a: { type: 'string' }, b: { type: 'string', default: 'B' } }),
      },
    ];
    await fixture.createCrd(crd(versions({})));
    await fixture.create(fixture.widget('old', {}));
    await fixture.patchCrd('widgets.example.com', {
      versions: crd(versions({ default: '' })).spec['versions'],
    });
    expect((await fixture.get(fixture.widget('old', {}, 'v2')))['spec']).toEqual({ a: '' });
    expect((await fixture.list(fixture.widget('old', {}, 'v1'))).items[0]?.['spec']).toEqual({
      a: '',
    });
  });

  it('persist only the fields in the schema of the storage version', async () => {
    await fixture.createCrd(crd([{ schema: narrow }, { name: 'v2', schema: specOf(properties) }]));
    const created = await fixture.create(fixture.widget('x', { a: '1', b: '2' }, 'v2'));
    expect(created['spec']).toEqual({ a: '1' });
    const { kvs } = await fixture.store.range({
      key: Buffer.from('/registry/example.com/widgets/default/x'),
    });
    expect(Buffer.from(kvs[0]!.value).toString()).not.toContain('"b"');
  });

  it('prune and default malformed objects written directly to the store', async () => {
    const template = {
      type: 'object',
      'x-kubernetes-embedded-resource': true,
      'x-kubernetes-preserve-unknown-fields': true,
    };
    const schema = specOf({ a: { type: 'string' }, n: { type: 'integer', default: 7 }, template });
    await fixture.createCrd(crd([{ schema }]));
    const metadata = { labels: { good: 'x', bad: 42 }, annotations: 7, finalizers: [1], name: 'x' };
    const stored = {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { namespace: 'default', generation: null, ...metadata },
      spec: { a: '1', z: 1, template: { apiVersion: 'v1', kind: 'Pod', metadata } },
      other: true,
    };
    await fixture.store.txn({
      compare: [],
      success: [
        {
          type: 'put',
          key: Buffer.from('/registry/example.com/widgets/default/x'),
          value: Buffer.from(JSON.stringify(stored)),
        },
      ],
      failure: [],
    });
    const read = await fixture.get(fixture.widget('x'));
    expect(read).toEqual({
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: {
        name: 'x',
        namespace: 'default',
        generation: 1,
        resourceVersion: read.metadata.resourceVersion,
      },
      spec: {
        a: '1',
        n: 7,
        template: {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: 'x' },
        },
      },
    });
    expect((await fixture.list(fixture.widget('x'))).items).toEqual([read]);
  });

  it('prune unknown metadata fields from the defaults of embedded resources', async () => {
    const embedded = { type: 'object', 'x-kubernetes-embedded-resource': true };
    const metadata = { name: 'Bar', unknown: 'unknown' };
    const text = (value: string): JsonObject => ({ type: 'string', default: value });
    const properties = { name: text('Bar'), unknown: text('unknown') };
    const whole = { apiVersion: 'v1', kind: 'Pod', metadata };
    const schema = specOf({
      a: { ...embedded, properties: { metadata: { type: 'object', default: metadata } } },
      b: { ...embedded, properties: { metadata: { type: 'object', default: {}, properties } } },
      c: { ...embedded, 'x-kubernetes-preserve-unknown-fields': true, default: whole },
    });
    await fixture.createCrd(crd([{ schema }]));
    const pod = { apiVersion: 'v1', kind: 'Pod' };
    const created = await fixture.create(fixture.widget('x', { a: pod, b: pod }));
    const expected = { ...pod, metadata: { name: 'Bar' } };
    expect(created['spec']).toEqual({ a: expected, b: expected, c: expected });
  });

  it('warn when they are deprecated', async () => {
    await fixture.createCrd(crd([{}, { name: 'v1beta1', deprecated: true }]));
    await fixture.list(fixture.widget('a', {}, 'v1beta1'));
    expect(fixture.warnings).toEqual([
      'example.com/v1beta1 Widget is deprecated; use example.com/v1 Widget',
    ]);
  });
});

// Tests managedFields entries for a version that was removed from the CRD: apply fails, and an
// update drops the entries.
describe('removed versions', () => {
  const schema = specOf({ a: { type: 'string' }, b: { type: 'string' } });
  const versions = (...names: string[]): unknown =>
    crd(names.map((name) => ({ name, schema }))).spec['versions'];

  const applyRequest = (manager: string, spec: JsonObject, version?: string): TestRequest => ({
    ...fixture.widget('x', spec, version),
    contentType: 'application/apply-patch+yaml',
    query: `fieldManager=${manager}`,
  });

  it('apply fails until an update has cleared managedFields', async () => {
    const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
    await fixture.createCrd(crd(both));
    await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
    await fixture.request('patch', applyRequest('new', { b: '1' }));
    await fixture.patchCrd('widgets.example.com', { versions: versions('v1') });
    const rejection = await fixture.refusal('patch', applyRequest('new', { b: '2' }));
    expect(rejection.message).toBe(
      'request to convert CR to an invalid group/version: example.com/v1beta1',
    );
    const contentType = 'application/merge-patch+json';
    const change = { ...fixture.widget('x'), contentType, body: { spec: { a: '2' } } };
    expect((await fixture.request('patch', change)).object.metadata.managedFields).toBeUndefined();
    const { spec } = (await fixture.request('patch', applyRequest('new', { b: '1' }))).object;
    expect(spec).toEqual({ a: '2', b: '1' });
  });

  it('a version that is no longer served does not block apply', async () => {
    const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
    await fixture.createCrd(crd(both));
    await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
    const hidden = both.map((version) => ({ ...version, served: version.name === 'v1' }));
    await fixture.patchCrd('widgets.example.com', { versions: crd(hidden).spec['versions'] });
    const { metadata } = (await fixture.request('patch', applyRequest('new', { b: '2' }))).object;
    expect(metadata.managedFields?.map(({ manager }) => manager)).toEqual(['new', 'old']);
  });

  it.each([
    ['a patch', 'application/merge-patch+json', ''],
    ['an apply', 'application/apply-patch+yaml', '&force=true'],
  ])(
    '%s of the scale subresource drops only the entries of the removed version',
    async (_what, contentType, force) => {
      const scale = { specReplicasPath: '.spec.n', statusReplicasPath: '.status.n' };
      const scaled = specOf({
        a: { type: 'string' },
        b: { type: 'string' },
        n: { type: 'integer' },
      });
      const both = ['v1', 'v1beta1'].map((name) => ({
        name,
        schema: scaled,
        subresources: { scale },
      }));
      await fixture.createCrd(crd(both));
      await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
      await fixture.request('patch', applyRequest('new', { b: '1', n: 1 }));
      await fixture.patchCrd('widgets.example.com', {
        versions: crd(both.slice(0, 1)).spec['versions'],
      });
      const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 3 } };
      const scaleRequest = { ...fixture.widget('x'), subresource: 'scale', contentType };
      await fixture.request('patch', {
        ...scaleRequest,
        body,
        query: `fieldManager=scaler${force}`,
      });
      const { metadata } = (await fixture.request('patch', applyRequest('new', { b: '2' }))).object;
      const owners = metadata.managedFields?.map(({ manager }) => manager);
      expect(owners?.sort()).toEqual(['new', 'scaler']);
    },
  );
});

it('a default replaces a null list item or map value, unless that is nullable', async () => {
  const weighted = {
    type: 'object',
    default: {},
    properties: { weight: { type: 'integer', default: 1 } },
  };
  const text = { type: 'string', default: 'x' };
  const properties = {
    lanes: { type: 'array', items: weighted },
    pools: { type: 'object', additionalProperties: weighted },
    nested: { type: 'object', additionalProperties: { type: 'array', items: text } },
    nullable: { type: 'array', items: { ...text, nullable: true } },
  };
  await fixture.createCrd(crd([{ schema: specOf(properties) }]));
  const spec = { lanes: [null], pools: { s: null }, nested: { a: ['a', null] }, nullable: [null] };
  expect((await fixture.create(fixture.widget('x', spec)))['spec']).toEqual({
    lanes: [{ weight: 1 }],
    pools: { s: { weight: 1 } },
    nested: { a: ['a', 'x'] },
    nullable: [null],
  });
});

describe('a watch that resumes after a CRD was changed', () => {
  const label = { type: 'string' };
  const withDefault = { schema: specOf({ label, size: { type: 'integer', default: 3 } }) };
  const widgets = { group: 'example.com', resource: 'widgets' };
  const change = (version: CrdVersionOptions) =>
    fixture.patchCrd('widgets.example.com', { versions: crd([version]).spec['versions'] });

  /** Returns the first event after `revision`, which is at the latest that of a new object. */
  async function resume(revision: unknown): Promise<unknown> {
    const { events } = await fixture.watch({ ...widgets, query: `resourceVersion=${revision}` });
    await fixture.create(fixture.widget(`after-${await currentRevision()}`));
    await fixture.until(() => Promise.resolve(events.length > 0));
    return [events[0].type, events[0].object['code']];
  }
  const currentRevision = async () => (await fixture.store.status()).revision;

  let listedAt: number;
  beforeEach(async () => {
    await fixture.createCrd(crd([{ schema: specOf({ label }) }]));
    await fixture.create(fixture.widget('a', { label: 'x' }));
    listedAt = await currentRevision();
  });

  it('gets 410 if a schema has changed, until the client has listed again', async () => {
    await change(withDefault);
    expect(await resume(await currentRevision())).toEqual(['ADDED', undefined]);
    await change({ ...withDefault, deprecated: true });
    expect(await resume(listedAt)).toEqual(['ERROR', 410]);
  });

  it('gets 410 from a server that started after the change', async () => {
    await change(withDefault);
    // A new CrdServer knows only the stored CRD, and replaces the resource and its cache.
    const { resources } = fixture.deps;
    resources.remove('example.com', 'widgets');
    await serveCrds(fixture.deps, fixture.signal);
    expect(await resume(listedAt)).toEqual(['ERROR', 410]);
  });

  it('continues from a new list after the store was restored to a lower revision', async () => {
    await fixture.close();
    let store;
    const forward = (_, method) => store[method]?.bind(store);
    fixture = new CrdFixture(undefined, (first) => {
      store = first;
      onTestFinished(() => first.close());
      return new Proxy(first, { get: forward });
    });
    await fixture.open();
    await fixture.createCrd(crd([{ schema: specOf({ label }) }]));
    await change(withDefault);
    const { kvs } = await store.range(range('/registry'));
    const restored = openInMemoryStore(fixture.clock);
    const success = kvs.map(({ key, value }) => ({ type: 'put', key, value }));
    await restored.txn({ compare: [], success, failure: [] });
    store = restored;
    await fixture.deps.caches.storeRevision();
    await fixture.clock.settle(1_000);
    const { page } = await fixture.list(widgets);
    expect(await resume(page.revision)).toEqual(['ADDED', undefined]);
  });

  it('continues if no schema has changed', async () => {
    await change({ schema: specOf({ label }), deprecated: true });
    expect(await resume(listedAt)).toEqual(['ADDED', undefined]);
  });
});
