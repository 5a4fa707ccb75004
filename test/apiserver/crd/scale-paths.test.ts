// Tests the scale subresource of custom resources, whose field paths are set by the CRD.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { TestRequest } from '../../support/servers/rest-fixture.ts';
import { CrdFixture, crd, specOf } from '../../controllers/crd-fixture.ts';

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

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
  await fixture.createCrd(crd([{ schema, subresources: { scale } }]));
});
afterEach(() => fixture.close());

const scaleOf = (name: string): TestRequest => ({ ...fixture.widget(name), subresource: 'scale' });
const patchOf = (type: keyof typeof types, replicas: number, query = ''): TestRequest => ({
  ...scaleOf('a'),
  contentType: types[type],
  body: { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas } },
  query,
});
const countOf = async (): Promise<unknown> => (await fixture.get(fixture.widget('a')))['spec'];

describe('the scale subresource of a custom resource', () => {
  it('reads and writes the fields that the CRD specifies', async () => {
    const status = { count: 1, selector: 'a=b' };
    // Safe because the fixture builds an object.
    const body = { ...(fixture.widget('a', { count: 2 }).body as JsonObject), status };
    await fixture.create({ ...fixture.widget('a'), body });
    const current = await fixture.get(scaleOf('a'));
    expect(current).toMatchObject({
      kind: 'Scale',
      spec: { replicas: 2 },
      status: { replicas: 1, selector: 'a=b' },
    });
    await fixture.request('update', {
      ...scaleOf('a'),
      body: { ...current, spec: { replicas: 5 } },
    });
    expect(await countOf()).toEqual({ count: 5 });
  });

  it('fails to read but can be written when the replicas field is missing', async () => {
    await fixture.create(fixture.widget('a', {}));
    expect((await fixture.refusal('get', scaleOf('a'))).message).toContain(
      'the spec replicas field ".spec.count" does not exist',
    );
    const empty = { ...patchOf('merge', 1), body: {} };
    expect(await fixture.refusal('patch', empty)).toMatchObject({
      code: 400,
      message: 'the spec replicas field ".spec.count" cannot be empty',
    });
    await fixture.request('patch', patchOf('merge', 1));
    expect(await countOf()).toEqual({ count: 1 });
  });

  it('rejects negative replicas with the field path of the custom resource', async () => {
    await fixture.create(fixture.widget('a', { count: 2 }));
    expect((await fixture.refusal('patch', patchOf('merge', -1))).message).toMatch(
      /^Widget\.\S+ "a" is invalid: \.spec\.count: Invalid value: -1: should be a non-negative integer$/,
    );
  });

  it('scales to 0 when replicas is 0 or omitted', async () => {
    await fixture.create(fixture.widget('a', { count: 2 }));
    const spec = { spec: { replicas: null } };
    for (const scaleRequest of [patchOf('merge', 0), { ...patchOf('merge', 0), body: spec }]) {
      await fixture.request('patch', patchOf('merge', 2));
      await fixture.request('patch', scaleRequest);
      expect(await countOf()).toEqual({ count: 0 });
      expect((await fixture.get(scaleOf('a')))['spec']).toEqual({});
    }
    expect(
      JSON.stringify((await fixture.get(fixture.widget('a'))).metadata.managedFields),
    ).not.toContain('f:count');
    await fixture.request('patch', patchOf('merge', 2));
    const bare = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'a' } };
    await fixture.request('update', { ...scaleOf('a'), body: bare });
    expect(await countOf()).toEqual({ count: 0 });
  });

  it('supports apply but not strategic merge patch', async () => {
    await fixture.create(fixture.widget('a', { count: 2 }));
    expect((await fixture.refusal('patch', patchOf('strategic', 3))).code).toBe(415);
    const rejection = await fixture.refusal('patch', patchOf('apply', 3, 'fieldManager=hpa'));
    expect(rejection.message).toContain(
      'conflict with "test" using autoscaling/v1: .spec.replicas',
    );
    await fixture.request('patch', patchOf('apply', 3, 'fieldManager=hpa&force=true'));
    const { metadata, spec } = await fixture.get(fixture.widget('a'));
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
    await fixture.create(fixture.widget('a', { count: 2, size: 1 }));
    fixture.clock.advance(5_000);
    await fixture.request('patch', patchOf('merge', 5, 'fieldManager=zoe'));
    const { metadata } = await fixture.get(fixture.widget('a'));
    expect(metadata.managedFields?.map(({ manager, time }) => [manager, time])).toEqual([
      ['zoe', undefined],
      ['test', '2026-01-01T00:00:00Z'],
    ]);
  });

  it('rejects replicas outside the int32 range on every write path', async () => {
    const tooMany = await fixture.refusal('create', fixture.widget('a', { count: 2 ** 31 }));
    expect(tooMany.message).toContain(
      '.spec.count: Invalid value: 2147483648: should be less than or equal to 2147483647',
    );
    expect((await fixture.refusal('create', fixture.widget('a', { count: -1 }))).message).toContain(
      '.spec.count: Invalid value: -1: should be a non-negative integer',
    );
    await fixture.create(fixture.widget('a', { count: 2 }));
    expect((await fixture.refusal('patch', patchOf('merge', 2 ** 31))).code).toBe(422);
    const applied = patchOf('apply', 2 ** 31, 'fieldManager=hpa&force=true');
    expect((await fixture.refusal('patch', applied)).code).toBe(400);
  });
});
