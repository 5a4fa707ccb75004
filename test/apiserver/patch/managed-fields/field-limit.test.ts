import { checkFieldLimit } from '../../../../apiserver/patch/managed-fields/field-limit.ts';
import { podType } from '../kubernetes-types.ts';
import { range } from '../sizes.ts';
import { topologies } from './topologies.ts';

const names = Array.from({ length: 100_001 }, (_, index) => String(index));
const pod = (metadata, spec = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
const check = (object, live) => () =>
  checkFieldLimit({ type: podType, live, manager: 'a', now: undefined, isLarge: true }, object);

it('checkFieldLimit rejects more than 100,000 tracked fields, unless they are already stored', () => {
  const large = pod({ finalizers: names });
  expect(check(large, pod({}))).toThrow('the object has more than 100000 fields and list items');
  expect(check(large, large)).not.toThrow();
});

it('checkFieldLimit counts an atomic list as one field', () => {
  expect(check(pod({}, { containers: [{ name: 'a', args: names }] }), undefined)).not.toThrow();
});

it('checkFieldLimit allows exactly 100,000 nested fields, and counts only a large object', () => {
  const keyed = range(49_998).fill({ a: 1 });
  const full = { keyed, atomic: { a: 1 }, number: [1], set: { a: 1 } };
  const over = { ...full, map: 'ab' };
  const input = { type: topologies, live: full, isLarge: true };
  expect(() => checkFieldLimit(input, full)).not.toThrow();
  expect(() => checkFieldLimit({ ...input, isLarge: false }, over)).not.toThrow();
  expect(() => checkFieldLimit(input, over)).toThrow('more than 100000 fields');
});
