// When a directory has compressed values, and what they may change. rolling.gate.test.ts shows how
// the last release treats each format.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { restoreBackup } from '../../../store/backup/restore.ts';
import { openBackup } from '../../../store/import-etcd/open-backup.ts';
import { until } from '../../support/until.ts';
import { changeText } from '../backend/change-file.ts';
import { bytes, put, TestNodes, valueOf } from '../member/test-nodes.ts';
import { forceRecover } from '../recovery/force-recover.ts';
import { hasCompressedValues, readFormat, rewriteAsFormat2 } from './format-2.ts';

const large = 'compressible '.repeat(10_000);
let nodes;
const dirOf = (name) => join(nodes.root, name);
const databaseOf = (name) => join(dirOf(name), 'member/snap/db');

beforeEach(() => {
  nodes = new TestNodes();
});
afterEach(async () => {
  await nodes.close();
  expect(nodes.failures).toEqual([]);
});

async function stopAndDescribe(name) {
  await nodes.stop(name);
  return { format: readFormat(dirOf(name)), isCompressed: hasCompressedValues(dirOf(name)) };
}
const format2 = { format: 2, isCompressed: false };
const format3 = { format: 3, isCompressed: true };

describe('a member of format 2 beside two of format 3', () => {
  let a, c;
  beforeEach(async () => {
    [a] = await nodes.bootstrap('a', 'b', 'c');
    await nodes.stop('c');
    await rewriteAsFormat2(dirOf('c'));
    c = await nodes.start('c');
    await put(a, 'large', large);
    await valueOf(c, 'large');
  });

  async function expectSameData(member) {
    expect(await valueOf(member, 'large')).toBe(large);
    await valueOf(a, 'large');
    expect(await member.maintenance.hashKv(0)).toEqual(await a.maintenance.hashKv(0));
  }

  it('has the same hash, and keeps its format', async () => {
    await expectSameData(c);
    expect(await stopAndDescribe('c')).toEqual(format2);
    expect(await stopAndDescribe('a')).toEqual(format3);
  });

  it('keeps its format through a repair', async () => {
    await nodes.stop('c');
    fs.truncateSync(databaseOf('c'));
    await expectSameData(await nodes.start('c'));
    expect(await stopAndDescribe('c')).toEqual(format2);
  });

  it("keeps its format through the leader's snapshot, and the writes after it", async () => {
    await nodes.stop('c');
    const { ino } = fs.statSync(databaseOf('c'));
    const leader = await nodes.leader();
    for (let i = 0; i < 20; i++) {
      await put(leader, 'filler', large.repeat(8));
      await leader.maintenance.flush();
    }
    c = await nodes.start('c');
    await until(() => fs.statSync(databaseOf('c')).ino !== ino);
    await put(c, 'later', large);
    await expectSameData(c);
    expect(await stopAndDescribe('c')).toEqual(format2);
  });

  it('is converted by a defragmentation while it takes writes', async () => {
    const writes = Array.from({ length: 10 }, (_, i) => put(c, `during-${i}`, large));
    await Promise.all([c.maintenance.defragment(), ...writes]);
    expect(await stopAndDescribe('c')).toEqual(format3);
    expect(fs.statSync(databaseOf('c')).size).toBeLessThan(2 * large.length);
    await expectSameData(await nodes.start('c'));
  });

  it('logs the defragmentation that converts it, and no later one', async () => {
    await nodes.stop('c');
    const notices = [];
    c = await nodes.start('c', { onNotice: (...notice) => notices.push(notice) });
    await c.maintenance.defragment();
    await c.maintenance.defragment();
    expect(notices.filter(([message]) => message.startsWith('converted'))).toEqual([
      ['converted the data directory to a format that earlier releases refuse', { format: '3' }],
    ]);
  });

  it('keeps its format if the defragmentation fails', async () => {
    await c.maintenance.flush();
    changeText(databaseOf('c'), 'compressible compressible', 'damaged');
    await expect(c.maintenance.defragment()).rejects.toThrow('is damaged');
    expect(await stopAndDescribe('c')).toEqual(format2);
  });

  it('keeps its format through a recovery from its own data', async () => {
    for (const name of ['c', 'a', 'b']) await nodes.stop(name);
    for (const name of ['c', 'a']) await forceRecover(dirOf(name));
    expect(await stopAndDescribe('c')).toEqual(format2);
    expect(await stopAndDescribe('a')).toEqual(format3);
  });
});

describe('compressed values', () => {
  it.each([true, false])(
    'count against the quota with their original size (autoDisarmNoSpace: %s)',
    async (autoDisarmNoSpace) => {
      await nodes.allocateUrls('a');
      const options = { quotaBytes: 10 * large.length, autoDisarmNoSpace };
      const first = await nodes.start('a', options);
      for (let i = 0; i < 6; i++) await put(first, `key-${i}`, large);
      await nodes.stop('a');
      const member = await nodes.start('a', options);
      const fill = async () => {
        for (let i = 6; i < 10; i++) {
          await put(member, `key-${i}`, large);
          await member.maintenance.flush();
        }
      };
      await expect(fill()).rejects.toMatchObject({ code: 'no-space' });
      const { dbSizeBytes, dbSizeInUseBytes } = await member.maintenance.status();
      expect(dbSizeInUseBytes).toBeGreaterThan(8 * large.length);
      expect(dbSizeBytes).toBeGreaterThanOrEqual(dbSizeInUseBytes);
      expect(fs.statSync(databaseOf('a')).size).toBeLessThan(2 * large.length);
    },
  );

  it('reuse the space of compacted values that did not compress, also after a restart', async () => {
    await nodes.allocateUrls('a');
    const options = { quotaBytes: 16e6, autoDisarmNoSpace: false };
    const first = await nodes.start('a', options);
    const noise = () => randomBytes(1e6);
    for (let i = 0; i < 12; i++)
      await first.store.txn({
        compare: [],
        success: [{ type: 'put', key: Buffer.from('old'), value: noise() }],
        failure: [],
      });
    await first.maintenance.flush();
    await first.store.compact((await put(first, 'old', 'small')).revision);
    await first.maintenance.flush();
    const { dbSizeBytes } = await first.maintenance.status();
    const fill = async (member, prefix) => {
      for (let i = 0; i < 5; i++) {
        await put(member, `${prefix}-${i}`, 'x'.repeat(1e6));
        await member.maintenance.flush();
      }
      return (await member.maintenance.status()).dbSizeBytes - dbSizeBytes;
    };
    expect(await fill(first, 'first')).toBeLessThan(0.5e6);
    await nodes.stop('a');
    expect(await fill(await nodes.start('a', options), 'second')).toBeLessThan(0.5e6);
  });

  it('free their size in use at a compaction, and their total size at a defragmentation', async () => {
    const [member] = await nodes.bootstrap('a');
    const readSizes = async () => {
      await member.maintenance.flush();
      const { dbSizeBytes, dbSizeInUseBytes } = await member.maintenance.status();
      return [dbSizeBytes, dbSizeInUseBytes].map((bytes) => Math.round(bytes / 1e6));
    };
    let revision;
    for (let i = 0; i < 4; i++) ({ revision } = await put(member, 'key', 'x'.repeat(1e6)));
    expect(await readSizes()).toEqual([4, 4]);
    await member.store.compact(revision);
    expect(await readSizes()).toEqual([4, 1]);
    await member.maintenance.defragment();
    expect(await readSizes()).toEqual([1, 1]);
  });

  it('that are damaged while the member runs fail their reads, and the next start', async () => {
    const [first] = await nodes.bootstrap('a');
    await put(first, 'large', large);
    await put(first, 'intact', 'other '.repeat(10_000));
    await nodes.stop('a');
    const member = await nodes.start('a');
    changeText(databaseOf('a'), 'compressible', 'damaged');
    await expect(valueOf(member, 'large')).rejects.toThrow(
      'db is damaged: the checksum of a compressed value is wrong',
    );
    expect(await valueOf(member, 'intact')).toHaveLength(60_000);
    await nodes.stop('a');
    await expect(nodes.start('a')).rejects.toThrow('the checksum of bucket "key" is wrong');
  });
});

describe('with --skip-hash-check, a database with a damaged compressed value', () => {
  const intact = 'other '.repeat(10_000);
  let expectedWarnings;
  beforeEach(async () => {
    const [member] = await nodes.bootstrap('a');
    const { revision } = await put(member, 'large', large);
    await put(member, 'other', intact);
    await nodes.stop('a');
    changeText(databaseOf('a'), 'compressible', 'damaged');
    expectedWarnings = [
      expect.stringContaining('the checksum of bucket "key" is wrong'),
      `the value of "large" at revision ${revision} is damaged, and was replaced with an empty one`,
    ];
  });

  it('is restored with every other value', async () => {
    await nodes.allocateUrls('b');
    const { warnings } = await restoreBackup({
      file: databaseOf('a'),
      dataDir: dirOf('b'),
      name: 'b',
      initialCluster: [{ name: 'b', peerUrls: [nodes.urlOf('b')] }],
      clusterToken: 'token',
      skipHashCheck: true,
      bumpRevision: 0,
    });
    expect(warnings).toEqual(expectedWarnings);
    const member = await nodes.start('b');
    expect(await valueOf(member, 'large')).toBe('');
    expect(await valueOf(member, 'other')).toBe(intact);
  });

  it('is opened with every other value, and warns once', async () => {
    const warnings = [];
    const store = await openBackup({
      path: dirOf('a'),
      skipHashCheck: true,
      onProgress: () => undefined,
      onWarning: (message) => warnings.push(message),
    });
    for (let read = 0; read < 2; read++) {
      const { kvs } = await store.range({ key: bytes('a'), end: bytes('z') });
      expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(['', intact]);
    }
    await store.close();
    expect(warnings).toEqual(expectedWarnings);
  });
});
