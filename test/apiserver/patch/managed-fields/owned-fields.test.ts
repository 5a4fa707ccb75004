// Stored values need not fit their type, because a CRD's schema can change.
import { appliedFields } from '../../../../apiserver/patch/managed-fields/applied-fields.ts';
import { compareValues } from '../../../../apiserver/patch/managed-fields/compare-values.ts';
import { newFields } from '../../../../apiserver/patch/managed-fields/new-fields.ts';
import { allFields, sortedKeys } from '../../../../apiserver/patch/managed-fields/owned-fields.ts';
import { describeSet } from '../script.ts';
import { mapOf } from '../sizes.ts';
import { topologies } from './topologies.ts';

const list = (set) => describeSet(set).replaceAll('\n', ' ');

it.each([
  [{ set: [] }, '.set', ''],
  [{ set: null }, '.set', '.set'],
  [{ set: 1 }, '.set', ''],
  [{ set: [{}] }, '.set', ''],
  [{ set: [1, {}] }, '.set .set[=1]', '.set[=1]'],
  [{ map: 1 }, '.map', ''],
  [{ map: { a: undefined }, set: undefined }, '.map', '.map'],
  [{ map: { a: undefined, b: 1 } }, '.map .map.b', '.map.b'],
  [
    { list: [1], atomic: { a: 1 }, number: { a: 1 } },
    '.atomic .list .number',
    '.atomic .list .number',
  ],
  [{ keyed: [{ a: 1 }] }, '.keyed .keyed[a=1] .keyed[a=1].a', '.keyed[a=1] .keyed[a=1].a'],
  [{ keyed: [{ a: 1 }, { a: 1 }, null] }, '.keyed .keyed[a=1]', '.keyed[a=1]'],
  [
    { structs: { x: { atomic: { a: 1 } } } },
    '.structs .structs.x .structs.x.atomic',
    '.structs.x .structs.x.atomic',
  ],
  [{ struct: { set: [] } }, '.struct .struct.set', ''],
])('%j adds the fields %j, and applies %j', (value, added, applied) => {
  expect(list(allFields(topologies, value))).toBe(added);
  expect(list(newFields(topologies, value))).toBe(added);
  expect(list(compareValues(topologies, { free: 1 }, value).added)).toBe(added);
  expect(list(appliedFields(topologies, value))).toBe(applied);
});

it.each([12, 30])('sortedKeys sorts %i keys', (size) => {
  expect(sortedKeys(mapOf(size))).toEqual(Object.keys(mapOf(size)).sort());
});
