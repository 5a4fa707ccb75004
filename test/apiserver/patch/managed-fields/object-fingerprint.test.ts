import {
  computeFingerprint,
  matchesFingerprint,
} from '../../../../apiserver/patch/managed-fields/object-fingerprint.ts';
import { podType } from '../kubernetes-types.ts';
import { range, mapOf } from '../sizes.ts';
import { topologies } from './topologies.ts';

const matches = (type, a, b) => matchesFingerprint(structuredClone(b), computeFingerprint(type, a));

// The values within a group match each other, and no value of another group.
const traits = [[undefined], [null], [1, 'a'], [[]], [{}]];
const opaque = [...traits, [[1], [2, 3]], [{ a: 1 }, { b: 1 }]];
it.each([
  ['number', opaque],
  ['list', opaque],
  ['atomic', opaque],
  ['map', [...traits, [{ a: 1 }, { a: 2 }], [{ b: 1 }], [{ a: 1, b: 1 }], [{ b: 1, a: 1 }]]],
  ['set', [...traits, [[1]], [['a']], [['b']], [[null]], [[1, 2]], [[1, 3]]]],
  ['structs', [[{ x: { set: [1] } }], [{ x: { set: [2] } }]]],
  ['unknown', [[{ a: 1 }, { a: 2 }], [{ b: 1 }]]],
  [
    'keyed',
    [
      [[1], [2]],
      [[null]],
      [[{ a: 1, b: 1 }]],
      [[{ a: 1, b: 2 }]],
      [[{ a: 1, number: 1 }], [{ a: 1, number: 2 }]],
      [[{ a: 1 }]],
    ],
  ],
])('the fingerprint of the field %s tells apart what can have other fields', (field, groups) => {
  const values = groups.flat();
  for (const group of groups)
    for (const a of group)
      expect(values.filter((b) => matches(topologies, { [field]: a }, { [field]: b }))).toEqual(
        group,
      );
});

it('the fingerprint of a field that Go always serializes tells whether it is zero', () => {
  const named = (name) => ({ spec: { os: { name } } });
  const names = ['', 'a', 'b', null];
  const matching = (a) => names.filter((b) => matches(podType, named(a), named(b)));
  expect(names.map(matching)).toEqual([[''], ['a', 'b'], ['a', 'b'], [null]]);
});

it.each([
  ['entries', (weight) => ({ map: mapOf(weight) })],
  ['items', (weight) => ({ set: range(weight).map(String) })],
  ['a name', (weight) => ({ map: { ['x'.repeat(32 * (weight - 1))]: 1 } })],
  ['a key', (weight) => ({ set: ['x'.repeat(32 * (weight - 1))] })],
])('a fingerprint is limited to a weight of 500 in %s', (_, build) => {
  // The object and its field weigh one each.
  expect(matches(topologies, build(498), build(498))).toBe(true);
  expect(computeFingerprint(topologies, build(499))).toBeUndefined();
});

it.each([
  ['map', mapOf(2000)],
  ['set', range(2000)],
])('computeFingerprint stops reading a large %s', (field, value) => {
  let readCount = 0;
  const get = (target, key) => {
    if (/\d/.test(String(key))) readCount++;
    return target[key];
  };
  computeFingerprint(topologies, { [field]: new Proxy(value, { get }) });
  expect(readCount).toBeLessThanOrEqual(500);
});

it('an object has no fingerprint if the key of an item is not a scalar', () => {
  expect(computeFingerprint(topologies, { set: [{}] })).toBeUndefined();
});
