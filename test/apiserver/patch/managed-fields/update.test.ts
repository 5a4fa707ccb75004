// Field ownership of writes that are not applies, and of custom resources.
import { anything } from '../../../../apiserver/apimachinery/compiled-type.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../../apiserver/apimachinery/schema-node.ts';
import { restoreTimestampsIfNoOp } from '../../../../apiserver/patch/managed-fields/apply.ts';
import { recordUpdate } from '../../../../apiserver/patch/managed-fields/update.ts';
import { customType } from '../kubernetes-types.ts';
import {
  configMap,
  containers,
  deployment,
  catchApiError,
  Script,
  runToCompletion,
} from '../script.ts';
import { entry, managed } from './entries.ts';

describe('a write other than apply', () => {
  it('owns the fields that a create sets, except non-pointer structs', () => {
    const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } };
    const script = new Script().create('kubectl-create', deployment({ replicas: 1, strategy }));
    expect(script.live?.metadata.managedFields?.[0]?.fieldsV1).toEqual({
      'f:spec': {
        'f:replicas': {},
        'f:strategy': { 'f:rollingUpdate': { '.': {}, 'f:maxSurge': {} }, 'f:type': {} },
      },
    });
  });

  it('owns pointer structs: the resources of a Pod, but not those of its containers', () => {
    const resources = { limits: { cpu: '1' } };
    const template = { spec: { containers: [{ name: 'a', resources }], resources } };
    const script = new Script().create('a', deployment({ template }));
    const limits = { '.': {}, 'f:cpu': {} };
    expect(script.live?.metadata.managedFields?.[0]?.fieldsV1).toMatchObject({
      'f:spec': {
        'f:template': {
          'f:spec': {
            'f:containers': { 'k:{"name":"a"}': { 'f:resources': { 'f:limits': limits } } },
            'f:resources': { '.': {}, 'f:limits': limits },
          },
        },
      },
    });
  });

  it('takes a changed field from its owner and keeps the time of those it leaves alone', () => {
    const script = new Script()
      .create('a', configMap({ x: '1', y: '1' }))
      .update('b', (object) => Object.assign(object, { data: { x: '2', y: '1' } }));
    expect(script.owners()).toEqual({ 'a Update': ['.data', '.data.y'], 'b Update': ['.data.x'] });
    expect(script.live?.metadata.managedFields?.map(({ time }) => time)).toEqual([
      '2026-01-01T00:00:01Z',
      '2026-01-01T00:00:02Z',
    ]);
  });

  it('removes deleted fields from every manager, and drops empty managers', () => {
    const script = new Script()
      .create('a', configMap({}, { l: '1' }))
      .update('b', (object) => Object.assign(object, { data: { x: '1' } }))
      .update('c', (object) => delete object['data']);
    expect(script.owners()).toEqual({ 'a Update': ['.metadata.labels', '.metadata.labels.l'] });
  });

  it('changes no entry when it changes nothing', () => {
    const script = new Script().create('a', configMap({ x: '1' }));
    const before = script.live;
    expect(script.update('b', () => undefined).live).toEqual(before);
  });

  it('writes no entry for an object with nothing to own', () => {
    const script = new Script().create('a', {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p' },
    });
    expect(script.live?.metadata).toEqual({ name: 'p' });
  });

  it('keeps managedFields a client leaves out, and clears them on request', () => {
    const script = new Script()
      .create('a', { ...configMap({ x: '1' }), metadata: { name: 'c', uid: 'u' } })
      .update('b', (object) => delete object.metadata.managedFields);
    expect(Object.keys(script.owners())).toEqual(['a Update']);
    for (const reset of [[], [{}]]) {
      const cleared = new Script().create('a', configMap({ x: '1' })).update('b', (object) => {
        object.metadata.managedFields = reset;
        object['data'] = { x: '2' };
      });
      expect(cleared.live?.metadata.managedFields).toBeUndefined();
    }
  });

  it('lets a client rewrite managedFields, but not through a subresource', () => {
    const rename = (object: KubeObject): void => {
      for (const entry of object.metadata.managedFields ?? []) entry.manager = 'renamed';
    };
    const script = new Script().create('a', configMap({ x: '1' }));
    expect(Object.keys(script.update('b', rename, { subresource: 'status' }).owners())).toEqual([
      'a Update',
    ]);
    expect(Object.keys(script.update('b', rename).owners())).toEqual(['renamed Update']);
  });

  it('ignores malformed managedFields', () => {
    const script = new Script().create('a', configMap({ x: '1' })).update('b', (object) => {
      object.metadata.managedFields = [{ manager: 'broken', operation: 'Update' }];
    });
    expect(Object.keys(script.owners())).toEqual(['a Update']);
  });

  it('folds the oldest of more than ten updaters into ancient-changes', () => {
    const script = new Script().create('m0', configMap({ k0: '1' }));
    for (let at = 1; at <= 12; at++)
      script.update(`m${at}`, (object) =>
        // Safe because data was created as an object.
        Object.assign(object, { data: { ...(object['data'] as JsonObject), [`k${at}`]: '1' } }),
      );
    const owners = script.owners();
    expect(Object.keys(owners)).toHaveLength(10);
    expect(owners['ancient-changes Update']).toEqual([
      '.data',
      '.data.k0',
      '.data.k1',
      '.data.k2',
      '.data.k3',
    ]);
  });

  it('neither counts nor folds appliers', () => {
    const script = new Script();
    for (let at = 0; at < 11; at++) script.apply(`m${at}`, configMap({ [`k${at}`]: '1' }));
    const appliers = Object.keys(script.owners());
    script.update('editor', (object) => Object.assign(object, { immutable: true }));
    expect(Object.keys(script.owners())).toEqual([...appliers, 'editor Update']);
  });

  it('owns fields of items, whatever order they come in', () => {
    const script = new Script()
      .create('a', deployment(containers({ name: 'a', image: '1' }, { name: 'b', image: '1' })))
      .update('b', (object) =>
        Object.assign(object, {
          spec: containers({ name: 'b', image: '2' }, { name: 'a', image: '1' }),
        }),
      );
    expect(script.owners()['b Update']).toEqual(['.spec.template.spec.containers[name="b"].image']);
  });

  it('detects a write that differs only in timestamps', () => {
    const { live } = new Script().create('a', configMap({ x: '1' }));
    if (live === undefined) throw new Error('not created');
    const updated = structuredClone(live);
    for (const entry of updated.metadata.managedFields ?? []) entry.time = '2030-01-01T00:00:00Z';
    expect(restoreTimestampsIfNoOp(live, updated)).toBe(true);
    expect(updated).toEqual(live);
    updated['data'] = { x: '2' };
    expect(restoreTimestampsIfNoOp(live, updated)).toBe(false);
  });
});

describe('a custom resource', () => {
  const type = customType({
    type: 'object',
    properties: {
      spec: {
        type: 'object',
        properties: {
          free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
          list: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
          size: { 'x-kubernetes-int-or-string': true },
        },
      },
      status: { type: 'object', properties: { phase: { type: 'string' } } },
    },
  });
  const widget = (spec: JsonObject, more: JsonObject = {}): KubeObject => ({
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    metadata: { name: 'w', labels: { l: '1' } },
    spec,
    ...more,
  });

  it('tracks ownership by its schema, and metadata as for built-in types', () => {
    const spec = { free: { a: { b: [1] } }, list: ['x'], size: '1' };
    const script = new Script().apply('a', widget(spec), { type });
    expect(script.owners()).toEqual({
      'a Apply': [
        '.metadata.labels.l',
        '.spec.size',
        '.spec.free.a',
        '.spec.free.a.b',
        '.spec.list[="x"]',
      ],
    });
  });

  it('owns the structs set on create, since it has no non-pointer Go structs', () => {
    const script = new Script().create('a', widget({ size: 1 }), { type });
    expect(script.owners()['a Update']).toContain('.spec');
  });

  it('has only its status written through /status', () => {
    const script = new Script()
      .create('a', widget({ size: 1 }), { type })
      .update(
        'b',
        (object) => Object.assign(object, widget({ size: 2 }, { status: { phase: 'x' } })),
        {
          type,
          subresource: 'status',
          onlyFields: ['status'],
        },
      );
    expect(script.owners()['b Update/status']).toEqual(['.status', '.status.phase']);
  });

  it('is owned as a whole where its schema has become atomic', () => {
    const granular: SchemaNode = {
      type: 'object',
      properties: {
        spec: {
          type: 'object',
          properties: { map: { type: 'object', additionalProperties: { type: 'string' } } },
        },
      },
    };
    const atomic: SchemaNode = {
      type: 'object',
      properties: {
        spec: {
          type: 'object',
          properties: {
            map: {
              type: 'object',
              additionalProperties: { type: 'string' },
              'x-kubernetes-map-type': 'atomic',
            },
          },
        },
      },
    };
    const script = new Script().apply('a', widget({ map: { x: '1', y: '1' } }), {
      type: customType(granular),
    });
    expect(script.owners()['a Apply']).toContain('.spec.map.x');
    script.apply('a', widget({ map: { x: '1' } }), { type: customType(atomic) });
    expect(script.owners()['a Apply']).toEqual(['.metadata.labels.l', '.spec.map']);
    expect(script.spec).toEqual({ map: { x: '1' } });
  });

  it('rejects unknown fields by name', () => {
    const error = catchApiError(() =>
      new Script().apply('a', widget({}, { unknownField: 1 }), { type }),
    );
    expect(error.message).toContain('.unknownField: field not declared in schema');
  });
});

describe('recordUpdate', () => {
  const entries = [entry('a'), entry('b', { apiVersion: 'v0' })];
  const apiVersions = new Set(['v1']);

  it.each([
    ['names a writer without a name', {}, [...entries, entry('unknown')]],
    [
      'accepts the versions that exist',
      { apiVersions: new Set(['v0', 'v1']) },
      [...entries, entry('unknown')],
    ],
    ['clears all managers if the version of one is gone', { apiVersions }, undefined],
    [
      'drops only that manager on /scale',
      { apiVersions, subresource: 'scale' },
      [entry('a'), entry('unknown', { subresource: 'scale' })],
    ],
    ['keeps the managers that a create sends', { live: undefined }, [...entries, entry('unknown')]],
  ])('%s', (_, input, expected) => {
    const updated = managed(entries, { unknown: 1 });
    runToCompletion(
      recordUpdate({ type: anything, manager: '', live: managed(entries), updated, ...input }),
    );
    expect(updated.metadata).toStrictEqual(managed(expected).metadata);
  });

  it('shares the field set between creates of similar objects', () => {
    const [first, second] = [1, 2].map((a) => {
      const updated = managed(undefined, { a });
      runToCompletion(recordUpdate({ type: anything, manager: 'a', updated }));
      return updated.metadata.managedFields[0].fieldsV1;
    });
    expect(second).toBe(first);
  });

  it('keeps the time of a writer that only removes fields', () => {
    const live = managed([entry('a', { time: '1' })], { a: 1, b: 1 });
    const updated = managed(undefined, { a: 1 });
    runToCompletion(recordUpdate({ type: anything, manager: 'a', now: '2', live, updated }));
    expect(updated.metadata).toEqual(live.metadata);
  });
});

it.each([
  [[entry('a'), entry('b')], [entry('b'), entry('a', { time: '1' })], true],
  [[entry('a'), entry('b')], [entry('a'), entry('b', { fieldsV1: {} })], false],
  [[entry('a'), entry('b')], [entry('a')], false],
  [undefined, undefined, true],
])('restoreTimestampsIfNoOp ignores only the times and the order (%#)', (before, after, isNoOp) => {
  const updated = managed(after);
  expect(restoreTimestampsIfNoOp(managed(before), updated)).toBe(isNoOp);
  expect(updated.metadata.managedFields).toBe(isNoOp ? before : after);
});

it('restoreTimestampsIfNoOp does not read the spec if the status has changed', () => {
  const get = jest.fn();
  const live = Object.defineProperty(managed([], { status: 1 }), 'spec', { get, enumerable: true });
  expect([restoreTimestampsIfNoOp(live, managed([], { status: 2 })), get.mock.calls]).toEqual([
    false,
    [],
  ]);
  expect(restoreTimestampsIfNoOp(managed([], { status: 1 }), managed([], { status: 1 }))).toBe(
    true,
  );
});
