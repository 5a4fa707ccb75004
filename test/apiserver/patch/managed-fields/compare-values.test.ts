// Tests which fields differ between two versions of an object.
import type { Json } from '../../../../apiserver/apimachinery/kube-object.ts';
import { anything, type Type } from '../../../../apiserver/apimachinery/compiled-type.ts';
import {
  compareField,
  compareValues,
  type Comparison,
} from '../../../../apiserver/patch/managed-fields/compare-values.ts';
import { pathsOf, type FieldSet } from '../../../../apiserver/patch/managed-fields/field-set.ts';
import { displayPath } from '../../../../apiserver/patch/managed-fields/path-element.ts';
import { customType, podType } from '../kubernetes-types.ts';
import { describeSet } from '../script.ts';
import { nest } from '../sizes.ts';
import { topologies } from './topologies.ts';

/** Formats a comparison with `+` for added, `~` for modified and `-` for removed paths. */
const formatComparison = ({ added, modified, removed }: Comparison): string =>
  [...signed('+', added), ...signed('~', modified), ...signed('-', removed)].join(' ');

const signed = (sign: string, fields: FieldSet): string[] =>
  [...pathsOf(fields)].map((path) => `${sign}${displayPath(path)}`);

const listOf = (kind: 'set' | 'map'): Type =>
  customType({
    type: 'object',
    properties: {
      f: {
        type: 'array',
        'x-kubernetes-list-type': kind,
        ...(kind === 'map' ? { 'x-kubernetes-list-map-keys': ['k'] } : {}),
        items:
          kind === 'set'
            ? { type: 'string' }
            : { type: 'object', properties: { k: { type: 'string' }, v: { type: 'integer' } } },
      },
    },
  });

type Case = readonly [before: Json | undefined, after: Json | undefined, expected: string];

function check(type: Type, cases: readonly Case[]): void {
  it.each(cases)('%j → %j: %s', (before, after, expected) => {
    const [old, current] = [before, after].map((f) => (f === undefined ? {} : { f }));
    expect(formatComparison(compareValues(type, old ?? {}, current ?? {}))).toBe(expected);
  });
}

describe('an untyped field', () => {
  check(anything, [
    [undefined, { x: 1 }, '+.f +.f.x'],
    [{ x: 1 }, undefined, '-.f -.f.x'],
    [1, 2, '~.f'],
    [[1], [2], '~.f'],
    [{ x: 1, y: 2 }, { x: 2, z: 3 }, '+.f.z ~.f.x -.f.y'],
    [null, { x: 1 }, '+.f.x'],
    [{}, { x: 1 }, '+.f.x'],
    [{ x: 1 }, null, '-.f.x'],
    [{ x: 1 }, {}, '-.f.x'],
    [null, {}, '~.f'],
    [[], null, '~.f'],
    [{ x: 1 }, 5, '~.f -.f.x'],
    [{ x: 1 }, [1], '~.f -.f.x'],
    [5, { x: 1 }, '+.f.x ~.f'],
    [{ x: [{ y: 1 }] }, { x: [{ y: 1 }] }, ''],
  ]);
});

describe('a set', () => {
  check(listOf('set'), [
    [['a', 'b'], ['b', 'c'], '+.f[="c"] -.f[="a"]'],
    [['a', 'b'], ['b', 'a'], ''],
    [['a'], [], '-.f[="a"]'],
    [['a'], null, '-.f[="a"]'],
    [null, [], '~.f'],
    [['a', null], ['a', { x: 1 }], ''],
  ]);
});

describe('an associative list', () => {
  const [one, two, three] = [1, 2, 3].map((v) => ({ k: 'A', v }));
  const all = (sign: string): string =>
    ['', '.k', '.v'].map((end) => `${sign}.f[k="A"]${end}`).join(' ');
  const items = (...list: (Json | undefined)[]): Json => list.map((item) => item ?? null);
  check(listOf('map'), [
    [items(one), items(two), '~.f[k="A"].v'],
    [items(one), [], all('-')],
    [[], items(one), all('+')],
    [items(one), items(one, two), `+.f[k="A"] ${all('-')}`],
    [items(one, two), items(one), `${all('+')} -.f[k="A"]`],
    [items(one, two), items(one, three), '~.f[k="A"]'],
    [items(one, two), items(one, two, three), '~.f[k="A"]'],
    [items(one, two), items(one, two), ''],
    [[], items(one, two), '+.f[k="A"]'],
    [[{ v: 1 }], [{ v: 2 }], ''],
  ]);
});

describe('fields that Go always serializes', () => {
  it.each<[Json, string]>([
    [{ status: { phase: 'Running' } }, '+.status.phase'],
    [{ spec: {} }, ''],
    [{ spec: { containers: null } }, ''],
    [
      { spec: { containers: [{ name: 'a' }] } },
      '+.spec.containers[name="a"] +.spec.containers[name="a"].name',
    ],
  ])('%j adds: %s', (object, expected) => {
    expect(formatComparison(compareValues(podType, {}, object))).toBe(expected);
    expect(formatComparison(compareValues(podType, object, {}))).toBe(
      expected.replaceAll('+', '-'),
    );
  });
});

it('compares two values under a given path element', () => {
  expect(formatComparison(compareField('f:it', anything, 1, 2))).toBe('~.it');
  expect(formatComparison(compareField('f:it', anything, {}, { x: 1 }))).toBe('+.it.x');
});

it.each([
  ['atomic', { a: 1 }, { a: 2 }, ['', '.atomic', '']],
  ['free', [1], [2], ['', '.free', '']],
  ['set', [1, 1], [1, 1, 2], ['.set[=2]', '', '']],
  ['set', [1, 1, 2], [2], ['', '', '.set[=1]']],
])(
  'compareValues of the %s %j and %j adds, modifies and removes %j',
  (field, before, after, expected) => {
    const { added, modified, removed } = compareValues(
      topologies,
      { [field]: before },
      { [field]: after },
    );
    expect([added, modified, removed].map(describeSet)).toEqual(expected);
  },
);

it('compareValues does not read a value that both versions share', () => {
  const ownKeys = jest.fn(Reflect.ownKeys);
  const shared = new Proxy({ number: 1 }, { ownKeys });
  compareValues(topologies, shared, shared);
  compareValues(topologies, { struct: shared }, { struct: shared });
  expect(ownKeys).not.toHaveBeenCalled();
});

it.each([
  [3, false],
  [4, true],
])('equal lists inside %i changed lists are matched by key: %s', (depth, isMatched) => {
  const item = jest.fn(() => topologies);
  const probe = { list: Object.defineProperty({ kind: 'set' }, 'item', { get: item }) };
  const struct = (name, type) => ({
    map: { isAtomic: false, fields: new Map([[name, { type }]]) },
  });
  const { list } = topologies.map.fields.get('keyed').type;
  const type = nest(
    depth,
    (inner) => struct('in', { list: { ...list, item: inner } }),
    struct('set', probe),
  );
  const value = (number) =>
    nest(depth, (inner) => ({ a: 1, in: [inner] }), { a: 1, set: [1], number });
  compareValues(type, value(1), value(2));
  expect(item.mock.calls.length > 0).toBe(isMatched);
});
