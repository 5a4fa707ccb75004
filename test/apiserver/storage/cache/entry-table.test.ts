import { StoredEntry, type EntryReader } from '../../../../apiserver/storage/cache/entry.ts';
import { EntryTable } from '../../../../apiserver/storage/cache/entry-table.ts';
import { Codec } from '../../../../apiserver/storage/codec.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const form = { kind: 'Pod', apiVersion: 'v1', storedKind: 'Pod', storedApiVersion: 'v1' };
const reader: EntryReader = {
  codec: new Codec(form),
  memory: new Memory(),
  prefixLength: 0,
  isNamespaced: true,
  selectableFields: {},
};
const entry = (path: string, revision = 1) =>
  new StoredEntry(reader, path, revision, new Uint8Array());
const names = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, at) => `default/p-${1000 + from + at}`);

describe('EntryTable', () => {
  it('has the same contents after paged loading as after individual inserts', () => {
    const [loaded, filled] = [new EntryTable(), new EntryTable()];
    loaded.load(names(0, 300).map((path) => entry(path)));
    loaded.load(names(300, 500).map((path) => entry(path)));
    for (const path of names(0, 500).reverse()) filled.set(path, entry(path));
    for (const table of [loaded, filled]) {
      table.delete('default/p-1007');
      table.set('default/p-1001', entry('default/p-1001', 2));
      table.set('a/first', entry('a/first'));
    }
    expect(loaded.values()).toEqual(filled.values());
    expect(loaded.inNamespace('default')).toHaveLength(499);
    expect(loaded.get('default/p-1001')?.revision).toBe(2);
  });

  it('sorts keys by their UTF-8 bytes, and accepts keys that decode to the same string', () => {
    const table = new EntryTable();
    // The second key sorts last by UTF-8 bytes but first by UTF-16 code units.
    const paths = ['x/\uffee', 'x/\u{1f600}', 'x/\ufffd', 'x/\ufffd'];
    table.load(paths.map((path) => entry(path)));
    expect(table.values().map(({ path }) => path)).toEqual(['x/\uffee', 'x/\ufffd', 'x/\u{1f600}']);
  });
});
