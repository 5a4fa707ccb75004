import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { encodeMetaPage } from '../../../store/backup/bbolt-format.ts';
import { openBbolt } from '../../../store/backup/bbolt-reader.ts';
import { encodeFile, planFile } from '../../../store/backup/bbolt-writer.ts';
import { bufferSource } from './buffer-source.ts';
import { BackupDamagedError } from '../../../store/backup/errors.ts';
import type { BucketEntry } from '../../../store/backend/backend.ts';
import { collectGarbage } from '../../support/garbage.ts';

type Buckets = Readonly<Record<string, readonly BucketEntry[]>>;

const entry = (key: string | Uint8Array, value: string | Uint8Array): BucketEntry => ({
  key: Buffer.from(key as string),
  value: Buffer.from(value as string),
});

async function fileOf(buckets: Buckets, pageBytes = 4096): Promise<Buffer> {
  const named = Object.entries(buckets)
    .map(([name, entries]) => ({ name, entries: () => entries }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const plan = await planFile(named, pageBytes);
  const chunks: Uint8Array[] = [];
  for await (const chunk of encodeFile(named, plan, pageBytes)) chunks.push(chunk);
  const file = Buffer.concat(chunks);
  expect(file.length).toBe(plan.sizeBytes);
  return file;
}

function entriesIn(file: Uint8Array): Buckets {
  const opened = openBbolt(bufferSource(file));
  return Object.fromEntries(
    opened.bucketNames.map((name) => [name, [...(opened.entries(name) ?? [])]]),
  );
}

/** Formats buckets as a string, which Jest compares about 100 times faster than byte arrays. */
const textOf = (buckets: Buckets): string =>
  Object.entries(buckets)
    .map(([name, entries]) => [
      name,
      ...entries.map(({ key, value }) => `${hex(key)}=${hex(value)}`),
    ])
    .join('\n');

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

const many = (count: number, valueBytes: number): BucketEntry[] =>
  Array.from({ length: count }, (_, i) =>
    entry(`key-${String(i).padStart(8, '0')}`, Buffer.alloc(valueBytes, i)),
  );

describe('a bbolt file', () => {
  it('round-trips arbitrary entries', async () => {
    const bytes = fc.uint8Array({ minLength: 1, maxLength: 40 });
    const value = fc.oneof(
      { weight: 9, arbitrary: fc.uint8Array({ maxLength: 200 }) },
      { weight: 1, arbitrary: fc.nat(20_000).map((size) => Buffer.alloc(size, size)) },
    );
    const entries = fc
      .uniqueArray(fc.tuple(bytes, value), {
        maxLength: 60,
        selector: ([key]) => Buffer.from(key).toString('hex'),
      })
      .map((pairs) =>
        pairs.map(([key, text]) => entry(key, text)).sort((a, b) => Buffer.compare(a.key, b.key)),
      );
    const pageSizes = fc.constantFrom(512, 1024, 4096, 65_536);
    await fc.assert(
      fc.property(
        fc.record({ a: entries, key: entries, 'z z': entries }),
        pageSizes,
        async (all, size) => {
          expect(textOf(entriesIn(await fileOf(all, size)))).toBe(textOf(all));
        },
      ),
      { numRuns: 40 },
    );
  });

  it('supports empty buckets, multi-level trees and multi-page values', async () => {
    const big = entry('big', Buffer.alloc(1_000_000, 7));
    const buckets = { empty: [], key: many(20_000, 30), meta: [big, entry('small', 'x')] };
    expect(textOf(entriesIn(await fileOf(buckets, 512)))).toBe(textOf(buckets));
  });

  it('is written in bounded memory', async () => {
    const values: WeakRef<ArrayBuffer>[] = [];
    const chunks: WeakRef<ArrayBuffer>[] = [];
    const entries = function* (): Iterable<BucketEntry> {
      for (let i = 0; i < 2_000; i++) {
        const value = new Uint8Array(5_000);
        values.push(new WeakRef(value.buffer));
        yield { key: Buffer.from(`key-${String(i).padStart(8, '0')}`), value };
      }
    };
    const countRetained = (references) => references.filter((it) => it.deref()).length;
    const buckets = [{ name: 'key', entries }];
    const plan = await planFile(buckets);
    const plannedCount = values.length;
    let bytes = 0;
    let nearEnd;
    for await (const chunk of encodeFile(buckets, plan)) {
      bytes += chunk.length;
      chunks.push(new WeakRef(chunk.buffer));
      // The writer could also retain copies, but only of entries that it has read ahead.
      const readShare = (values.length - plannedCount) / plannedCount;
      expect(readShare - bytes / plan.sizeBytes).toBeLessThan(0.1);
      if (nearEnd || bytes < 0.8 * plan.sizeBytes) continue;
      await collectGarbage();
      nearEnd = { values: countRetained(values), chunks: countRetained(chunks) };
    }
    expect(bytes).toBe(plan.sizeBytes);
    expect(nearEnd.values).toBeLessThan(10);
    expect(nearEnd.chunks).toBeLessThan(3);
  });

  it('is streamed in chunks of at most two large entries', async () => {
    const entries = Array.from({ length: 40 }, (_, i) =>
      entry(`key-${i + 10}`, Buffer.alloc(1_000_000)),
    );
    const buckets = [{ name: 'key', entries: () => entries }];
    const sizes: number[] = [];
    for await (const { length } of encodeFile(buckets, await planFile(buckets))) sizes.push(length);
    expect(Math.max(...sizes)).toBeLessThan(2_100_000);
  });

  it('falls back to the other meta page when one is corrupt', async () => {
    const buckets = { key: many(3, 10) };
    const file = await fileOf(buckets);
    for (const metaPage of [0, 1]) {
      const copy = Buffer.from(file);
      copy[metaPage * 4096 + 70] = 0xff;
      expect(textOf(entriesIn(copy))).toBe(textOf(buckets));
    }
    const copy = Buffer.from(file);
    copy[70] = copy[4096 + 70] = 0xff;
    expect(() => entriesIn(copy)).toThrow(
      'backup is damaged at offset 0: meta page checksum mismatch',
    );
  });

  it('is rejected when it is truncated or has no valid meta page', async () => {
    const file = await fileOf({ key: many(300, 100) });
    expect(() => entriesIn(file.subarray(0, file.length - 4096))).toThrow(
      `backup is damaged: it has ${file.length - 4096} bytes, expected ${file.length}`,
    );
    expect(() => entriesIn(Buffer.alloc(8192))).toThrow('invalid bbolt magic number');
    expect(() => entriesIn(Buffer.alloc(0))).toThrow('0 bytes are too few for a bbolt file');
  });
});

describe('a corrupt bbolt file without a checksum', () => {
  const buckets = { alarm: [], key: many(120, 40), lease: [entry('l', Buffer.alloc(3_000, 1))] };

  it('is rejected if the root points to a meta page, another tree or past the end', async () => {
    const file = await fileOf(buckets, 512);
    const { rootPage, pageCount } = openBbolt(bufferSource(file)).meta;
    const meta = { pageBytes: 512, freelistPage: 2, transaction: 9 };
    const rooted = (root: number): Buffer =>
      Buffer.concat([
        encodeMetaPage(0, { ...meta, rootPage: root, pageCount }),
        file.subarray(512),
      ]);
    expect(textOf(entriesIn(rooted(rootPage)))).toBe(textOf(buckets));
    for (const root of [0, 1, pageCount, pageCount + 7, 2 ** 52]) {
      expect(() => entriesIn(rooted(root))).toThrow(BackupDamagedError);
    }
    // Using another tree as the root bucket yields entries that belong to no bucket.
    expect(() => entriesIn(rooted(rootPage - 1))).toThrow(BackupDamagedError);
  });

  it('is either read or reported as damaged after a single bit flip', async () => {
    const file = await fileOf(buckets, 512);
    let rejected = 0;
    let tries = 0;
    for (let at = 0; at < file.length; at++) {
      if (at % 7 !== 0 && at % 512 >= 32) continue; // Test all page header bytes; sample the rest.
      const copy = Buffer.from(file);
      copy[at] = (copy[at] ?? 0) ^ (1 << (at % 8));
      tries++;
      try {
        entriesIn(copy);
      } catch (error) {
        if (!(error instanceof BackupDamagedError)) throw error;
        rejected++;
      }
    }
    expect(rejected).toBeGreaterThan(tries / 20);
  });

  it('is reported as damaged when truncated to any length', async () => {
    const file = await fileOf(buckets, 512);
    for (let size = 0; size < file.length; size += 37)
      expect(() => entriesIn(file.subarray(0, size))).toThrow(BackupDamagedError);
  });

  it('is either read or reported as damaged after a random overwrite', async () => {
    const file = await fileOf(buckets, 512);
    await fc.assert(
      fc.property(
        fc.nat(file.length - 600),
        fc.uint8Array({ minLength: 1, maxLength: 512 }),
        (at, noise) => {
          const copy = Buffer.from(file);
          copy.set(noise, at);
          try {
            entriesIn(copy);
          } catch (error) {
            if (!(error instanceof BackupDamagedError)) throw error;
          }
          return Promise.resolve();
        },
      ),
      { numRuns: 300 },
    );
  });
});
