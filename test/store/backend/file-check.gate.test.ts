import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkBackendFile } from '../../../store/backend/file-check.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { BackendDamagedError } from '../../../store/recovery-advice.ts';
import { Random } from '../../store-simulation/random.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('backend file validation', () => {
  let dir: string;
  let path: string;
  beforeAll(async () => {
    dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-backend-'));
    path = join(dir, 'db');
    const backend = await openLmdbBackend(dir);
    for (let round = 0; round < 20; round++) {
      const writes = Array.from({ length: 50 }, (_, index) => ({
        bucket: 'key' as const,
        key: bytes(`key-${round}-${index}`),
        value: bytes('x'.repeat(200 * (1 + (index % 30)))),
      }));
      await backend.commit(writes);
      checkBackendFile(path);
      await backend.commit(writes.slice(10).map(({ bucket, key }) => ({ bucket, key })));
      checkBackendFile(path);
    }
    await backend.close();
  });
  afterAll(() => {
    fs.rmSync(dir, { recursive: true });
  });

  const damaged = (name: string, change: (whole: Buffer) => Buffer): string => {
    const copy = join(dir, name);
    fs.writeFileSync(copy, change(fs.readFileSync(path)));
    return copy;
  };

  it('accepts a valid LMDB file, a missing file and an empty file', () => {
    for (const file of [path, join(dir, 'missing'), damaged('empty', () => Buffer.alloc(0))])
      expect(() => checkBackendFile(file)).not.toThrow();
  });

  it.each([1, 100, 4096, 4200, 8192])('rejects a file truncated to %d bytes', (size) => {
    const copy = damaged(`cut-${size}`, (whole) => whole.subarray(0, size));
    expect(() => {
      checkBackendFile(copy);
    }).toThrow(BackendDamagedError);
  });

  it('rejects each overwritten page that LMDB would follow, and LMDB reads the rest', async () => {
    const pageBytes = fs.readFileSync(path).readUInt32LE(48);
    const copyDir = join(dir, 'copy');
    fs.mkdirSync(copyDir);
    const copy = join(copyDir, 'db');
    let rejected = 0;
    for (let start = 2 * pageBytes; start < fs.statSync(path).size; start += pageBytes) {
      // The damage covers the whole page, its header, its offsets or its last nodes, in turn.
      const [from, to] = [
        [0, pageBytes],
        [16, 24],
        [24, 40],
        [pageBytes / 2, pageBytes],
      ][(start / pageBytes) % 4];
      fs.writeFileSync(copy, fs.readFileSync(path).fill('Z', start + from, start + to));
      const backend = await openLmdbBackend(copyDir, { waitsForDisk: false }).catch((error) => {
        expect(error.message).toContain(`${copy} is damaged: `);
        rejected++;
      });
      if (!backend) continue;
      expect([...backend.scan('key')]).toHaveLength(200);
      await backend.commit([{ bucket: 'key', key: bytes('new'), value: Buffer.alloc(20_000) }]);
      await backend.close();
    }
    expect(rejected).toBeGreaterThan(20);
  });

  it('accepts a file after each commit of random binary keys, values and deletions', async () => {
    const random = new Random(1);
    const randomDir = join(dir, 'random');
    fs.mkdirSync(randomDir);
    const backend = await openLmdbBackend(randomDir, { waitsForDisk: false });
    // These bytes would show a key order that is signed or ignores trailing zeros.
    const randomKey = () =>
      Uint8Array.from({ length: 1 + random.integer(9) }, () => random.pick([0, 1, 127, 255]));
    const stored = [];
    for (let round = 0; round < 300; round++) {
      const puts = Array.from({ length: random.integer(200) }, () => ({
        bucket: random.pick(['key', 'lease']),
        key: randomKey(),
        value: Buffer.alloc(random.integer(random.pick([2, 300, 300, 5_000, 40_000]))),
      }));
      const deleteCount = round % 100 === 99 ? stored.length : random.integer(100);
      await backend.commit([...stored.splice(0, deleteCount), ...puts]);
      stored.push(...puts.map(({ bucket, key }) => ({ bucket, key })));
      if (round % 70 === 69) await backend.defragment();
      expect(() => checkBackendFile(join(randomDir, 'db'))).not.toThrow();
    }
    await backend.close();
  }, 120_000);

  it('rejects a non-LMDB file and names it in the error', () => {
    const copy = damaged('other', (whole) => Buffer.alloc(whole.length, 'other'));
    expect(() => {
      checkBackendFile(copy);
    }).toThrow(`${copy} is damaged: it has no valid LMDB meta pages`);
  });
});
