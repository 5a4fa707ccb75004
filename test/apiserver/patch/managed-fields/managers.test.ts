import {
  managerId,
  decodeClientManagers,
  decodeStoredManagers,
  encodeManagers,
  capUpdateManagers,
  withFields,
  buildManagedFieldsEntry,
} from '../../../../apiserver/patch/managed-fields/managers.ts';
import { range } from '../sizes.ts';
import { entry } from './entries.ts';

it.each([
  [['', 'Apply', ''], { operation: 'Apply' }],
  [
    ['"', 'Update', 'a"b'],
    { manager: '"', operation: 'Update', apiVersion: 'v1', subresource: 'a"b' },
  ],
  [['a', 'Apply', 'status'], { manager: 'a', operation: 'Apply', subresource: 'status' }],
])('the manager %j is identified by the JSON of %j', ([name, operation, subresource], id) => {
  const writer = { name, operation, subresource, apiVersion: 'v1' };
  expect(managerId(writer)).toBe(JSON.stringify(id));
  expect(buildManagedFieldsEntry(writer, {})).toStrictEqual({
    ...id,
    apiVersion: 'v1',
    fieldsType: 'FieldsV1',
    fieldsV1: {},
  });
});

it.each([
  [{ operation: 'Other' }, 'operation must be'],
  [{ apiVersion: '' }, 'apiVersion must not be empty'],
  [{ apiVersion: undefined }, 'apiVersion must not be empty'],
  [{ fieldsType: undefined }, 'invalid fieldsType ""'],
])('decodeClientManagers rejects %p', (changes, message) => {
  expect(() => decodeClientManagers([entry('a', changes)])).toThrow(message);
});

it.each(['operation', 'apiVersion', 'fieldsV1'])(
  'a stored entry without %s is skipped',
  (field) => {
    expect(decodeStoredManagers([entry('a', { [field]: undefined })]).size).toBe(0);
  },
);

it('an object without managedFields has no managers', () => {
  expect(decodeClientManagers(undefined).size).toBe(0);
});

it('encodeManagers returns the unchanged entries by operation, time, name, version and subresource', () => {
  const entries = [
    entry('z', { operation: 'Apply', time: '3' }),
    entry('y'),
    entry('x', { time: '1' }),
    entry('a', { time: '2', apiVersion: 'v3' }),
    entry('b', { time: '2' }),
    entry('b', { time: '2', subresource: 'status' }),
    entry('b', { time: '2', apiVersion: 'v2' }),
  ];
  for (const input of [entries, entries.toReversed()])
    expect(encodeManagers(decodeClientManagers(input)).map((it) => entries.indexOf(it))).toEqual(
      range(7),
    );
});

it('a manager is encoded again only if its fields or its time change', () => {
  const [[id, manager]] = decodeStoredManagers([entry('a')]);
  expect(withFields(manager, manager.fields)).toBe(manager);
  expect(encodeManagers(new Map([[id, { ...manager, time: '1' }]]))).toEqual([
    entry('a', { time: '1' }),
  ]);
});

it('capUpdateManagers merges the oldest of each version, and keeps one that is alone', () => {
  const kept = [
    entry('alone', { apiVersion: 'v2' }),
    ...range(8).map((it) => entry(`m${it}`, { time: '3' })),
  ];
  const oldest = [
    entry('z'),
    entry('y', { time: '1' }),
    entry('a', { time: '3', subresource: 'status' }),
  ];
  const ancient = entry('ancient-changes', {
    time: '3',
    fieldsV1: { 'f:a': {}, 'f:y': {}, 'f:z': {} },
  });
  for (const entries of [
    [...kept, ...oldest],
    [...oldest, ...kept],
  ]) {
    const managers = decodeStoredManagers(entries);
    capUpdateManagers(managers);
    expect(encodeManagers(managers)).toEqual(kept.toSpliced(1, 0, ancient));
  }
});
