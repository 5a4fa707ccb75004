import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { checkBackendFile, BackendDamagedError } from '../../../store/backend/file-check.js';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.js';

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

  it('rejects a non-LMDB file and names it in the error', () => {
    const copy = damaged('other', (whole) => Buffer.alloc(whole.length, 'other'));
    expect(() => {
      checkBackendFile(copy);
    }).toThrow(`${copy} is damaged: it has no valid LMDB meta pages`);
  });
});
