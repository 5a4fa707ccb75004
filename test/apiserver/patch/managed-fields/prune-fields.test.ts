import { appliedFields } from '../../../../apiserver/patch/managed-fields/applied-fields.ts';
import { pruneFields } from '../../../../apiserver/patch/managed-fields/prune-fields.ts';
import { describeSet } from '../script.ts';
import { topologies } from './topologies.ts';

/** Prunes the fields of `dropped`. The fields of `kept` have a manager. */
function prune(value, dropped, kept = {}, applied = {}) {
  const emptied = {};
  const [droppedSet, owned] = [dropped, kept].map((it) => appliedFields(topologies, it));
  const result = pruneFields({
    type: topologies,
    value,
    dropped: droppedSet,
    owned,
    applied,
    path: [],
    emptied,
  });
  return [result, describeSet(emptied)];
}

it.each([
  ['list', []],
  ['number', []],
  ['number', { a: 1 }],
  ['map', {}],
  ['map', 1],
  ['atomic', { a: 1 }],
])('pruneFields removes the abandoned %s %j', (field, value) => {
  expect(prune({ [field]: value, free: 1 }, { [field]: null })).toStrictEqual([{ free: 1 }, '']);
});

it.each([
  ['list', [1], 'v:1'],
  ['number', [1], 'v:1'],
  ['set', 1, 'v:1'],
  ['set', [], 'v:1'],
  ['set', [{}], 'v:1'],
  ['atomic', { a: 1 }, 'f:a'],
  ['number', { a: 1 }, 'f:a'],
  ['map', 1, 'f:a'],
  ['map', {}, 'f:a'],
])('pruneFields keeps the %s %j, which has no separate part %s', (field, content, element) => {
  const value = { [field]: content };
  const sets = { dropped: { [`f:${field}`]: { [element]: {} } }, owned: { [`f:${field}`]: {} } };
  expect(pruneFields({ type: topologies, value, ...sets, path: [], emptied: {} })).toEqual(value);
});

it('pruneFields omits an emptied list, but keeps its parent', () => {
  const value = { struct: { set: [1], a: 1 } };
  expect(prune(value, value, { struct: { set: null } })).toStrictEqual([
    { struct: {} },
    '.struct.set',
  ]);
});

it('pruneFields keeps an emptied list that the configuration has', () => {
  const withSet = (set) => ({ keyed: [{ a: 1, set }] });
  expect(prune(withSet([1]), withSet([1]), withSet(null), withSet([]))).toStrictEqual([
    withSet([]),
    '.keyed[a=1].set',
  ]);
});

it('pruneFields looks inside an entry that has no manager', () => {
  const value = { structs: { x: { a: 1, b: 1 } } };
  const sets = { dropped: { 'f:structs': { 'f:x': { 'f:a': {} } } }, owned: { 'f:structs': {} } };
  expect(pruneFields({ type: topologies, value, ...sets, path: [], emptied: {} })).toEqual({
    structs: { x: { b: 1 } },
  });
});
