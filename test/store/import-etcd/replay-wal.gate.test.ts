// Opens and migrates the data directories of a real etcd whose database is behind its WAL.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { migrateEtcdDataDir } from '../../../store/import-etcd/migrate-data-dir.ts';
import { connectEtcd, openBackup, type KeyValueStore } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { EtcdProcess } from '../../support/programs/etcd-process.ts';
import { ctl } from '../backup/etcd-fixture.ts';

/** With these settings, etcd commits its database only when it stops, or for a compaction. */
const args = ['--backend-batch-interval=1h', '--backend-batch-limit=100000'];

async function startEtcd() {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-wal-'));
  const etcd = await EtcdProcess.start({ program: ['etcd'], dataDir, args });
  const client = await connectEtcd({ endpoints: [etcd.endpoint] });
  onTestFinished(async () => {
    await client.close();
    await etcd.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  const put = (key: string, lease = 0n, modRevision = 0) =>
    client.txn({
      compare: [{ key: Buffer.from(key), target: 'mod', result: 'equal', number: modRevision }],
      success: [{ type: 'put', key: Buffer.from(key), value: Buffer.from(`of ${key}`), lease }],
      failure: [{ type: 'range', key: Buffer.from(key) }],
    });
  return { dataDir, etcd, client, put };
}

async function contentOf(store: KeyValueStore) {
  const { revision, kvs } = await store.range({ key: Uint8Array.of(0), end: Uint8Array.of(0) });
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
  return {
    revision,
    kvs: kvs.map((kv) => [text(kv.key), text(kv.value), kv.modRevision, kv.version]),
  };
}

async function open(path: string) {
  const warnings: string[] = [];
  const onWarning = (message: string) => void warnings.push(message);
  const store = await openBackup({ path, skipHashCheck: false, onProgress: () => {}, onWarning });
  const content = await contentOf(store);
  await store.close();
  return { content, warnings };
}

describeWithEtcd("etcd's WAL", () => {
  it('is replayed after a crash, for the directory and for its db file', async () => {
    const { dataDir, etcd, client, put } = await startEtcd();
    await client.grantLease(600, 1n);
    await put('revoked', 1n);
    await put('deleted');
    await client.compact(2);
    await ctl(etcd.endpoint, 'del', 'deleted');
    await client.revokeLease(1n);
    await client.grantLease(600, 2n);
    await put('leased', 2n);
    await expect(put('without-lease', 3n)).rejects.toThrow('lease not found');
    for (let i = 0; i < 20; i++) await put(`key-${i % 10}`);
    await ctl(etcd.endpoint, 'put', 'key-0', 'changed');
    const content = await contentOf(client);
    await etcd.kill();
    const warnings = [
      expect.stringMatching(/^etcd did not stop cleanly: \d+ writes were replayed/),
    ];
    for (const path of ['.', 'member/snap', 'member/snap/db'])
      expect(await open(join(dataDir, path))).toEqual({ content, warnings });
    await expect(migrateEtcdDataDir(dataDir)).rejects.toThrow('not shut down cleanly');
  });

  it('is not replayed if etcd may have denied a write', async () => {
    const { dataDir, etcd } = await startEtcd();
    await ctl(etcd.endpoint, 'user', 'add', 'root:secret');
    await ctl(etcd.endpoint, 'user', 'grant-role', 'root', 'root');
    await ctl(etcd.endpoint, 'user', 'add', 'ann:secret');
    await ctl(etcd.endpoint, 'auth', 'enable');
    await expect(ctl(etcd.endpoint, '--user=ann:secret', 'put', 'a', 'b')).rejects.toThrow(
      'denied',
    );
    await etcd.kill();
    expect(await open(dataDir)).toMatchObject({
      content: { kvs: [] },
      warnings: [expect.stringContaining('not replayed, because etcd has authentication')],
    });
  });

  it('does not suggest a crash if it ends with requests that changed no key', async () => {
    const { dataDir, etcd, client, put } = await startEtcd();
    const { revision } = await put('a');
    await client.compact(revision);
    await put('a');
    await ctl(etcd.endpoint, 'del', 'missing');
    await client.grantLease(600, 1n);
    await client.grantLease(600, 2n);
    await client.revokeLease(2n);
    await ctl(etcd.endpoint, 'alarm', 'list');
    const content = await contentOf(client);
    await etcd.terminate();
    expect(await open(dataDir)).toEqual({ content, warnings: [] });
    expect(await migrateEtcdDataDir(dataDir)).toMatchObject({ revision });
  });
});
