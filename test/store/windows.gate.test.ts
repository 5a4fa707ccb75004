import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeFailure } from '../../client/describe-failure.ts';
import { lmdbBackendStorage } from '../../store/consensus/lmdb-backend-storage.ts';
import { openMember, restoreBackup, saveSnapshot } from '../../store/index.ts';
import { nodeFileSteps } from '../../store/backend/database-files.ts';
import { openLmdbBackend } from '../../store/backend/lmdb-backend.ts';
import type { Backend } from '../../store/backend/backend.ts';
import { syncPath } from '../../runtime/files/sync-path.ts';
import { all, bytes, put, text } from '../contracts/operations.ts';
import { imitateWindows } from '../support/imitate-windows.ts';

const write = (backend: Backend, key: string) =>
  backend.commit([{ bucket: 'key', key: bytes(key), value: bytes(key) }]);
const keysOf = (backend: Pick<Backend, 'scan'>) =>
  Array.from(backend.scan('key'), ({ key }) => text(key));
const onFatal = (error: unknown) => {
  throw error;
};

(process.platform === 'linux' ? describe : describe.skip)('with Windows file semantics', () => {
  let dir: string;
  let undo: () => void;
  beforeEach(() => {
    dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'frontdesk-windows-')));
    undo = imitateWindows();
  });
  afterEach(() => {
    undo();
    fs.rmSync(dir, { recursive: true });
  });

  it('a member starts, defragments, saves a snapshot and is restored from it', async () => {
    const file = join(dir, 'snapshot.db');
    const member = await openMember({ dataDir: join(dir, 'first'), onFatal });
    await put(member.store, 'a');
    await member.maintenance.defragment();
    await put(member.store, 'b');
    await saveSnapshot(file, await member.maintenance.snapshot());
    await member.close();
    fs.mkdirSync(join(dir, 'second'));
    await restoreBackup({
      file,
      dataDir: join(dir, 'second'),
      name: 'default',
      initialCluster: [{ name: 'default', peerUrls: ['http://127.0.0.1:2380'] }],
      clusterToken: 'token',
      skipHashCheck: false,
      bumpRevision: 0,
    });
    for (const name of ['first', 'second']) {
      const reopened = await openMember({ dataDir: join(dir, name), onFatal });
      expect((await reopened.store.range(all)).kvs.map(({ key }) => text(key))).toEqual(['a', 'b']);
      await reopened.close();
    }
  });

  it('defragmentation keeps open views and deletes each old file once it is closed', async () => {
    const backend = await openLmdbBackend(dir);
    await write(backend, 'a');
    const view = backend.view();
    for (const key of ['b', 'c']) {
      await backend.defragment();
      await write(backend, key);
    }
    expect(keysOf(view)).toEqual(['a']);
    view.close();
    await backend.close();
    expect(fs.readdirSync(dir).sort()).toEqual(['db.generation-2', 'db.generation-2-lock']);
    const reopened = await openLmdbBackend(dir);
    expect(keysOf(reopened)).toEqual(['a', 'b', 'c']);
    expect(fs.readdirSync(dir).sort()).toEqual(['db', 'db-lock']);
    await reopened.close();
  });

  it("a leader's snapshot replaces a backend that is still open", async () => {
    const storage = lmdbBackendStorage(dir);
    let current = await storage.open();
    for (const [index, key] of ['a', 'b', 'c'].entries()) {
      await write(await storage.stage(), key);
      await storage.seal(index + 1);
      const old = current;
      current = await storage.adopt();
      await write(current, 'later');
      await old.close();
      expect(keysOf(current)).toEqual([key, 'later']);
    }
    await current.close();
    const reopened = await openLmdbBackend(dir);
    expect(keysOf(reopened)).toEqual(['c', 'later']);
    await reopened.close();
  });

  it('a crash before any file operation loses no committed entry', async () => {
    const live = join(dir, 'live');
    const committed: string[] = [];
    const crashes: { path: string; keys: string[] }[] = [];
    const files = { ...nodeFileSteps };
    for (const step of ['sync', 'rename', 'remove'] as const) {
      files[step] = (from: string, to = '') => {
        const path = join(dir, `crash-${crashes.length}`);
        fs.cpSync(live, path, { recursive: true, filter: (name) => !name.endsWith('-lock') });
        crashes.push({ path, keys: [...committed] });
        nodeFileSteps[step](from, to);
      };
    }
    const backend = await openLmdbBackend(live, { files });
    const view = backend.view();
    for (const key of ['a', 'b']) {
      await backend.defragment();
      await write(backend, key);
      committed.push(key);
    }
    view.close();
    await backend.close();
    await (await openLmdbBackend(live, { files })).close();
    expect(crashes.length).toBeGreaterThan(15);
    for (const { path, keys } of crashes) {
      const recovered = await openLmdbBackend(path);
      expect(keysOf(recovered)).toEqual(keys);
      await recovered.close();
    }
  });

  it.each([
    ['a directory', 'EIO', '.'],
    ['a file', 'EIO', 'file'],
    ['a file', 'EPERM', 'file'],
  ])('syncPath of %s reports %s', (_, code, name) => {
    fs.writeFileSync(join(dir, 'file'), '');
    fs.fsyncSync = () => {
      throw Object.assign(new Error(code), { code });
    };
    expect(() => {
      syncPath(join(dir, name));
    }).toThrow(code);
  });
});

it('describeFailure mentions a port only for an error of listen', () => {
  const lineOf = (fields: object) =>
    describeFailure(Object.assign(new Error('EPERM: operation not permitted, fsync'), fields)).line;
  expect(lineOf({ code: 'EPERM', syscall: 'fsync' })).toBe('EPERM: operation not permitted, fsync');
  expect(lineOf({ code: 'EACCES', syscall: 'listen', address: '127.0.0.1', port: 443 })).toBe(
    'not allowed to listen on 127.0.0.1:443',
  );
});
