import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { systemClock } from '../../../runtime/time/clock.ts';
import { saveSnapshot } from '../../../store/backup/save.ts';
import { encodeBatch, encodeCommand } from '../../../store/consensus/command.ts';
import { encodeConfChange } from '../../../store/consensus/raft/membership.ts';
import { nodeDisk } from '../../../store/consensus/wal/disk.ts';
import { openExistingWal } from '../../../store/consensus/wal/wal.ts';
import { lockDataDir } from '../../../store/data-dir.ts';
import { openMember, recoverDataDir } from '../../../store/index.ts';
import { chooseRevision } from '../../../store/recovery/recover.ts';
import { Members } from '../../../store/state/members.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { Random } from '../../store-simulation/random.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { changeText } from '../backend/change-file.ts';
import { TestNodes } from '../member/test-nodes.ts';

const random = new Random(1).next;
let nodes: TestNodes;
let snapshot: string;
let old: { clusterId: bigint; memberIds: bigint[]; revision: number };
/** A fresh copy of the data directory of `a`, which has the keys `saved` and `later`. */
let dataDir: string;
let warnings: string[];

const put = (key: string) => ({
  compare: [],
  success: [{ type: 'put', key: Buffer.from(key), value: Buffer.from(`${key}-value`), lease: 0n }],
  failure: [],
});

beforeAll(async () => {
  nodes = new TestNodes();
  const members = await nodes.bootstrap('a', 'b', 'c');
  const a = nodes.member('a');
  await a.store.txn(put('saved'));
  snapshot = join(nodes.root, 'backup.db');
  await saveSnapshot(snapshot, await a.maintenance.snapshot());
  await a.store.txn(put('later'));
  const { clusterId, revision } = a.header();
  old = { clusterId, revision, memberIds: members.map((member) => member.header().memberId) };
  for (const name of ['c', 'b', 'a']) await nodes.stop(name);
});

afterAll(() => nodes.close());

beforeEach(() => {
  dataDir = fs.mkdtempSync(join(nodes.root, 'copy-'));
  fs.cpSync(join(nodes.root, 'a'), dataDir, { recursive: true });
  warnings = [];
});

const recover = (options = {}) =>
  recoverDataDir(
    {
      dataDir,
      from: undefined,
      isForced: false,
      describeValue: ({ key, value }) =>
        Buffer.from(key).toString() === 'uid' ? { clusterUid: Buffer.from(value).toString() } : {},
      onProgress: () => undefined,
      onWarning: (text) => warnings.push(text),
      ...options,
    },
    { clock: systemClock, random },
  );

const open = () =>
  openMember({
    dataDir,
    onFatal: (error) => {
      throw error;
    },
  });

async function readStore() {
  const member = await open();
  try {
    const { kvs } = await member.store.range({ key: Buffer.from('a'), end: Buffer.from('z') });
    const { alarms, compactRevision } = await member.store.status();
    const keys = kvs.map(({ key }) => Buffer.from(key).toString());
    return { ...member.header(), keys, alarms, compactRevision };
  } finally {
    await member.close();
  }
}

async function readMembers(): Promise<Members> {
  const backend = await openLmdbBackend(join(dataDir, 'member', 'snap'));
  const members = new Members(backend);
  await backend.close();
  return members;
}

/** Appends entries that the database lacks and that are not known to be committed. */
async function appendToWal(...entries): Promise<void> {
  const log = openExistingWal(nodeDisk(join(dataDir, 'member', 'wal')));
  const { term } = log.hardState;
  await log.save({
    entries: entries.map((it, at) => ({ ...it, term, index: log.lastIndex + 1 + at })),
  });
  log.close();
}

const commandEntry = (command) => ({
  type: 'normal',
  data: encodeBatch({ nonce: 1, sequence: 1 }, [encodeCommand(command)]),
});

const listTree = (dir: string): string[] => fs.readdirSync(dir, { recursive: true }).sort();

const fingerprint = (dir: string): string[] =>
  listTree(dir).map((name) => {
    const path = join(dir, name);
    if (!fs.statSync(path).isFile()) return name;
    return `${name} ${createHash('sha1').update(fs.readFileSync(path)).digest('hex')}`;
  });

async function expectRejection(options, message: RegExp | string): Promise<void> {
  const before = fingerprint(dataDir);
  await expect(recover(options)).rejects.toThrow(message);
  expect(fingerprint(dataDir)).toEqual(before);
}

async function listenAs(name: string): Promise<void> {
  const server = createServer().listen(Number(new URL(nodes.urlOf(name)).port), '127.0.0.1');
  onTestFinished(() => new Promise((resolve) => server.close(resolve)));
  await once(server, 'listening');
}

function lastSegment(): string {
  const dir = join(dataDir, 'member', 'wal');
  return join(
    dir,
    listTree(dir).findLast((name) => name.endsWith('.wal')),
  );
}

describe('recoverDataDir', () => {
  it('keeps the writes that only the WAL has, and moves the old data aside unchanged', async () => {
    await appendToWal(commandEntry({ type: 'txn', txn: put('uncommitted') }));
    const before = fingerprint(join(dataDir, 'member'));
    const result = await recover();
    expect(result).toMatchObject({ keyCount: 3, keptRevision: old.revision + 1 });
    expect(fingerprint(result.oldDataPaths[0])).toEqual(before);
    expect(await readStore()).toMatchObject({
      keys: ['later', 'saved', 'uncommitted'],
      revision: result.newRevision,
      compactRevision: result.newRevision,
    });
  });

  it('starts a new cluster that lists as removed every member of the snapshot and of the WAL', async () => {
    const context = Buffer.from('{"peerURLs":[]}');
    const data = encodeConfChange({ type: 'add-learner', member: 77n, context });
    await appendToWal({ type: 'conf-change', data });
    const { newRevision } = await recover({ from: snapshot });
    const members = await readMembers();
    expect(new Set(members.removed)).toEqual(new Set([...old.memberIds, 77n]));
    expect(members.historyId).toBe(`${newRevision}.`);
    const first = await readStore();
    expect(first.keys).toEqual(['saved']);
    expect(first.clusterId).not.toBe(old.clusterId);
    expect(members.list().map(({ id, name }) => [id, name])).toEqual([[first.memberId, 'a']]);
    expect(warnings).toEqual([]);

    await recover();
    expect(new Set((await readMembers()).removed)).toEqual(
      new Set([...members.removed, first.memberId]),
    );
  });

  it('gives two recoveries of one snapshot on new machines different IDs and revisions', async () => {
    const stores = [];
    for (const name of ['first', 'second']) {
      dataDir = join(nodes.root, name);
      expect(await recover({ from: snapshot })).toMatchObject({
        keyCount: 1,
        oldDataPaths: [],
      });
      stores.push(await readStore());
    }
    expect(stores[1].revision).toBeGreaterThan(stores[0].revision);
    expect(stores[1].clusterId).not.toBe(stores[0].clusterId);
  });

  it("drops the old members' alarms", async () => {
    const alarm = { member: old.memberIds[1], alarm: 'CORRUPT' };
    await appendToWal(commandEntry({ type: 'alarm', action: 'activate', ...alarm }));
    const { oldDataPaths } = await recover();
    expect((await readStore()).alarms).toEqual([]);

    fs.rmSync(join(dataDir, 'member'), { recursive: true });
    fs.renameSync(oldDataPaths[0], join(dataDir, 'member'));
    const forced = await nodes.start('a', { dataDir, forceNewCluster: true });
    onTestFinished(() => nodes.stop('a'));
    expect((await forced.store.status()).alarms).toEqual(['CORRUPT']);
  });

  it('warns of a snapshot that has no write in common with the directory', async () => {
    fs.rmSync(join(dataDir, 'member'), { recursive: true });
    await readStore();
    await recover({ from: snapshot });
    expect(warnings).toEqual([expect.stringContaining('may be from another cluster')]);
  });

  it('warns of a damaged last frame of the WAL', async () => {
    const text = 'torn'.repeat(500);
    await appendToWal(commandEntry({ type: 'txn', txn: put(text) }));
    changeText(lastSegment(), `${text}-value`, '\0'.repeat(text.length));
    expect(await recover()).toMatchObject({ keyCount: 2 });
    expect(warnings).toEqual([expect.stringContaining(`${lastSegment()} has a torn or damaged`)]);
  });

  it.each(['directory', 'database'])('warns of a damaged meta page in the %s', async (source) => {
    const database = join(dataDir, 'member', 'snap', 'db');
    fs.writeFileSync(database, fs.readFileSync(database).fill(0, 4096, 8192));
    await recover({ from: source === 'database' ? database : undefined });
    expect(warnings[0]).toContain(`${database} has a damaged meta page`);
  });

  it('says why it could not read the data that a snapshot replaces', async () => {
    changeText(join(dataDir, 'member', 'snap', 'db'), 'later-value', 'other-value');
    await recover({ from: snapshot });
    expect(warnings).toEqual([expect.stringMatching(/could not be read.*Cause: .*db is damaged/)]);
  });

  it("keeps a sole member's name and URL when it recovers from its database without a log", async () => {
    await recover();
    fs.rmSync(join(dataDir, 'member', 'wal'), { recursive: true });
    await listenAs('a');
    await recover({ from: join(dataDir, 'member', 'snap', 'db') });
    expect(warnings).toEqual([expect.stringContaining('is a database at revision')]);
    expect((await readMembers()).list()).toMatchObject([
      { name: 'a', peerUrls: [nodes.urlOf('a')] },
    ]);
  });

  // Only root can give a file away.
  if (process.geteuid?.() === 0)
    it.each(['.', 'member', 'pki'])(
      'as root gives the new files to the owner of %s',
      async (name) => {
        fs.mkdirSync(join(dataDir, 'pki'));
        fs.chownSync(join(dataDir, name), 1234, 5678);
        await recover();
        const member = join(dataDir, 'member');
        const owners = ['.', ...listTree(member)].map((path) => fs.statSync(join(member, path)));
        expect(new Set(owners.map(({ uid, gid }) => `${uid}:${gid}`))).toEqual(
          new Set(['1234:5678']),
        );
      },
    );
});

describe('recoverDataDir changes nothing if', () => {
  it('the directory is in use', async () => {
    onTestFinished(await lockDataDir(dataDir));
    await expectRejection({}, 'is in use by process');
  });

  it('the source is the database of a running server', async () => {
    const running = fs.mkdtempSync(join(nodes.root, 'running-'));
    const member = await openMember({ dataDir: running, onFatal: () => undefined });
    onTestFinished(() => member.close());
    await member.store.txn(put('saved'));
    await member.maintenance.flush();
    const from = join(running, 'member', 'snap', 'db');
    await expectRejection({ from, isForced: true }, `${running} is in use by a running frontdesk`);
  });

  it('a former peer answers, unless it is told to ignore that', async () => {
    // The survivor's own address is not a peer.
    await listenAs('a');
    await listenAs('b');
    const message = `still answers at b (${nodes.urlOf('b')}), so`;
    await expectRejection({}, message);
    await expectRejection({ from: snapshot }, message);
    expect(await recover({ isForced: true })).toMatchObject({ keyCount: 2 });
  });

  it('the source is from another cluster, and names a running peer in the same error', async () => {
    const putUid = (uid: string) => {
      const success = [{ ...put('uid').success[0], value: Buffer.from(uid) }];
      return appendToWal(commandEntry({ type: 'txn', txn: { ...put('uid'), success } }));
    };
    await putUid('first');
    await recover();
    const from = join(dataDir, 'member', 'snap', 'db');
    dataDir = fs.mkdtempSync(join(nodes.root, 'other-'));
    fs.cpSync(join(nodes.root, 'a'), dataDir, { recursive: true });
    await putUid('second');
    await listenAs('b');
    await expectRejection({ from }, /is from another cluster.*Also, the old cluster still answers/);
  });

  it.each([
    ['truncated', (bytes) => bytes.subarray(0, 8192), 'it is truncated'],
    ['damaged', (bytes) => bytes.fill(1, 9000, 9001), 'its SHA-256 is'],
    ['of another kind', () => 'apiVersion: v1\nkind: List\n', 'is not a snapshot'],
    ['empty', () => '', 'is not a snapshot'],
  ])('the snapshot is %s', async (_, change, message) => {
    const from = join(nodes.root, 'changed.db');
    fs.writeFileSync(from, change(fs.readFileSync(snapshot)));
    await expectRejection({ from }, message);
  });

  it('the snapshot has no keys', async () => {
    const empty = await openMember({ onFatal: () => undefined });
    onTestFinished(() => empty.close());
    const from = join(nodes.root, 'empty.db');
    await saveSnapshot(from, await empty.maintenance.snapshot());
    await expectRejection({ from }, `${from} has no keys`);
  });

  it.each(['member', 'member/wal', 'member/snap'])('%s is a symbolic link', async (name) => {
    const target = join(fs.mkdtempSync(join(nodes.root, 'disk-')), 'store');
    fs.renameSync(join(dataDir, name), target);
    fs.symlinkSync(target, join(dataDir, name));
    await expectRejection({ isForced: true }, `${join(dataDir, name)} is a symbolic link`);
  });

  it('the database is damaged, and names the original file', async () => {
    const database = join(dataDir, 'member', 'snap', 'db');
    changeText(database, 'later-value', 'other-value');
    await expectRejection({}, `${database} is damaged`);
    await expectRejection({ from: database }, `${database} is damaged`);
  });

  it('the directory is empty or missing, and no snapshot is named', async () => {
    fs.rmSync(join(dataDir, 'member'), { recursive: true });
    await expectRejection({}, 'name a snapshot with --from');
    await expectRejection({ dataDir: join(dataDir, 'missing') }, 'Check --data-dir');
  });
});

describe('chooseRevision', () => {
  const nowMs = Date.UTC(2027, 0);

  it('exceeds what a store can have issued since an earlier recovery', () => {
    const first = chooseRevision(500, nowMs);
    expect(chooseRevision(500, nowMs + 60_000) - first).toBe(60 * 100_000);
  });

  it('adds a billion if the clock is behind', () => {
    const first = chooseRevision(500, nowMs);
    expect(chooseRevision(first, nowMs - 60_000)).toBe(first + 1e9);
    expect(chooseRevision(500, 0)).toBe(1e9);
  });
});
