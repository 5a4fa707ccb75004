// Tests restore without etcd: data round-trips, damaged backups are rejected, and a failed restore
// leaves nothing behind.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { migrateEtcdDataDir } from '../../../store/import-etcd/migrate-data-dir.ts';
import { openBbolt } from '../../../store/backup/bbolt-reader.ts';
import { encodeFile, planFile, type BucketSource } from '../../../store/backup/bbolt-writer.ts';
import { changeText } from '../backend/change-file.ts';
import { bufferSource } from './buffer-source.ts';
import { restoreBackup, type RestoreResult } from '../../../store/backup/restore.ts';
import { saveSnapshot } from '../../../store/backup/save.ts';
import { readBackupStatus } from '../../../store/backup/status.ts';
import { openMember, type Member } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';

let dir = '';
let file = '';
let whole: Buffer;
let hash: number;

const openAt = (dataDir: string): Promise<Member> =>
  openMember({
    dataDir,
    onFatal: (error) => {
      throw error;
    },
  });

const cluster = [{ name: 'default', peerUrls: ['http://localhost:2380'] }];

const restoreTo = (
  dataDir: string,
  overrides: Partial<Parameters<typeof restoreBackup>[0]> = {},
): Promise<RestoreResult> =>
  restoreBackup({
    file,
    dataDir,
    name: 'default',
    initialCluster: cluster,
    clusterToken: 'etcd-cluster',
    skipHashCheck: false,
    bumpRevision: 0,
    ...overrides,
  });

const bytes = (text: string): Uint8Array => Buffer.from(text);

beforeAll(async () => {
  dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-restore-'));
  file = join(dir, 'whole.snap');
  const member = await openAt(join(dir, 'source'));
  const { id } = await member.store.grantLease(1_000);
  for (let i = 0; i < 300; i++) {
    const key = bytes(`key-${i % 200}`);
    const value = Buffer.alloc(i % 100 === 7 ? 20_000 : i, i);
    const lease = i % 9 === 0 ? id : 0n;
    await member.store.txn({
      compare: [],
      success: [{ type: 'put', key, value, lease }],
      failure: [],
    });
  }
  await member.store.compact(200);
  hash = (await member.maintenance.hashKv(0)).hash;
  await saveSnapshot(file, await member.maintenance.snapshot());
  await member.close();
  whole = fs.readFileSync(file);
});
afterAll(() => {
  fs.rmSync(dir, { recursive: true, force: true });
});

describe('restoreBackup', () => {
  it('creates a member with the same data and an identity derived from the flags', async () => {
    const dataDir = join(dir, 'same');
    const restored = await restoreTo(dataDir, { clusterToken: 'another' });
    expect(restored).toMatchObject({ revision: 301, unknownBuckets: [] });
    const member = await openAt(dataDir);
    expect((await member.maintenance.hashKv(0)).hash).toBe(hash);
    expect(member.header()).toMatchObject({
      clusterId: restored.clusterId,
      memberId: restored.memberId,
      revision: 301,
    });
    const [lease = 0n] = await member.storeFor().leases();
    const ttl = await member.storeFor().leaseTimeToLive(lease, true);
    expect(ttl?.keys.length).toBeGreaterThan(10);
    await member.close();
  });

  it.each([
    ['empty', fs.truncateSync],
    ['missing', fs.rmSync],
  ])('creates a member that does not start once its database is %s', async (name, lose) => {
    const dataDir = join(dir, name);
    await restoreTo(dataDir);
    await (await openAt(dataDir)).close();
    lose(join(dataDir, 'member/snap/db'));
    await expect(openAt(dataDir)).rejects.toThrow('member/snap/db is missing');
    // A refused start of 0.9.0 leaves a database without entries.
    await (await openLmdbBackend(join(dataDir, 'member/snap'))).close();
    await expect(openAt(dataDir)).rejects.toThrow('older than the log. Check member/snap/db');
    const salvage = { file: join(dataDir, 'member/snap/db'), skipHashCheck: true };
    await expect(restoreTo(join(dir, 'never'), salvage)).rejects.toThrow('is an empty database');
  });

  it('fills the existing directory of a new volume', async () => {
    const dataDir = join(dir, 'volume');
    fs.mkdirSync(join(dataDir, 'lost+found'), { recursive: true });
    const { ino } = fs.statSync(dataDir);
    await restoreTo(dataDir);
    expect(fs.statSync(dataDir).ino).toBe(ino);
    expect(fs.readdirSync(dataDir)).toEqual(expect.arrayContaining(['lost+found', 'member']));
  });

  it('deletes what an interrupted one has left only once it has succeeded, and can read it', async () => {
    const dataDir = join(dir, 'staged');
    const staged = join(dataDir, 'member.recover-20260131T120000');
    fs.mkdirSync(staged, { recursive: true });
    const [intact, damaged] = [join(staged, 'intact.db'), join(dir, 'changed-hash.db')];
    fs.writeFileSync(intact, whole);
    fs.writeFileSync(damaged, Buffer.concat([whole.subarray(0, -32), Buffer.alloc(32)]));
    await expect(restoreTo(dataDir, { file: damaged })).rejects.toThrow(/sha256|hash|checksum/i);
    expect(fs.readdirSync(staged)).toEqual(['intact.db']);
    expect(await restoreTo(dataDir, { file: intact })).toMatchObject({ revision: 301 });
    expect(fs.existsSync(staged)).toBe(false);
  });

  it('salvages a database with a wrong checksum, and warns', async () => {
    const [damaged, dataDir] = [join(dir, 'changed.db'), join(dir, 'salvaged')];
    fs.copyFileSync(join(dir, 'source/member/snap/db'), damaged);
    changeText(damaged, 'key-199', 'key-999');
    expect(await restoreTo(dataDir, { file: damaged, skipHashCheck: true })).toMatchObject({
      revision: 301,
      warnings: [expect.stringContaining(`${damaged} is damaged: the checksum of bucket "key"`)],
    });
    await (await openAt(dataDir)).close();
  });

  it.each([
    ['count of entries', 128],
    ['root of the free list', 91],
  ])('salvages a database with a wrong %s, and warns', async (_field, offset) => {
    const database = fs.readFileSync(join(dir, 'source/member/snap/db'));
    for (const metaPage of [0, database.readUInt32LE(48)]) database[metaPage + offset]++;
    const dataDir = join(dir, `salvaged-${offset}`);
    fs.writeFileSync(`${dataDir}.db`, database);
    expect(await restoreTo(dataDir, { file: `${dataDir}.db`, skipHashCheck: true })).toMatchObject({
      revision: 301,
      warnings: [expect.stringContaining('is damaged')],
    });
  });

  it('with a revision bump continues at the higher revision and compacts earlier ones', async () => {
    const dataDir = join(dir, 'bumped');
    await restoreTo(dataDir, { bumpRevision: 1_000 });
    const member = await openAt(dataDir);
    const all = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
    expect(await member.store.range(all)).toMatchObject({ revision: 1_301, count: 200 });
    await expect(member.store.range({ ...all, revision: 301 })).rejects.toMatchObject({
      code: 'compacted',
    });
    const put = { type: 'put', key: bytes('new'), value: bytes('x') } as const;
    expect((await member.store.txn({ compare: [], success: [put], failure: [] })).revision).toBe(
      1_302,
    );
    await member.close();
  });

  it('rejects a snapshot with a corrupted or missing byte', async () => {
    for (let at = 0; at < whole.length; at += 1_009) {
      const copy = Buffer.from(whole);
      copy[at] = (copy[at] ?? 0) ^ 0x10;
      fs.writeFileSync(join(dir, 'flipped'), copy);
      const target = join(dir, 'never');
      await expect(restoreTo(target, { file: join(dir, 'flipped') })).rejects.toMatchObject({
        name: 'BackupDamagedError',
      });
      expect(fs.existsSync(target)).toBe(false);
    }
    for (const size of [0, 1, 32, 512, 4_096, whole.length - 4_096, whole.length - 1]) {
      fs.writeFileSync(join(dir, 'cut'), whole.subarray(0, size));
      await expect(restoreTo(join(dir, 'never'), { file: join(dir, 'cut') })).rejects.toThrow(
        size === 0 ? /it is empty/ : /is damaged|has no SHA-256 at its end/,
      );
    }
    expect(fs.readdirSync(dir).filter((name) => name.startsWith('never'))).toEqual([]);
  });

  it('accepts a snapshot without a digest only with skipHashCheck, and validates each entry', async () => {
    const body = whole.subarray(0, whole.length - 32);
    const bare = join(dir, 'bare');
    fs.writeFileSync(bare, body);
    await expect(restoreTo(join(dir, 'never'), { file: bare })).rejects.toThrow(
      '--skip-hash-check',
    );
    await restoreTo(join(dir, 'from-bare'), { file: bare, skipHashCheck: true });
    // Entries that are valid in bbolt but invalid for the store.
    for (const [bucket, key, value] of [
      ['key', 'x', 'y'],
      ['key', '\0\0\0\0\0\0\0\x05_\0\0\0\0\0\0\0\0', 'nonsense'],
      ['lease', '12345678', '\x08\x01\x10\x05'],
      ['alarm', '\x08\x01\x10\x09', ''],
      ['members', 'not-hex', '{}'],
      ['meta', 'term', 'short'],
    ] as const) {
      fs.writeFileSync(
        bare,
        await withEntry(body, bucket, { key: bytes(key), value: bytes(value) }),
      );
      const attempt = restoreTo(join(dir, 'never'), { file: bare, skipHashCheck: true });
      await expect(attempt).rejects.toThrow(`of bucket ${bucket} is invalid`);
    }
    expect(fs.existsSync(join(dir, 'never'))).toBe(false);
  });

  it('reports the unknown buckets of a newer etcd', async () => {
    const body = whole.subarray(0, whole.length - 32);
    const entry = { key: bytes('a'), value: bytes('b') };
    const newer = join(dir, 'newer');
    fs.writeFileSync(newer, await withEntry(body, 'zones', entry));
    const restored = await restoreTo(join(dir, 'older'), { file: newer, skipHashCheck: true });
    expect(restored.unknownBuckets).toEqual(['zones']);
  });

  it('rejects a non-empty target directory and an invalid initial cluster', async () => {
    const target = join(dir, 'taken');
    fs.mkdirSync(target);
    fs.writeFileSync(join(target, 'precious'), '');
    await expect(restoreTo(target)).rejects.toThrow('exists and is not empty');
    expect(fs.readdirSync(target)).toEqual(['precious']);
    await expect(restoreTo(join(dir, 'never'), { name: 'other' })).rejects.toThrow(
      'there is no member other in the initial cluster',
    );
    const twins = [...cluster, { name: 'twin', peerUrls: ['http://localhost:2380'] }];
    await expect(restoreTo(join(dir, 'never'), { initialCluster: twins })).rejects.toThrow(
      'two members of the initial cluster have the same peer URLs',
    );
  });
});

describe('importing an etcd data directory', () => {
  it('does nothing for a frontdesk directory or a missing one', async () => {
    expect(await migrateEtcdDataDir(join(dir, 'same'))).toBeUndefined();
    expect(await migrateEtcdDataDir(join(dir, 'nothing'))).toBeUndefined();
  });
});

/** Returns the bbolt database with one extra entry and without a digest. */
async function withEntry(
  body: Buffer,
  bucket: string,
  entry: { key: Uint8Array; value: Uint8Array },
): Promise<Buffer> {
  const opened = openBbolt(bufferSource(body));
  const buckets: BucketSource[] = [...new Set([...opened.bucketNames, bucket])]
    .sort()
    .map((name) => {
      const entries = new Map(
        [...(opened.entries(name) ?? []), ...(name === bucket ? [entry] : [])].map((each) => [
          Buffer.from(each.key).toString('latin1'),
          each,
        ]),
      );
      const sorted = [...entries.values()].sort((a, b) => Buffer.compare(a.key, b.key));
      return { name, entries: () => sorted };
    });
  const chunks: Uint8Array[] = [];
  for await (const chunk of encodeFile(buckets, await planFile(buckets))) chunks.push(chunk);
  return Buffer.concat(chunks);
}

it('a snapshot ends with the SHA-256 of its contents', () => {
  const digest = createHash('sha256').update(whole.subarray(0, -32)).digest();
  expect(digest.equals(whole.subarray(-32))).toBe(true);
});

it("restoreBackup rejects a member's database that is damaged, and names the original", async () => {
  const database = fs.readFileSync(join(dir, 'source/member/snap/db'));
  // These are the flags of the main tree in each meta page.
  for (const metaPage of [0, database.readUInt32LE(48)]) database[metaPage + 100] = 2;
  const [damaged, dataDir] = [join(dir, 'damaged.db'), join(dir, 'from-damaged')];
  fs.writeFileSync(damaged, database);
  await expect(restoreTo(dataDir, { file: damaged, skipHashCheck: true })).rejects.toThrow(
    `${damaged} is damaged: a tree has`,
  );
  expect(fs.existsSync(dataDir)).toBe(false);
});

it('restoreBackup rejects the database of a running member, by an absolute or a relative path', async () => {
  const member = await openAt(join(dir, 'running'));
  onTestFinished(() => member.close());
  const database = join(dir, 'running/member/snap/db');
  for (const path of [database, relative('.', database)]) {
    const restoring = restoreTo(join(dir, 'from-running'), { file: path, skipHashCheck: true });
    await expect(restoring).rejects.toThrow('in use');
  }
});

it('readBackupStatus rejects a snapshot with a changed byte', async () => {
  const changed = join(dir, 'changed.snap');
  fs.writeFileSync(changed, whole);
  expect(await readBackupStatus(changed)).toMatchObject({ revision: 301 });
  changeText(changed, 'key-199', 'key-999');
  await expect(readBackupStatus(changed)).rejects.toThrow('is damaged: its SHA-256');
});
