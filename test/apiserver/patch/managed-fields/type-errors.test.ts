// The scripts in ../../rest/scripts compare the other messages with kube-apiserver.
import { typeErrors } from '../../../../apiserver/patch/managed-fields/type-errors.ts';
import { range, mapOf } from '../sizes.ts';
import { topologies } from './topologies.ts';

it.each([
  [{ map: null, set: null, number: 1.5, port: 'a', unknown: undefined }, []],
  [1, ['expected map, got &{1}']],
  [{ port: [] }, ['.port: expected any scalar, got &{[]}']],
  [{ keyed: [{}] }, [expect.stringContaining('omits all key fields ["a" "b"]')]],
])('typeErrors reports the mismatches in %j', (value, errors) => {
  expect(typeErrors(topologies, value)).toEqual(errors);
});

it('typeErrors can allow duplicates, and reject fields that the release does not know', () => {
  const value = { set: [1, 1], struct: { a: 1 }, number: 1 };
  const options = { allowsDuplicates: true, unknownFields: new Map([[value, ['number']]]) };
  expect(typeErrors(topologies, value, options)).toEqual(['.number: field not declared in schema']);
});

it.each([
  ['fields', mapOf(1001), 1000],
  ['items', { list: range(1001).map(String) }, 1000],
  ['keys', { set: range(1002).fill(1) }, 1000],
  [
    'characters',
    { ['x'.repeat(2 ** 17 - '.: field not declared in schema'.length)]: 1, a: 1, b: 1 },
    2,
  ],
])('typeErrors stops at its limit of %s', (_, value, count) => {
  expect(typeErrors(topologies, value).length).toBe(count);
});
