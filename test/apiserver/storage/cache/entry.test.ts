import { createMemberReader } from '../../../../apiserver/apimachinery/json/member-reader.ts';
import { fieldAttribute, labelAttribute } from '../../../../apiserver/storage/cache/attribute.ts';
import { StoredEntry, namespaceOf } from '../../../../apiserver/storage/cache/entry.ts';
import { codecFor } from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import { opFor, prefix, widget, widgetResource } from '../widget-storage.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

let memory: Memory;
beforeEach(() => void (memory = new Memory()));

function entryOf(fields, reader = {}, path = 'a/w') {
  const codec = codecFor(widgetResource());
  const selectableFields = { size: (object) => object.size ?? '' };
  return new StoredEntry(
    { codec, memory, prefixLength: prefix.length, isNamespaced: true, selectableFields, ...reader },
    prefix + path,
    7,
    opFor(path, fields).value,
  );
}

it('an entry has the fields of its key, even if it is unreadable, and those of its kind', () => {
  const entry = entryOf({ size: 'L' });
  const paths = ['metadata.name', 'metadata.namespace', 'size'];
  expect(paths.map((path) => entry.field(path))).toEqual(['w', 'a', 'L']);
  const damaged = entryOf('damaged', { isNamespaced: false }, 'w');
  expect(paths.slice(0, 2).map((path) => damaged.field(path))).toEqual(['w', '']);
  expect([
    fieldAttribute('other').read(entry),
    labelAttribute('constructor').read(entry),
    namespaceOf('web'),
  ]).toEqual(['', undefined, '']);
});

it('an entry shares what it reads, and copies what it parses', () => {
  const entry = entryOf({});
  expect(entry.read()).toBe(entry.read());
  expect(entry.parse()).not.toBe(entry.read());
  expect(entry.read()).toEqual(widget('w', { metadata: { name: 'w', resourceVersion: '7' } }));
});

it.each([false, true])(
  'an entry keeps its labels and fields unless the heap is full (%s)',
  (isFull) => {
    if (isFull) memory.level = 'full';
    const size = jest.fn(() => 'L');
    const entry = entryOf({ metadata: { labels: { a: 'b' } } }, { selectableFields: { size } });
    const { labels } = entry;
    expect(entry.labels === labels).toBe(!isFull);
    expect([entry.field('size'), entry.field('size')]).toEqual(['L', 'L']);
    expect(size).toHaveBeenCalledTimes(isFull ? 2 : 1);
  },
);

it.each([
  ['"labels": {"a":"b"}', { a: 'b' }],
  [' "labels":{"a":"b"}', { a: 'b' }],
  ['"name" :"w"', {}],
  ['"labels":null', {}],
])('an entry finds the labels in the metadata {%s}', (text, labels) => {
  expect(
    entryOf(`{"kind":"Widget","apiVersion":"example.com/v1","metadata":{${text}}}`).labels,
  ).toEqual(labels);
});

it.each([
  [32, false],
  [33, true],
])('an entry with %i labels has many: %s', (count, hasMany) => {
  const labels = Object.fromEntries(Array.from({ length: count }, (_, index) => [index, '']));
  expect(entryOf({ metadata: { labels } }).hasManyLabels).toBe(hasMany);
});

it('an entry does not read its bytes while it has the decoded object', () => {
  const entry = entryOf('damaged');
  entry.decoded = { metadata: { labels: {} }, size: 'L' };
  expect([entry.metadata, entry.hasManyLabels, entry.field('size')]).toEqual([
    { labels: {} },
    false,
    'L',
  ]);
});

it('an entry copies only a small value to read its metadata, and never searches ciphertext', () => {
  const text = 'a'.repeat(2 ** 19);
  const entries = [entryOf({}), entryOf({ text })];
  expect(entries.map((entry) => [entry.metadata.name, entry.computedBytes !== undefined])).toEqual([
    ['w', true],
    ['w', false],
  ]);
  expect(() => entryOf(text).text).toThrow('unable to decode key');
});

it.each([false, true])(
  'an entry is converted early only to avoid fragmentation (%s)',
  (isShort) => {
    if (isShort) memory.level = 'tight';
    const entries = [entryOf({}), entryOf('damaged')];
    for (const entry of entries) entry.convertIfMemoryIsTight();
    expect(entries.map(({ computedBytes }) => computedBytes !== undefined)).toEqual([
      isShort,
      false,
    ]);
  },
);

it('an entry reads one field without taking the others for absent', () => {
  const selectableFields = { size: ({ size }) => size ?? '', color: ({ color }) => color ?? '' };
  const fieldReaders = { size: jest.fn(createMemberReader({ size: 'value' })) };
  const entry = entryOf({ size: 'L', color: 'red' }, { selectableFields, fieldReaders });
  expect(['size', 'color', 'size'].map((path) => entry.field(path))).toEqual(['L', 'red', 'L']);
  expect(fieldReaders.size).toHaveBeenCalledTimes(1);
});

it('an entry names its key if a part of its JSON is invalid', () => {
  const entry = entryOf('{"kind":"Widget","apiVersion":"example.com/v1","metadata":{"labels":x}}');
  for (const read of [() => entry.labels, () => entry.metadata, () => entry.field('size')])
    expect(read).toThrow(`${prefix}a/w`);
});
