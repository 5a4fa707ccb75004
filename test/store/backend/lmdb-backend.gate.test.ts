import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { memoryBackend, type Backend, type BackendWrite } from '../../../store/backend/backend.ts';
import type { FileSteps } from '../../../store/backend/database-files.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';

const key = (i: number): Uint8Array => Buffer.from(`key ${String(i).padStart(6, '0')}`);
const value = Buffer.alloc(900, 'v');

const put = (backend: Backend, from: number, count: number): Promise<void> =>
  backend.commit(
    Array.from({ length: count }, (_, i) => ({ bucket: 'key', key: key(from + i), value })),
  );

const remove = (backend: Backend, from: number, count: number): Promise<void> =>
  backend.commit(Array.from({ length: count }, (_, i) => ({ bucket: 'key', key: key(from + i) })));

const entryCount = ({ scan }: { scan: Backend['scan'] }): number => [...scan('key')].length;
const countIn = (backend: Backend): number => entryCount({ scan: (name) => backend.scan(name) });

describe('LMDB backend defragmentation', () => {
  let dir: string;
  let backend: Backend | undefined;
  beforeEach(() => {
    dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-defragment-'));
  });
  afterEach(async () => {
    await backend?.close();
    fs.rmSync(dir, { recursive: true });
  });

  const openWithHoles = async (files?: FileSteps): Promise<Backend> => {
    backend = await openLmdbBackend(dir, files ? { files } : {});
    await put(backend, 0, 4000);
    await remove(backend, 100, 3900);
    return backend;
  };

  it('reclaims free pages and preserves every entry', async () => {
    const opened = await openWithHoles();
    const before = opened.fileBytes();
    expect(opened.bytesInUse()).toBeLessThan(before / 4);
    await opened.defragment();
    expect(opened.fileBytes()).toBeLessThan(before / 4);
    expect(opened.fileBytes()).toBe(fs.statSync(join(dir, 'db')).size);
    expect(countIn(opened)).toBe(100);
  });

  it('leaves no bytes of deleted or replaced values of any size if it erases', async () => {
    backend = await openLmdbBackend(dir);
    // These sizes cover values inside a page, on one overflow page and on several.
    const sizes = [20, 100, 700, 1900, 2100, 4000, 4100, 9000, 70_000];
    // The random bytes keep the text from being compressed.
    const valueOf = (text: string, sizeBytes: number): Buffer => {
      const bytes = randomBytes(sizeBytes);
      for (let offset = 0; offset < sizeBytes; offset += 500) bytes.write(text, offset);
      return bytes;
    };
    const writesOf = (from: number, text: string, shift = 0): BackendWrite[] =>
      Array.from({ length: 45 }, (_, i) => ({
        bucket: 'key',
        key: key(from + i),
        value: valueOf(text, sizes[(i + shift) % sizes.length]),
      }));
    // LMDB writes a smaller value over one of the same commit, whose rest even a copy of pages keeps.
    const current = writesOf(0, 'current', sizes.length - 1);
    await backend.commit([...writesOf(0, 'password'), ...current, ...writesOf(45, 'password')]);
    await remove(backend, 45, 45);
    const listFilesWithOldValues = (): string[] =>
      fs.readdirSync(dir).filter((name) => fs.readFileSync(join(dir, name)).includes('password'));
    expect(listFilesWithOldValues()).toEqual(['db']);
    await backend.defragment(true);
    expect(listFilesWithOldValues()).toEqual([]);
    expect(countIn(backend)).toBe(current.length);
    for (const write of current)
      expect(Buffer.compare(backend.get('key', write.key), write.value)).toBe(0);
  });

  it('leaves files readable only by their owner', async () => {
    const opened = await openWithHoles();
    const modes = (): number[] =>
      fs.readdirSync(dir).map((name) => fs.statSync(join(dir, name)).mode & 0o077);
    expect(modes()).toEqual([0, 0]);
    await opened.defragment();
    expect(new Set(modes())).toEqual(new Set([0]));
  });

  it('accepts concurrent commits and preserves them across a restart', async () => {
    const opened = await openWithHoles();
    const work = [put(opened, 5000, 10), opened.defragment(), put(opened, 6000, 10)];
    expect(opened.get('key', key(0))).toEqual(value); // Reads still work.
    await Promise.all(work);
    await Promise.all([put(opened, 7000, 10), opened.defragment(), opened.defragment()]);
    expect(countIn(opened)).toBe(130);
    await opened.close();
    backend = await openLmdbBackend(dir);
    expect(countIn(backend)).toBe(130);
  });

  it('does not affect views that are already open', async () => {
    const opened = await openWithHoles();
    const view = opened.view();
    await opened.defragment();
    await put(opened, 9000, 5);
    expect([...view.scan('key')]).toHaveLength(100);
    expect(view.get('key', key(9000))).toBeUndefined();
    view.close();
    expect(countIn(opened)).toBe(105);
  });

  it('keeps using the old file when the copy fails', async () => {
    const opened = await openWithHoles();
    fs.mkdirSync(join(dir, 'db.defrag')); // Makes the copy fail, like a full disk.
    await expect(opened.defragment()).rejects.toBeDefined();
    await put(opened, 9000, 5);
    expect(countIn(opened)).toBe(105);
    fs.rmdirSync(join(dir, 'db.defrag'));
    await opened.defragment();
    expect(countIn(opened)).toBe(105);
  });

  // Simulates a crash just before each step. The directory must then hold a complete store.
  for (const step of ['remove', 'sync copy', 'rename', 'sync folder', 'remove lock']) {
    it(`loses nothing when killed before: ${step}`, async () => {
      const dead = `${dir}/as-it-was`;
      let count = -Infinity; // Do not count the cleanup that opening performs.
      const die = (name: string): void => {
        if (count++ !== steps.indexOf(step)) return;
        expect(name).toBe(step.split(' ')[0]);
        fs.mkdirSync(dead);
        for (const file of fs.readdirSync(dir))
          if (file !== 'as-it-was') fs.copyFileSync(join(dir, file), join(dead, file));
      };
      const opened = await openWithHoles({
        sync: () => {
          die('sync');
        },
        rename: (from, to) => {
          die('rename');
          fs.renameSync(from, to);
        },
        remove: (path) => {
          die('remove');
          fs.rmSync(path, { force: true });
        },
      });
      count = 0;
      await opened.defragment();
      await opened.close();
      backend = undefined;
      const revived = await openLmdbBackend(dead);
      expect(countIn(revived)).toBe(100);
      expect(fs.readdirSync(dead).sort()).toEqual(['db', 'db-lock']);
      await put(revived, 8000, 10);
      await revived.defragment();
      expect(countIn(revived)).toBe(110);
      await revived.close();
    });
  }
});

const steps = ['remove', 'sync copy', 'rename', 'sync folder', 'remove lock'];

describe('appends', () => {
  let dir: string;
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'frontdesk-append-'));
  });
  afterEach(() => rm(dir, { recursive: true }));

  const entryOf = (id: number, value: string): BackendWrite => ({
    bucket: 'key',
    key: Buffer.from(String(id).padStart(8, '0')),
    value: Buffer.from(value),
  });

  const textsOf = (backend: Backend): string[] =>
    [...backend.scan('key')].map(({ key, value }) => `${String(key)}=${String(value)}`);

  describe('keys written in ascending order', () => {
    it('fill their LMDB pages', async () => {
      const backend = await openLmdbBackend(dir);
      const value = 'v'.repeat(1_100);
      for (let from = 0; from < 3_000; from += 300)
        await backend.commit(
          Array.from({ length: 300 }, (_, index) => entryOf(from + index, value)),
        );
      // Appends fit three entries per page, whereas inserts leave two.
      expect(backend.bytesInUse() / 3_000).toBeLessThan(1_500);
      await backend.close();
    });
  });

  describe('keys written in any order', () => {
    it('match the in-memory backend', async () => {
      const ids = fc.array(fc.array(fc.nat(50), { maxLength: 10 }), { maxLength: 10 });
      await fc.assert(
        fc.property(ids, async (commits) => {
          const [backend, twin] = [await openLmdbBackend(dir), memoryBackend()];
          await backend.commit([...backend.scan('key')].map(({ key }) => ({ bucket: 'key', key })));
          for (const [number, each] of commits.entries()) {
            // Some writes are deletes, including of the last key.
            const writes = each.map((id, index) => {
              const { value, ...entry } = entryOf(id, `${number}.${index}`);
              return id % 5 === 0 || !value ? entry : { ...entry, value };
            });
            await backend.commit(writes);
            await twin.commit(writes);
          }
          expect(textsOf(backend)).toEqual(textsOf(twin));
          await backend.close();
        }),
        { numRuns: 20 },
      );
    });

    it('are not lost when another handle has written a higher key', async () => {
      const [backend, other] = [await openLmdbBackend(dir), await openLmdbBackend(dir)];
      await backend.commit([entryOf(1, 'ours')]);
      await other.commit([entryOf(9, 'theirs')]);
      await backend.commit([entryOf(2, 'ours'), entryOf(3, 'ours')]);
      expect(textsOf(backend)).toEqual([1, 2, 3, 9].map((id) => expect.stringContaining(`${id}=`)));
      await other.close();
      await backend.close();
    });
  });
});

it('a scan of outlines has the entries of a scan, whatever their sizes', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-scan-'));
  const backend = await openLmdbBackend(dir);
  try {
    const entries = [5, 70_000, 0, 3000, 1_500_000, 1].map((size, index) => ({
      key: key(index),
      value: Buffer.alloc(size, String(index)),
    }));
    await backend.commit(entries.map((entry) => ({ bucket: 'key', ...entry })));
    const toText = (entry) => Buffer.concat([entry.key, entry.value]).toString();
    expect(Array.from(backend.scanOutlines(key(1)), toText)).toEqual(entries.slice(1).map(toText));
  } finally {
    await backend.close();
    await rm(dir, { recursive: true });
  }
});
