import fs from 'node:fs';
import { bucketNames } from '../../../store/backend/backend.ts';
import { checkBackendFile } from '../../../store/backend/file-check.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { Random } from '../../store-simulation/random.ts';
import { useFiles } from '../../support/use-files.ts';
import { changeText, leakPage, writeWithoutChecksums } from './change-file.ts';

beforeEach(() => useFiles({}));

const put = (bucket, key, value) => ({ bucket, key: Buffer.from(key), value: Buffer.from(value) });
const mismatch = (bucket) => `db is damaged: the checksum of bucket "${bucket}" is wrong`;

async function withBackend(use = () => undefined) {
  const backend = await openLmdbBackend('.', { waitsForDisk: false });
  try {
    return await use(backend);
  } finally {
    await backend.close();
  }
}

function verify(backend) {
  const view = backend.view();
  return view.verify().finally(() => view.close());
}

it.each([
  ...bucketNames.map((bucket) => ['a value', bucket, 'a', 'amount-1000']),
  ['a key', 'key', 'amount-1000', ''],
  ['the end of a large value', 'key', 'a', `${'x'.repeat(50_000)}amount-1000`],
])(
  'a changed bit in %s of bucket %s fails verify and each start',
  async (_, bucket, key, value) => {
    await withBackend(async (backend) => {
      await backend.commit([put(bucket, key, value)]);
      await verify(backend);
      changeText('db', 'amount-1000', 'amount-9000');
      await expect(verify(backend)).rejects.toThrow(mismatch(bucket));
    });
    for (let start = 0; start < 2; start++)
      await expect(withBackend()).rejects.toThrow(mismatch(bucket));
  },
);

it('a changed name of a bucket fails the start', async () => {
  await withBackend((backend) => backend.commit([put('lease', 'a', 'b')]));
  changeText('db', 'lease', 'leasd');
  await expect(withBackend()).rejects.toThrow(mismatch('lease'));
});

it('a start does not change a file that has checksums', async () => {
  await withBackend();
  const before = fs.readFileSync('db');
  await withBackend();
  expect(fs.readFileSync('db').equals(before)).toBe(true);
});

it.each([0, 1])('damage is still found after %d commits and a defragmentation', async (count) => {
  await withBackend(async (backend) => {
    await backend.commit([put('key', 'a', 'amount-1000')]);
    changeText('db', 'amount-1000', 'amount-9000');
    if (count > 0) await backend.commit([put('key', 'b', '')]);
    await backend.defragment();
  });
  await expect(withBackend()).rejects.toThrow(mismatch('key'));
});

it('a copy entry by entry does not hide damage behind new checksums', async () => {
  await withBackend((backend) => backend.commit([put('key', 'a', 'amount-1000')]));
  leakPage('db');
  await withBackend(async (backend) => {
    changeText('db', 'amount-1000', 'amount-9000');
    await expect(backend.defragment()).rejects.toThrow(mismatch('key'));
  });
  expect(fs.readdirSync('.').filter((name) => name.includes('defrag'))).toEqual([]);
});

it('a commit without checksums is not taken for damage, but later damage is', async () => {
  await withBackend((backend) => backend.commit([put('key', 'a', 'old')]));
  await writeWithoutChecksums('db', (keys) =>
    keys.put(Buffer.from('a'), Buffer.from('amount-1000')),
  );
  await withBackend(verify);
  changeText('db', 'amount-1000', 'amount-9000');
  await expect(withBackend()).rejects.toThrow(mismatch('key'));
});

it('the checksums stay right if a commit repeats keys, or has empty values or long keys', () =>
  withBackend(async (backend) => {
    const random = new Random(1);
    for (let round = 0; round < 60; round++) {
      const writes = Array.from({ length: random.integer(20) }, () => ({
        bucket: random.pick(['key', 'authUsers']),
        key: Buffer.alloc(random.pick([1, 1, 3_000]), round + random.integer(4)),
        value: random.chance(0.3)
          ? undefined
          : new Uint8Array(random.pick([0, 9, 70_000])).fill(round),
      }));
      await Promise.all([verify(backend), backend.commit(writes)]);
      expect(() => checkBackendFile('db')).not.toThrow();
    }
  }));

it('verify reads a large view in steps, and stops if the view is closed', () =>
  withBackend(async (backend) => {
    await backend.commit(Array.from({ length: 5_000 }, (_, i) => put('key', String(i), 'x')));
    await verify(backend);
    const view = backend.view();
    const verifying = view.verify();
    view.close();
    await expect(verifying).rejects.toThrow('aborted');
    expect(backend.damage).toBeUndefined();
  }));
