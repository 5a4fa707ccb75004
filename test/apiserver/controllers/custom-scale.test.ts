// Tests the scale subresource of custom resources, whose field paths are set by the CRD.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Ask } from '../../support/rest-fixture.js';
import { CustomDesk, definition, specOf } from './definitions.js';

const scale = {
  specReplicasPath: '.spec.count',
  statusReplicasPath: '.status.count',
  labelSelectorPath: '.status.selector',
};
const schema = {
  properties: {
    // Safe because specOf returns an object here.
    ...(specOf({ count: { type: 'integer' } })['properties'] as JsonObject),
    status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  },
};
const types = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
  await desk.define(definition([{ schema, subresources: { scale } }]));
});
afterEach(() => desk.close());

const scaleOf = (name: string): Ask => ({ ...desk.widget(name), subresource: 'scale' });
const patchOf = (type: keyof typeof types, replicas: number, query = ''): Ask => ({
  ...scaleOf('a'),
  contentType: types[type],
  body: { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas } },
  query,
});
const countOf = async (): Promise<unknown> => (await desk.get(desk.widget('a')))['spec'];

describe('the scale subresource of a custom resource', () => {
  it('reads and writes the fields that the CRD specifies', async () => {
    const status = { count: 1, selector: 'a=b' };
    // Safe because the fixture builds an object.
    const body = { ...(desk.widget('a', { count: 2 }).body as JsonObject), status };
    await desk.create({ ...desk.widget('a'), body });
    const shown = await desk.get(scaleOf('a'));
    expect(shown).toMatchObject({
      kind: 'Scale',
      spec: { replicas: 2 },
      status: { replicas: 1, selector: 'a=b' },
    });
    await desk.ask('update', { ...scaleOf('a'), body: { ...shown, spec: { replicas: 5 } } });
    expect(await countOf()).toEqual({ count: 5 });
  });

  it('fails to read but can be written when the replicas field is missing', async () => {
    await desk.create(desk.widget('a', {}));
    expect((await desk.refusal('get', scaleOf('a'))).message).toContain(
      'the spec replicas field ".spec.count" does not exist',
    );
    const empty = { ...patchOf('merge', 1), body: {} };
    expect(await desk.refusal('patch', empty)).toMatchObject({
      code: 400,
      message: 'the spec replicas field ".spec.count" cannot be empty',
    });
    await desk.ask('patch', patchOf('merge', 1));
    expect(await countOf()).toEqual({ count: 1 });
  });

  it('rejects negative replicas with the field path of the custom resource', async () => {
    await desk.create(desk.widget('a', { count: 2 }));
    expect((await desk.refusal('patch', patchOf('merge', -1))).message).toMatch(
      /^Widget\.\S+ "a" is invalid: \.spec\.count: Invalid value: -1: should be a non-negative integer$/,
    );
  });

  it('scales to 0 when replicas is 0 or omitted', async () => {
    await desk.create(desk.widget('a', { count: 2 }));
    const spec = { spec: { replicas: null } };
    for (const ask of [patchOf('merge', 0), { ...patchOf('merge', 0), body: spec }]) {
      await desk.ask('patch', patchOf('merge', 2));
      await desk.ask('patch', ask);
      expect(await countOf()).toEqual({ count: 0 });
      expect((await desk.get(scaleOf('a')))['spec']).toEqual({});
    }
    expect(JSON.stringify((await desk.get(desk.widget('a'))).metadata.managedFields)).not.toContain(
      'f:count',
    );
    await desk.ask('patch', patchOf('merge', 2));
    const bare = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'a' } };
    await desk.ask('update', { ...scaleOf('a'), body: bare });
    expect(await countOf()).toEqual({ count: 0 });
  });

  it('supports apply but not strategic merge patch', async () => {
    await desk.create(desk.widget('a', { count: 2 }));
    expect((await desk.refusal('patch', patchOf('strategic', 3))).code).toBe(415);
    const refused = await desk.refusal('patch', patchOf('apply', 3, 'fieldManager=hpa'));
    expect(refused.message).toContain('conflict with "test" using autoscaling/v1: .spec.replicas');
    await desk.ask('patch', patchOf('apply', 3, 'fieldManager=hpa&force=true'));
    const { metadata, spec } = await desk.get(desk.widget('a'));
    expect(spec).toEqual({ count: 3 });
    expect(metadata.managedFields).toMatchObject([
      {
        manager: 'hpa',
        apiVersion: 'example.com/v1',
        subresource: 'scale',
        fieldsV1: { 'f:spec': { 'f:count': {} } },
      },
      { manager: 'test', fieldsV1: { 'f:spec': {} } },
    ]);
  });

  it('records the field manager without a timestamp, which sorts it first', async () => {
    await desk.create(desk.widget('a', { count: 2, size: 1 }));
    desk.clock.advance(5_000);
    await desk.ask('patch', patchOf('merge', 5, 'fieldManager=zoe'));
    const { metadata } = await desk.get(desk.widget('a'));
    expect(metadata.managedFields?.map(({ manager, time }) => [manager, time])).toEqual([
      ['zoe', undefined],
      ['test', '2026-01-01T00:00:00Z'],
    ]);
  });

  it('rejects replicas outside the int32 range on every write path', async () => {
    const tooMany = await desk.refusal('create', desk.widget('a', { count: 2 ** 31 }));
    expect(tooMany.message).toContain(
      '.spec.count: Invalid value: 2147483648: should be less than or equal to 2147483647',
    );
    expect((await desk.refusal('create', desk.widget('a', { count: -1 }))).message).toContain(
      '.spec.count: Invalid value: -1: should be a non-negative integer',
    );
    await desk.create(desk.widget('a', { count: 2 }));
    expect((await desk.refusal('patch', patchOf('merge', 2 ** 31))).code).toBe(422);
    const applied = patchOf('apply', 2 ** 31, 'fieldManager=hpa&force=true');
    expect((await desk.refusal('patch', applied)).code).toBe(400);
  });
});
