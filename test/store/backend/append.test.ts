import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.js';
import { memoryBackend, type Backend, type BackendWrite } from '../../../store/backend/backend.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-append-'));
});
afterEach(() => rm(dir, { recursive: true }));

const rowOf = (id: number, value: string): BackendWrite => ({
  table: 'key',
  key: Buffer.from(String(id).padStart(8, '0')),
  value: Buffer.from(value),
});

const textsOf = (tables: Backend): string[] =>
  [...tables.scan('key')].map(({ key, value }) => `${String(key)}=${String(value)}`);

describe('keys written in ascending order', () => {
  it('fill their LMDB pages', async () => {
    const tables = await openLmdbBackend(dir);
    const value = 'v'.repeat(1_100);
    for (let from = 0; from < 3_000; from += 300)
      await tables.commit(Array.from({ length: 300 }, (_, index) => rowOf(from + index, value)));
    // Appends fit three entries per page, whereas inserts leave two.
    expect(tables.bytesInUse() / 3_000).toBeLessThan(1_500);
    await tables.close();
  });
});

describe('keys written in any order', () => {
  it('match the in-memory backend', async () => {
    const ids = fc.array(fc.array(fc.nat(50), { maxLength: 10 }), { maxLength: 10 });
    await fc.assert(
      fc.asyncProperty(ids, async (commits) => {
        const [tables, twin] = [await openLmdbBackend(dir), memoryBackend()];
        await tables.commit([...tables.scan('key')].map(({ key }) => ({ table: 'key', key })));
        for (const [number, each] of commits.entries()) {
          // Some writes are deletes, including of the last key.
          const writes = each.map((id, index) => {
            const { value, ...row } = rowOf(id, `${number}.${index}`);
            return id % 5 === 0 || !value ? row : { ...row, value };
          });
          await tables.commit(writes);
          await twin.commit(writes);
        }
        expect(textsOf(tables)).toEqual(textsOf(twin));
        await tables.close();
      }),
      { numRuns: 20 },
    );
  });

  it('are not lost when another handle has written a higher key', async () => {
    const [tables, other] = [await openLmdbBackend(dir), await openLmdbBackend(dir)];
    await tables.commit([rowOf(1, 'ours')]);
    await other.commit([rowOf(9, 'theirs')]);
    await tables.commit([rowOf(2, 'ours'), rowOf(3, 'ours')]);
    expect(textsOf(tables)).toEqual([1, 2, 3, 9].map((id) => expect.stringContaining(`${id}=`)));
    await other.close();
    await tables.close();
  });
});
