import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { memoryBackend, type Backend } from '../../../store/backend/backend.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function onDisk(run: (backend: Backend) => Promise<void>): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-view-'));
  const backend = await openLmdbBackend(dir);
  try {
    await run(backend);
  } finally {
    await backend.close();
    await rm(dir, { recursive: true });
  }
}

const inMemory = (run: (backend: Backend) => Promise<void>): Promise<void> => run(memoryBackend());

const put = (backend: Backend, count: number, value: string): Promise<void> =>
  backend.commit(
    Array.from({ length: count }, (_, i) => ({
      bucket: 'key',
      key: bytes(`key-${String(i).padStart(5, '0')}`),
      value: bytes(value),
    })),
  );

describe.each([
  ['on disk', onDisk],
  ['in memory', inMemory],
])('a backend view %s', (_name, withBackend) => {
  it('is unaffected by updates, inserts and deletes, even during a scan', async () => {
    await withBackend(async (backend) => {
      await put(backend, 3_000, 'old');
      const view = backend.view();
      const entries = view.scan('key')[Symbol.iterator]();
      let seen = 0;
      for (let step = entries.next(); step.done !== true; step = entries.next()) {
        expect(Buffer.from(step.value.value).toString()).toBe('old');
        if (seen === 10) await put(backend, 4_000, 'new');
        if (seen === 1_000) {
          await backend.commit([{ bucket: 'key', key: bytes('key-02000') }]);
          expect(backend.get('key', bytes('key-02000'))).toBeUndefined();
        }
        seen++;
      }
      expect(seen).toBe(3_000);
      expect(Buffer.from(view.get('key', bytes('key-02000')) ?? []).toString()).toBe('old');
      view.close();
      view.close();
      expect([...backend.scan('key')]).toHaveLength(3_999);
    });
  });

  it('sees the latest commit, scans from a start key, and can coexist with another view', async () => {
    await withBackend(async (backend) => {
      await put(backend, 3, 'a');
      const first = backend.view();
      await put(backend, 3, 'b');
      const second = backend.view();
      const values = (view: typeof first): string[] =>
        [...view.scan('key', bytes('key-00001'))].map(({ value }) => Buffer.from(value).toString());
      expect(values(second)).toEqual(['b', 'b']);
      first.close();
      await put(backend, 3, 'c');
      expect(values(second)).toEqual(['b', 'b']);
      second.close();
      expect(Buffer.from(backend.get('key', bytes('key-00002')) ?? []).toString()).toBe('c');
    });
  });
});
