import { maxJsonDepth } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { TestRequest } from '../../support/servers/rest-fixture.ts';
import { crd, CrdFixture, specOf } from '../../controllers/crd-fixture.ts';

// Tests custom resources from creation to deletion at the REST layer, without HTTP.
describe('a custom resource', () => {
  let fixture: CrdFixture;
  beforeEach(async () => {
    fixture = await new CrdFixture().open();
  });
  afterEach(() => fixture.close());

  const size = specOf({ size: { type: 'integer', minimum: 1 } });
  const widgets = { group: 'example.com', resource: 'widgets' };
  const merge = 'application/merge-patch+json';

  const patch = async (
    name: string,
    body: JsonObject,
    subresource?: string,
  ): Promise<JsonObject> => {
    const where = { ...fixture.widget(name), body, contentType: merge };
    const patchRequest = subresource === undefined ? where : { ...where, subresource };
    return (await fixture.request('patch', patchRequest)).object;
  };

  it('supports fields and defaults named __proto__ or constructor', async () => {
    const strange = JSON.parse(
      '{"__proto__": {"type": "object", "default": {}, "properties": {"x": {"type": "integer", "default": 1}}},' +
        '"constructor": {"type": "string", "default": "c"}}',
    ) as JsonObject;
    await fixture.createCrd(crd([{ schema: specOf(strange) }]));
    const { spec } = await fixture.create(fixture.widget('a', {}));
    expect(JSON.stringify(spec)).toBe('{"__proto__":{"x":1},"constructor":"c"}');
    expect(({} as JsonObject)['x']).toBeUndefined();
  });

  it('is pruned and defaulted, and increments its generation on spec changes', async () => {
    const schema = specOf({ size: { type: 'integer' }, color: { type: 'string', default: 'red' } });
    await fixture.createCrd(crd([{ schema, subresources: { status: {} } }]));
    const created = await fixture.create(fixture.widget('a', { size: 1, extra: true }));
    expect(created['spec']).toEqual({ size: 1, color: 'red' });
    expect(created.metadata.generation).toBe(1);
    expect(fixture.warnings).toContain('unknown field "spec.extra"');
    expect(await patch('a', { metadata: { labels: { a: 'b' } } })).toMatchObject({
      metadata: { generation: 1 },
    });
    expect(await patch('a', { spec: { size: 2 } })).toMatchObject({ metadata: { generation: 2 } });
  });

  it('has a status subresource only if the CRD enables it', async () => {
    const schema = {
      properties: { status: { type: 'object', properties: { on: { type: 'boolean' } } } },
    };
    await fixture.createCrd(crd([{ schema, subresources: { status: {} } }]));
    await fixture.create({
      ...fixture.widget('a'),
      body: { ...(fixture.widget('a').body as JsonObject), status: { on: true } },
    });
    expect((await fixture.get(fixture.widget('a')))['status']).toBeUndefined();
    await patch('a', { status: { on: true } });
    expect((await fixture.get(fixture.widget('a')))['status']).toBeUndefined();
    const set = await patch(
      'a',
      { status: { on: true }, metadata: { labels: { a: 'b' } } },
      'status',
    );
    expect(set).toMatchObject({ status: { on: true }, metadata: { generation: 1 } });
    expect((set['metadata'] as JsonObject)['labels']).toBeUndefined();
    await fixture.patchCrd('widgets.example.com', {
      versions: crd([{ schema }]).spec['versions'],
    });
    expect(await patch('a', { status: { on: false } })).toMatchObject({
      status: { on: false },
      metadata: { generation: 2 },
    });
  });

  it('validates only the status at /status, with messages relative to it', async () => {
    const number = (maximum: number): JsonObject => ({
      type: 'object',
      properties: { num: { type: 'integer', maximum } },
    });
    const versions = (spec: number): JsonObject[] => {
      const schema = { properties: { spec: number(spec), status: number(10) } };
      const created = crd([{ schema, subresources: { status: {} } }]);
      // Safe because the helper builds an array of objects.
      return created.spec['versions'] as JsonObject[];
    };
    await fixture.createCrd(crd([], {}, { versions: versions(10) }));
    await fixture.create(fixture.widget('a', { num: 10 }));
    await fixture.patchCrd('widgets.example.com', { versions: versions(5) });
    expect(await patch('a', { status: { num: 10 } }, 'status')).toMatchObject({
      spec: { num: 10 },
      status: { num: 10 },
    });
    const rejection = async (status: unknown): Promise<string> => {
      const body = { status };
      const where = { ...fixture.widget('a'), subresource: 'status', contentType: merge, body };
      return (await fixture.refusal('patch', where)).message;
    };
    const invalid = 'Widget.example.com "a" is invalid: status';
    expect(await rejection({ num: 15 })).toBe(
      `${invalid}.num: Invalid value: 15: num in body should be less than or equal to 10`,
    );
    expect(await rejection('up')).toBe(
      `${invalid}: Invalid value: "string":  in body must be of type object: "string"`,
    );
  });

  it('gets 422 for the wrong kind and 400 for the wrong API version', async () => {
    await fixture.createCrd(crd([{ schema: size, subresources: { status: {} } }]));
    const other = { apiVersion: 'example.com/v1', kind: 'Other', metadata: { name: 'a' } };
    const message =
      'Other.example.com "a" is invalid: kind: Invalid value: "Other": must be Widget';
    const rejection = await fixture.refusal('create', { ...fixture.widget('a'), body: other });
    expect([rejection.code, rejection.message]).toEqual([422, message]);
    expect(rejection.details).toMatchObject({ kind: 'Other', group: 'example.com' });
    const { metadata } = await fixture.create(fixture.widget('a', { size: 1 }));
    const put = { ...fixture.widget('a'), body: { ...other, metadata } };
    expect((await fixture.refusal('update', put)).message).toBe(message);
    const patched = { ...fixture.widget('a'), contentType: merge, body: { kind: 'Other' } };
    expect((await fixture.refusal('patch', patched)).message).toBe(message);
    // The status subresource ignores everything but the status.
    expect(await fixture.request('update', { ...put, subresource: 'status' })).toMatchObject({
      object: { kind: 'Widget', spec: { size: 1 } },
    });
    const late = { ...fixture.widget('b'), body: { ...other, apiVersion: 'example.com/v2' } };
    expect(await fixture.refusal('create', late)).toMatchObject({
      code: 400,
      message:
        'the API version in the data (example.com/v2) does not match the expected API version (example.com/v1)',
    });
  });

  it('is rejected with all schema violations at once', async () => {
    const item = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } };
    const bars = { type: 'array', items: item };
    const schema = specOf({ size: { type: 'integer', minimum: 1 }, bars }, { required: ['port'] });
    await fixture.createCrd(crd([{ schema }]));
    const rejection = await fixture.refusal('create', fixture.widget('a', { size: 0, bars: [{}] }));
    expect(rejection.code).toBe(422);
    expect(
      rejection.details?.causes?.map(({ field, message }) => `${field ?? ''}: ${message}`),
    ).toEqual([
      'spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1',
      'spec.bars[0].name: Required value',
      'spec.port: Required value',
    ]);
  });

  it('accepts merge, JSON and apply patches, but not strategic merge patches', async () => {
    await fixture.createCrd(crd([{ schema: size }]));
    await fixture.create(fixture.widget('a', { size: 1 }));
    const strategic = 'application/strategic-merge-patch+json';
    const rejection = await fixture.refusal('patch', {
      ...fixture.widget('a'),
      contentType: strategic,
    });
    expect(rejection.code).toBe(415);
    const json = [{ op: 'replace', path: '/spec/size', value: 3 }];
    const replaced = await fixture.request('patch', {
      ...fixture.widget('a'),
      body: json,
      contentType: 'application/json-patch+json',
    });
    expect(replaced.object['spec']).toEqual({ size: 3 });
  });

  it('merges map-type lists and rejects unknown fields on apply', async () => {
    const bars = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: {
        type: 'object',
        required: ['name'],
        properties: { name: { type: 'string' }, n: { type: 'integer' } },
      },
    };
    await fixture.createCrd(crd([{ schema: specOf({ bars }) }]));
    const apply = (manager: string, spec: JsonObject) => ({
      ...fixture.widget('a', spec),
      contentType: 'application/apply-patch+yaml',
      query: `fieldManager=${manager}`,
    });
    await fixture.request('patch', apply('one', { bars: [{ name: 'x', n: 1 }] }));
    const both = await fixture.request('patch', apply('two', { bars: [{ name: 'y', n: 2 }] }));
    expect(both.object['spec']).toEqual({
      bars: [
        { name: 'x', n: 1 },
        { name: 'y', n: 2 },
      ],
    });
    const rejection = await fixture.refusal('patch', apply('one', { unknownField: 1 }));
    expect(rejection.message).toContain('.spec.unknownField: field not declared in schema');
  });

  it('requires a resourceVersion on update', async () => {
    await fixture.createCrd(crd([{ schema: size }]));
    await fixture.create(fixture.widget('a', { size: 1 }));
    const rejection = await fixture.refusal('update', fixture.widget('a', { size: 2 }));
    expect(rejection.message).toContain(
      'metadata.resourceVersion: Invalid value: 0: must be specified for an update',
    );
  });

  it('supports the selectable fields of the requested version', async () => {
    const v1 = {
      schema: specOf({ host: { type: 'string' } }),
      selectableFields: [{ jsonPath: '.spec.host' }],
    };
    await fixture.createCrd(crd([v1, { name: 'v2', schema: v1.schema }]));
    await fixture.create(fixture.widget('a', { host: 'x' }));
    await fixture.create(fixture.widget('b', { host: 'y' }));
    const query = 'fieldSelector=spec.host%3Dx';
    expect((await fixture.list({ ...fixture.widget('a'), query })).names).toEqual(['a']);
    const watch = await fixture.watch({ ...widgets, query });
    await patch('a', { spec: { host: 'z' } });
    await patch('b', { spec: { host: 'x' } });
    await fixture.settle();
    expect(watch.lines).toEqual(['ADDED a', 'DELETED a', 'ADDED b']);
    const rejection = await fixture.refusal('list', { ...fixture.widget('a', {}, 'v2'), query });
    expect(rejection.message).toBe('field label not supported: spec.host');
  });
});

// Tests server-side apply of `field: null` to a custom resource. To clear a field, a client omits
// it.
describe('applying null', () => {
  const types: Readonly<Record<string, readonly [JsonObject, JsonObject | string | string[]]>> = {
    text: [{ type: 'string' }, 'a'],
    map: [{ type: 'object', additionalProperties: { type: 'string' } }, { a: 'b' }],
    struct: [{ type: 'object', properties: { a: { type: 'string' } } }, { a: 'b' }],
    set: [
      { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
      ['a', 'b'],
    ],
  };
  const properties = Object.fromEntries(
    Object.entries(types).flatMap(([name, [type]]) => [
      [name, type],
      [`${name}OrNull`, { ...type, nullable: true }],
    ]),
  );

  let fixture: CrdFixture;
  beforeEach(async () => {
    fixture = await new CrdFixture().open();
    await fixture.createCrd(
      crd([{ schema: specOf({ ...properties, filled: { type: 'string', default: 'x' } }) }]),
    );
  });
  afterEach(() => fixture.close());

  const applyRequest = (spec: JsonObject): TestRequest => ({
    ...fixture.widget('a', spec),
    query: 'fieldManager=me',
    contentType: 'application/apply-patch+yaml',
  });
  const specAfter = async (spec: JsonObject): Promise<unknown> =>
    (await fixture.request('patch', applyRequest(spec))).object['spec'];

  for (const [name, [, value]] of Object.entries(types)) {
    it(`to a nullable ${name} stores null`, async () => {
      const field = `${name}OrNull`;
      await fixture.request('patch', applyRequest({ [field]: value }));
      expect(await specAfter({ [field]: null })).toEqual({ [field]: null, filled: 'x' });
    });

    it(`to a non-nullable ${name} is rejected`, async () => {
      await fixture.request('patch', applyRequest({ [name]: value }));
      const rejection = await fixture.refusal('patch', applyRequest({ [name]: null }));
      expect([rejection.code, rejection.message]).toEqual([
        422,
        expect.stringMatching(`spec.${name} in body must be of type \\w+: "null"`),
      ]);
      expect(await specAfter({})).toEqual({ filled: 'x' });
    });
  }

  it('to a field with a default stores the default', async () => {
    await fixture.request('patch', applyRequest({ filled: 'y' }));
    expect(await specAfter({ filled: null })).toEqual({ filled: 'x' });
  });

  it('is not the same as applying an empty map', async () => {
    await fixture.request('patch', applyRequest({ map: { a: 'b' } }));
    expect(await specAfter({ map: {} })).toEqual({ map: {}, filled: 'x' });
  });
});

// Tests an object at the maximum JSON depth of a request. Its managedFields are deeper still.
describe('deeply nested custom resources', () => {
  let fixture: CrdFixture;
  beforeEach(async () => {
    fixture = await new CrdFixture().open();
    const spec = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    await fixture.createCrd(crd([{ schema: { properties: { spec } } }]));
  });
  afterEach(() => fixture.close());

  it('an object at the maximum depth can be read, listed, patched and deleted', async () => {
    let spec: JsonObject = {};
    for (let depth = 2; depth < maxJsonDepth; depth++) spec = { a: spec };
    const deepest = fixture.widget('a', spec);
    await fixture.create(deepest);
    expect((await fixture.get(deepest))['spec']).toEqual(spec);
    expect((await fixture.list(deepest)).names).toEqual(['a']);
    const change = [{ op: 'add', path: '/metadata/labels', value: { b: 'c' } }];
    const contentType = 'application/json-patch+json';
    const { object } = await fixture.request('patch', { ...deepest, contentType, body: change });
    expect(object.metadata.labels).toEqual({ b: 'c' });
    await fixture.request('delete', { ...deepest, body: undefined });
    expect((await fixture.list(deepest)).names).toEqual([]);
  });
});

// A status default in a CRD applies on create and replaces any status that the client sent.
describe('status defaults', () => {
  const status = {
    type: 'object',
    default: { phase: 'New' },
    properties: { phase: { type: 'string' } },
  };

  let fixture: CrdFixture;
  beforeEach(async () => {
    fixture = await new CrdFixture().open();
    await fixture.createCrd(
      crd([{ schema: { properties: { status } }, subresources: { status: {} } }]),
    );
  });
  afterEach(() => fixture.close());

  it.each(['', 'dryRun=All'])('the create response has the default status (%s)', async (query) => {
    const widget = fixture.widget('a');
    // Safe because the fixture builds an object.
    const body = { ...(widget.body as object), status: { phase: 'Old' } };
    const object = await fixture.create({ ...widget, query, body });
    expect(object['status']).toEqual({ phase: 'New' });
  });
});
