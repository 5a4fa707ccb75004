// Tests multi-version CRDs: one stored object is pruned and defaulted for each version on read.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { CustomDesk, definition, specOf, type VersionSketch } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
});
afterEach(() => desk.close());

const touch = async (name: string): Promise<JsonObject> => {
  const contentType = 'application/merge-patch+json';
  return (await desk.ask('patch', { ...desk.widget(name), body: {}, contentType })).object;
};

describe('CRD versions', () => {
  const properties = { a: { type: 'string' }, b: { type: 'string' } };
  const narrow = specOf({ a: { type: 'string' } });

  it('share their objects, each pruned by its own schema', async () => {
    await desk.define(definition([{ schema: specOf(properties) }, { name: 'v2', schema: narrow }]));
    await desk.create(desk.widget('x', { a: '1', b: '2' }));
    const read = await desk.get(desk.widget('x', {}, 'v2'));
    expect(read).toMatchObject({ apiVersion: 'example.com/v2', spec: { a: '1' } });
    expect(read['spec']).not.toHaveProperty('b');
    expect((await desk.get(desk.widget('x')))['spec']).toEqual({ a: '1', b: '2' });
    const made = await desk.create(desk.widget('y', { a: '3' }, 'v2'));
    expect(made.apiVersion).toBe('example.com/v2');
    expect((await desk.list(desk.widget('x'))).items.map((item) => item.apiVersion)).toEqual([
      'example.com/v1',
      'example.com/v1',
    ]);
  });

  it('keep old objects readable after a storage version change, and migrate them on write', async () => {
    const both = [
      { name: 'v1', schema: specOf(properties) },
      { name: 'v2', schema: specOf(properties) },
    ];
    await desk.define(definition(both));
    const { metadata } = await desk.create(desk.widget('x', { a: '1' }));
    const moved = both.map((version) => ({ ...version, storage: version.name === 'v2' }));
    await desk.redefine('widgets.example.com', { versions: definition(moved).spec['versions'] });
    expect((await desk.definition('widgets.example.com'))['status']).toMatchObject({
      storedVersions: ['v1', 'v2'],
    });
    expect(await desk.get(desk.widget('x'))).toMatchObject({ apiVersion: 'example.com/v1' });
    const untouched = await touch('x');
    expect((untouched['metadata'] as JsonObject)['resourceVersion']).not.toBe(
      metadata.resourceVersion,
    );
    const again = await touch('x');
    expect(again).toEqual(untouched);
  });

  it('that are not served are not found', async () => {
    await desk.define(definition([{}, { name: 'v2', served: false }]));
    expect(desk.deps.catalog.find('example.com', 'v2', 'widgets')).toBeUndefined();
    expect(desk.deps.types.has('com.example.v2.Widget')).toBe(true);
  });

  it('apply a new default to existing objects on read', async () => {
    await desk.define(definition([{ schema: specOf({ a: { type: 'string' } }) }]));
    await desk.create(desk.widget('old', {}));
    const schema = specOf({ a: { type: 'string', default: 'A' } });
    await desk.redefine('widgets.example.com', {
      versions: definition([{ schema }]).spec['versions'],
    });
    expect((await desk.get(desk.widget('old')))['spec']).toEqual({ a: 'A' });
    await desk.create(desk.widget('new', {}));
    await desk.redefine('widgets.example.com', {
      versions: definition([{ schema: specOf({ a: { type: 'string' } }) }]).spec['versions'],
    });
    expect((await desk.get(desk.widget('new')))['spec']).toEqual({ a: 'A' });
    expect((await desk.get(desk.widget('old')))['spec']).toEqual({});
  });

  it('allow metadata-only updates after the schema becomes stricter', async () => {
    const strict = { schema: specOf({ a: { type: 'string', maxLength: 1 } }) };
    await desk.define(definition([{ schema: narrow }]));
    await desk.create(desk.widget('old', { a: 'long' }));
    await desk.redefine('widgets.example.com', definition([strict]).spec);
    const contentType = 'application/merge-patch+json';
    const change = (body: JsonObject) => ({ ...desk.widget('old'), contentType, body });
    const labelled = await desk.ask('patch', change({ metadata: { labels: { b: 'c' } } }));
    expect(labelled.object.metadata.labels).toEqual({ b: 'c' });
    const refused = await desk.refusal('patch', change({ spec: { a: 'other' } }));
    expect(refused.message).toContain('spec.a: Too long');
  });

  it('apply the defaults of the stored version, not of the requested one', async () => {
    const versions = (a: JsonObject): VersionSketch[] => [
      { name: 'v1', schema: specOf({ a: { type: 'string', ...a } }) },
      {
        name: 'v2',
        schema: specOf({ a: { type: 'string' }, b: { type: 'string', default: 'B' } }),
      },
    ];
    await desk.define(definition(versions({})));
    await desk.create(desk.widget('old', {}));
    await desk.redefine('widgets.example.com', {
      versions: definition(versions({ default: '' })).spec['versions'],
    });
    expect((await desk.get(desk.widget('old', {}, 'v2')))['spec']).toEqual({ a: '' });
    expect((await desk.list(desk.widget('old', {}, 'v1'))).items[0]?.['spec']).toEqual({ a: '' });
  });

  it('persist only the fields in the schema of the storage version', async () => {
    await desk.define(definition([{ schema: narrow }, { name: 'v2', schema: specOf(properties) }]));
    const made = await desk.create(desk.widget('x', { a: '1', b: '2' }, 'v2'));
    expect(made['spec']).toEqual({ a: '1' });
    const { kvs } = await desk.store.range({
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
    await desk.define(definition([{ schema }]));
    const metadata = { labels: { good: 'x', bad: 42 }, annotations: 7, finalizers: [1], name: 'x' };
    const stored = {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { namespace: 'default', generation: null, ...metadata },
      spec: { a: '1', z: 1, template: { apiVersion: 'v1', kind: 'Pod', metadata } },
      other: true,
    };
    await desk.store.txn({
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
    const read = await desk.get(desk.widget('x'));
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
    expect((await desk.list(desk.widget('x'))).items).toEqual([read]);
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
    await desk.define(definition([{ schema }]));
    const pod = { apiVersion: 'v1', kind: 'Pod' };
    const made = await desk.create(desk.widget('x', { a: pod, b: pod }));
    const expected = { ...pod, metadata: { name: 'Bar' } };
    expect(made['spec']).toEqual({ a: expected, b: expected, c: expected });
  });

  it('warn when they are deprecated', async () => {
    await desk.define(definition([{}, { name: 'v1beta1', deprecated: true }]));
    await desk.list(desk.widget('a', {}, 'v1beta1'));
    expect(desk.warnings).toEqual([
      'example.com/v1beta1 Widget is deprecated; use example.com/v1 Widget',
    ]);
  });
});
