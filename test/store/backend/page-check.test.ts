// Each case damages one field of a real LMDB file, so that only one check can find it. The offsets
// are those that page-check.ts and file-check.ts name.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkBackendFile } from '../../../store/backend/file-check.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';

let dir: string;
beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'frontdesk-pages-'));
  const backend = await openLmdbBackend(dir, { waitsForDisk: false });
  const values = { 'key-1': 'small', 'key-2': 'small', 'key-3': 'LARGE'.repeat(20_000) };
  await backend.commit(
    Object.entries(values).map(([key, value]) => ({
      bucket: 'key',
      key: Buffer.from(key),
      value: Buffer.from(value),
    })),
  );
  await backend.close();
});
afterAll(() => rmSync(dir, { recursive: true }));

/** Follows the page numbers, because unused space in the file can hold any bytes. */
function locateParts(file: Buffer) {
  const pageBytes = file.readUInt32LE(48);
  const pageNamedAt = (at: number) => file.readUInt32LE(at) * pageBytes;
  // Nodes fill a page from its end. Each has 8 bytes of sizes and flags, its key and its value.
  const keyIn = (page: number, key: string) => file.lastIndexOf(key, page + pageBytes - key.length);
  const valueAfter = (key: number) => key + file.readUInt16LE(key - 2);
  const meta = file.readUInt32LE(152) > file.readUInt32LE(pageBytes + 152) ? 0 : pageBytes;
  const leaf = pageNamedAt(valueAfter(keyIn(pageNamedAt(meta + 136), 'key')) + 40);
  const [first, second, third] = ['key-1', 'key-2', 'key-3'].map((key) => keyIn(leaf, key));
  const largeValue = valueAfter(third);
  const freeList = pageNamedAt(meta + 88);
  const freePages = valueAfter(freeList + 24 + file.readUInt16LE(freeList + 24) + 8);
  return { meta, freePages, leaf, first, second, largeValue, overflow: pageNamedAt(largeValue) };
}

it.each([
  ['keys out of order', (file, at) => file.write('key-0', at.second)],
  ['a repeated key', (file, at) => file.write('key-1', at.second)],
  ['a page with the number of another', (file, at) => file[at.leaf]++],
  ['a leaf that is marked as a branch', (file, at) => (file[at.leaf + 18] = 1)],
  ['a leaf that has lost an entry', (file, at) => (file[at.leaf + 20] -= 2)],
  ['a node in the free space of its page', (file, at) => file[at.leaf + 22]++],
  ['a value that ends beyond its page', (file, at) => file.writeUInt32LE(100, at.first - 8)],
  ['too few overflow pages for a value', (file, at) => file[at.largeValue + 16]--],
  ['an overflow page of another type', (file, at) => (file[at.overflow + 18] = 2)],
  ['a free list with a wrong count', (file, at) => file[at.meta + 80]++],
  ['a free list with more pages than the file', (file, at) => (file[at.meta + 74] = 0x10)],
  ['a main tree with more pages than the file', (file, at) => (file[at.meta + 114] = 0x10)],
  ['a last page far beyond the file', (file, at) => (file[at.meta + 149] = 1)],
  ['a last page below one that is in use', (file, at) => file.writeUInt32LE(2, at.meta + 144)],
  ['a tree with another order of keys', (file, at) => (file[at.meta + 100] = 2)],
  ['a page of a future transaction', (file, at) => (file[at.leaf + 12] = 1)],
  ['a page that a commit would skip', (file, at) => (file[at.leaf + 19] = 0x80)],
  ['an overflow page with a wrong length', (file, at) => file[at.overflow + 20]++],
  [
    'a free page that is in use',
    (file, at) => file.copy(file, at.freePages + 8, at.leaf, at.leaf + 8),
  ],
  ['a list of free pages with a wrong length', (file, at) => (file[at.freePages + 2] = 1)],
  [
    'a list of free pages that ends in an overlong run',
    (file, at) => (file[at.freePages + 8 * file[at.freePages] + 7] = 0x80),
  ],
])('checkBackendFile rejects %s', (_case, damage) => {
  const file = readFileSync(join(dir, 'db'));
  damage(file, locateParts(file));
  const copy = join(dir, 'copy');
  writeFileSync(copy, file);
  expect(() => checkBackendFile(copy)).toThrow(`${copy} is damaged: `);
});
