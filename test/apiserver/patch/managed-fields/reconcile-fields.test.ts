import { reconcileFields } from '../../../../apiserver/patch/managed-fields/reconcile-fields.ts';
import { topologies } from './topologies.ts';

const setOf = (path) => path.split(' ').reduceRight((inner, element) => ({ [element]: inner }), {});

it.each([
  'f:atomic f:a',
  'f:list v:1',
  'f:structs f:x f:atomic f:a',
  'f:keyed k:{"a":1} f:list v:1',
])('the manager of %s owns all of the parent that has become atomic', (path) => {
  const parent = setOf(path.replace(/ \S+$/, ''));
  expect(reconcileFields(topologies, { ...setOf(path), 'f:free': {} })).toEqual({
    ...parent,
    'f:free': {},
  });
});

it.each([
  'f:atomic',
  'f:map f:a',
  'f:set v:1',
  'f:unknown f:a',
  'f:number f:a f:b',
  'f:number v:1 f:b',
])('reconcileFields returns the set %s itself', (path) => {
  const set = setOf(path);
  expect(reconcileFields(topologies, set)).toBe(set);
});
