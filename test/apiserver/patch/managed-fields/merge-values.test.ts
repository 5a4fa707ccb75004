// Tests the object that results from server-side apply: merge order and pruning.
import type {
  Json,
  JsonObject,
  KubeObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../../apiserver/apimachinery/schema-node.ts';
import { anything, type Type } from '../../../../apiserver/apimachinery/compiled-type.ts';
import { mergeValues } from '../../../../apiserver/patch/managed-fields/merge-values.ts';
import { customType } from '../kubernetes-types.ts';
import { Script } from '../script.ts';
import { topologies } from './topologies.ts';

const specType = (properties: Record<string, SchemaNode>): Type =>
  customType({ type: 'object', properties: { spec: { type: 'object', properties } } });
const custom = (spec: JsonObject): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Custom',
  metadata: { name: 'c' },
  spec,
});

describe('a merged list', () => {
  const type = customType({
    type: 'object',
    properties: {
      f: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    },
  });
  it.each([
    ['a x b y c', 'a b', 'a x b y c'],
    ['a x b y c', 'b a', 'x b y c a'],
    ['a x b y c', 'p a q b r', 'p a x q b y c r'],
    ['a x b y c', 'c p b a', 'x y c p b a'],
    ['x a y b', 'p q', 'x a y b p q'],
    ['a b x c y', 'c p b q a r', 'x c y p b q a r'],
    ['x a y b z', 'b a p q', 'x y b z a p q'],
    ['a a b', 'a b', 'a b'],
    ['a b a d', 'b a', 'b a d'],
    ['x a y a z', 'n a m', 'x n a y m z'],
    ['x x a', 'a', 'x x a'],
  ])('%s with %s applied is %s', (live, applied, expected) => {
    const [before, sent] = [live, applied].map((text) => ({ f: text.split(' ') }));
    expect(mergeValues(type, before, sent)).toEqual({ f: expected.split(' ') });
  });

  it('keeps items that have no identity', () => {
    expect(mergeValues(type, { f: [{ x: 1 }, 'a'] }, { f: ['b', 'a'] })).toEqual({
      f: [{ x: 1 }, 'b', 'a'],
    });
  });
});

it.each<[Json, Json, Json]>([
  [{ x: 1 }, null, { x: 1 }],
  [{ x: 1 }, {}, { x: 1 }],
  [{}, null, null],
  [null, {}, {}],
  [{ x: 1 }, [], []],
  [5, { x: 1 }, { x: 1 }],
  [[1, 2], [3], [3]],
])('%j with %j applied is %j', (live, applied, expected) => {
  expect(mergeValues(anything, { f: live }, { f: applied })).toEqual({ f: expected });
});

describe('a configuration that omits previously applied fields', () => {
  const pod = (spec: JsonObject | undefined, labels?: JsonObject): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    // Safe because a client can send any value as labels.
    metadata: { name: 'p', ...(labels === undefined ? {} : { labels }) } as KubeObject['metadata'],
    ...(spec === undefined ? {} : { spec }),
  });
  const labelled = (labels?: JsonObject): KubeObject => pod(undefined, labels);
  const contained = (...containers: Json[]): KubeObject => pod({ containers });
  const secured = (securityContext?: JsonObject): KubeObject =>
    pod({ nodeName: 'n', ...(securityContext === undefined ? {} : { securityContext }) });

  it.each<[string, KubeObject, KubeObject | undefined, KubeObject, KubeObject]>([
    ['a map together with its last key', labelled({ x: '' }), undefined, labelled(), labelled()],
    [
      'all keys, but keeps a map that is still applied',
      labelled({ x: '' }),
      undefined,
      labelled({}),
      labelled({}),
    ],
    ['only its own key', labelled({ x: '' }), labelled({ y: '' }), labelled(), labelled({ y: '' })],
    [
      'nothing that another manager also applies',
      labelled({ x: '', y: '' }),
      labelled({ x: '' }),
      labelled({ y: '' }),
      labelled({ x: '', y: '' }),
    ],
    [
      'a struct with all its fields',
      secured({ runAsUser: 1, runAsGroup: 1 }),
      undefined,
      secured(),
      secured(),
    ],
    [
      'a struct, except for fields of another manager',
      secured({ seLinuxOptions: { level: 'l', role: 'r' } }),
      secured({ seLinuxOptions: { user: 'u' } }),
      secured(),
      secured({ seLinuxOptions: { user: 'u' } }),
    ],
    [
      'a list that is empty now',
      contained({ name: 'm', ports: [{ containerPort: 1 }] }),
      undefined,
      contained({ name: 'm', ports: [] }),
      contained({ name: 'm' }),
    ],
  ])('prunes %s', (_, first, others, second, expected) => {
    const script = new Script().apply('a', first);
    if (others !== undefined) script.apply('b', others);
    const { metadata, ...rest } = script.apply('a', second).live ?? first;
    delete metadata.managedFields;
    expect({ ...rest, metadata }).toEqual(expected);
  });

  it('prunes a container even if another manager changed one of its fields', () => {
    const script = new Script()
      .apply('a', contained({ name: 'm' }, { name: 's', image: '1' }))
      .update('b', (object) =>
        Object.assign(object, contained({ name: 'm' }, { name: 's', image: '2' })),
      )
      .apply('a', contained({ name: 'm' }));
    expect(script.spec).toEqual({ containers: [{ name: 'm' }] });
  });
});

it('apply leaves a list unchanged if its items have no identity', () => {
  const items: SchemaNode = { type: 'object', properties: { q: { type: 'integer' } } };
  const type = specType({
    set: { type: 'array', items, 'x-kubernetes-list-type': 'set' },
    size: { type: 'integer' },
  });
  const set = [{ q: 1 }, { q: 2 }];
  const script = new Script().create('a', custom({ set }), { type });
  expect(script.apply('b', custom({ size: 1 }), { type }).spec).toEqual({ set, size: 1 });
});

it('apply keeps an unowned empty list that is the only field', () => {
  const items: SchemaNode = { type: 'string' };
  const type = specType({ set: { type: 'array', items, 'x-kubernetes-list-type': 'set' } });
  const script = new Script().apply('a', custom({}), { type });
  expect(script.apply('a', custom({ set: [] }), { type }).spec).toEqual({ set: [] });
});

it('applies and prunes fields nested 900 levels deep', () => {
  const nest = (value: JsonObject): KubeObject => {
    let outer = value;
    for (let level = 0; level < 900; level++) outer = { d: outer };
    return custom(outer);
  };
  const script = new Script().apply('a', nest({ x: 1, y: 2 })).apply('a', nest({ y: 2 }));
  expect(script.spec).toEqual(nest({ y: 2 })['spec']);
});

it.each([
  ['number', [1], [2], [2]],
  ['number', { a: 1 }, { b: 1 }, { b: 1 }],
  ['map', 'a', null, null],
  ['set', [], null, null],
  ['set', [1], null, [1]],
  ['set', [1, 1], [1], [1]],
  ['keyed', [{ a: 1, number: 1 }, { a: 1 }], [{ a: 1 }], [{ a: 1 }]],
])('the stored %s %j with %j applied is %j', (field, live, applied, expected) => {
  expect(mergeValues(topologies, { [field]: live }, { [field]: applied })).toStrictEqual({
    [field]: expected,
  });
});

it('mergeValues treats undefined fields as absent', () => {
  expect(
    mergeValues(anything, { a: 1, b: undefined }, { a: undefined, c: undefined }),
  ).toStrictEqual({ a: 1 });
});
