import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SnapshotScheduler } from '../../../store/backup/schedule.ts';
import { SnapshotDirectory } from '../../../store/backup/snapshot-directory.ts';
import { SnapshotSpace } from '../../../store/backup/snapshot-space.ts';
import { readBackupStatus } from '../../../store/backup/status.ts';
import { writeBackup } from '../../../store/backup/write-backup.ts';
import { encodeRevisionKey } from '../../../store/state/mvcc/revision.ts';
import { encodeKeyValue } from '../../../store/state/codec.ts';
import type { NodeSnapshot } from '../../../store/member-api.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const startMs = Date.parse('2026-11-22T10:15:00.250Z');
const minuteMs = 60_000;

let dir = '';
let snapshots = '';
let clock: SteppedClock;
let revision = 1;
let failure: Error | undefined;
const failures: unknown[] = [];
let backend = memoryBackend();

async function takeSnapshot(signal): Promise<NodeSnapshot> {
  if (failure) throw failure;
  revision++;
  const kv = { createRevision: revision, modRevision: revision, version: 1, lease: 0n };
  const bytes = Buffer.from(`key-${revision}`);
  await backend.commit([
    {
      bucket: 'key',
      key: encodeRevisionKey(revision, 0),
      value: encodeKeyValue({ ...kv, key: bytes, value: bytes }),
    },
  ]);
  return writeBackup(backend.view(), { signal });
}

function schedule(
  retention = 2,
  isEmpty = () => false,
  listsThisMember = () => true,
): SnapshotScheduler {
  const scheduler = new SnapshotScheduler(
    { intervalMs: 10 * minuteMs, retention },
    {
      clock,
      startRevision: revision,
      snapshot: takeSnapshot,
      isEmpty,
      listsThisMember,
      directory: new SnapshotDirectory(snapshots, dir),
      onFailed: (error) => failures.push(error),
    },
  );
  scheduler.start();
  return scheduler;
}

/** Advances the clock and resolves once the snapshot that became due has been attempted. */
async function advance(running: SnapshotScheduler, minutes: number): Promise<void> {
  const taken = new Promise<void>((resolve) => {
    const before = running.status();
    const poll = (): void => {
      if (running.status() !== before) resolve();
      else setImmediate(poll);
    };
    poll();
  });
  clock.advance(minutes * minuteMs);
  await taken;
  await new Promise(setImmediate);
}

/** Lists the names without their writer IDs. */
const files = (): string[] =>
  readdirSync(snapshots)
    .filter((name) => name !== '.gitignore')
    .map((name) => name.replace(/Z-[0-9a-f]{12}-/, 'Z-'))
    .sort();

const ownFiles = () => new SnapshotDirectory(snapshots, dir).listOwn();
const pathFor = (timeMs, fileRevision) =>
  new SnapshotDirectory(snapshots, dir).pathFor(timeMs, fileRevision);

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-schedule-'));
  mkdirSync(join(dir, 'member'));
});
afterAll(() => rm(dir, { recursive: true }));
beforeEach(() => {
  clock = new SteppedClock(startMs);
  snapshots = join(dir, 'snapshots');
  rmSync(snapshots, { recursive: true, force: true });
  failure = undefined;
  failures.length = 0;
  revision = 1;
  backend = memoryBackend();
});

describe('scheduled snapshots', () => {
  it('are complete files named by time and revision, pruned to the retention count', async () => {
    const running = schedule();
    await advance(running, 0);
    expect(files()).toEqual(['snapshot-20261122T101500.250Z-r2.db']);
    await advance(running, 10);
    await advance(running, 10);
    await running.stop();
    expect(files()).toEqual([
      'snapshot-20261122T102500.250Z-r3.db',
      'snapshot-20261122T103500.250Z-r4.db',
    ]);
    const found = await readBackupStatus(ownFiles()[1].path);
    expect(found).toMatchObject({ revision: 4, totalKeys: 3 });
    expect(running.status()).toEqual({
      intervalMs: 10 * minuteMs,
      lastSuccessMs: startMs + 20 * minuteMs,
      lastRevision: 4,
      lastSizeBytes: found.totalBytes + 32,
      failures: 0,
    });
  });

  it('keep older files after a failure, count it, and retry after a minute', async () => {
    const running = schedule(1);
    await advance(running, 0);
    failure = new Error('ENOSPC');
    await advance(running, 10);
    expect(running.status()).toMatchObject({ failures: 1, lastRevision: 2 });
    expect(failures).toEqual([failure]);
    expect(files()).toEqual(['snapshot-20261122T101500.250Z-r2.db']);
    failure = undefined;
    await advance(running, 1);
    expect(files()).toEqual(['snapshot-20261122T102600.250Z-r3.db']);
    await running.stop();
  });

  it('resume from the newest of several files after a restart', async () => {
    const first = schedule(3);
    for (const minutes of [0, 10, 10]) await advance(first, minutes);
    await first.stop();
    const second = schedule(3);
    await second.stop();
    expect(second.status()).toMatchObject({
      lastSuccessMs: startMs + 20 * minuteMs,
      lastRevision: 4,
    });
  });

  it('resume from the existing files after a restart and delete partial ones', async () => {
    const first = schedule();
    await advance(first, 0);
    await first.stop();
    const half = `${pathFor(startMs + 2 * minuteMs, 9)}.0123abcd.part`;
    writeFileSync(half, 'half');
    writeFileSync(join(snapshots, 'notes.txt'), 'of somebody else');
    clock.advance(4 * minuteMs);
    const second = schedule();
    expect(second.status()).toMatchObject({ lastSuccessMs: startMs, lastRevision: 2 });
    clock.advance(5 * minuteMs);
    expect(files()).toHaveLength(3);
    await advance(second, 1);
    await second.stop();
    expect(existsSync(half)).toBe(false);
    expect(files()).toEqual([
      'notes.txt',
      'snapshot-20261122T101500.250Z-r2.db',
      'snapshot-20261122T102500.250Z-r3.db',
    ]);
  });

  it('start at once beside the files of an earlier cluster, and keep those', async () => {
    const first = schedule(1);
    await advance(first, 0);
    await first.stop();
    const second = schedule(1, undefined, () => false);
    expect(second.status().lastSuccessMs).toBeUndefined();
    await advance(second, 0);
    expect(files()).toHaveLength(2);
    await advance(second, 10);
    await second.stop();
    expect(files()).toEqual([
      'snapshot-20261122T101500.250Z-r2.db',
      'snapshot-20261122T102500.250Z-r4.db',
    ]);
  });

  it('of two clones of one volume do not displace each other', async () => {
    const original = schedule(1);
    await advance(original, 0);
    const clone = schedule(1);
    for (const running of [clone, original, clone, clone, clone]) await running.run();
    await Promise.all([original.stop(), clone.stop()]);
    expect(files()).toContain('snapshot-20261122T101500.250Z-r4.db');
    expect(files()).toContain('snapshot-20261122T101500.250Z-r7.db');
  });

  /** Restarts the schedule at another time, and returns the revisions of the files afterwards. */
  async function takeAt(offsetMinutes: number, count: number): Promise<number[]> {
    clock = new SteppedClock(startMs + offsetMinutes * minuteMs);
    const running = schedule(3);
    expect(running.status().lastSuccessMs ?? 0).toBeLessThanOrEqual(clock.now());
    for (let i = 0; i < count; i++) await advance(running, 10);
    await running.stop();
    return files()
      .filter((name) => name.endsWith('.db'))
      .map((name) => Number(/r(\d+)/.exec(name)![1]))
      .sort((a, b) => a - b);
  }

  it.each([50_000, -50_000])(
    'keep the latest data when the clock is off by %d minutes',
    async (offset) => {
      expect(await takeAt(0, 3)).toEqual([2, 3, 4]);
      expect(await takeAt(offset, 3)).toEqual([5, 6, 7]);
      expect(await takeAt(100, 2)).toEqual([7, 8, 9]);
    },
  );

  it('keep the files of a store that was lost, even after the revision has caught up', async () => {
    revision = 100;
    await takeAt(0, 3);
    revision = 1;
    backend = memoryBackend();
    expect(await takeAt(100, 4)).toEqual([3, 4, 5, 101, 102, 103]);
    revision = 200;
    expect(await takeAt(200, 3)).toEqual([101, 102, 103, 201, 202, 203]);
  });

  it('abandon the snapshot in progress when stopped, without a failure or a partial file', async () => {
    const running = schedule();
    const taken = running.run();
    await running.stop();
    await taken;
    clock.advance(60 * minuteMs);
    await new Promise(setImmediate);
    expect([files(), failures]).toEqual([[], []]);
  });

  it('wait until the store has data', async () => {
    let isEmpty = true;
    const running = schedule(2, () => isEmpty);
    await running.run();
    expect(running.status()).toMatchObject({ lastSuccessMs: undefined, failures: 0 });
    isEmpty = false;
    await advance(running, 1);
    await running.stop();
    expect(files()).toEqual(['snapshot-20261122T101600.250Z-r2.db']);
  });

  it('run ahead of the schedule only for a required revision that the last one lacks', async () => {
    const running = schedule(5);
    await advance(running, 0);
    running.requireRevision(2);
    clock.advance(minuteMs);
    expect(revision).toBe(2);
    // The first of these snapshots is still too old.
    running.requireRevision(4);
    await advance(running, 0);
    await advance(running, 0);
    clock.advance(minuteMs);
    await running.stop();
    expect([revision, files().length]).toEqual([4, 3]);
  });

  it('do not count a file that is ahead of the store as having a required revision', async () => {
    mkdirSync(snapshots, { recursive: true });
    writeFileSync(pathFor(startMs - minuteMs, 900), '');
    const running = schedule();
    running.requireRevision(2);
    await advance(running, 0);
    await running.stop();
    expect(running.status().lastRevision).toBe(2);
  });

  it('report the error when the directory cannot be created', async () => {
    writeFileSync(snapshots, 'a file');
    const running = schedule();
    await advance(running, 0);
    expect(String(failures[0])).toMatch(/EEXIST|ENOTDIR/);
    await running.stop();
    rmSync(snapshots);
  });
});

describe('replaceAll', () => {
  const unlabeled = (suffix: string): string => `snapshot-20260101T000000.000Z-${suffix}`;
  const addFiles = (...names: string[]): void => {
    mkdirSync(snapshots, { recursive: true });
    for (const name of names) writeFileSync(join(snapshots, name), '');
  };

  it("keeps only a new snapshot of this member's, and those of other writers", async () => {
    const running = schedule(3);
    for (const minutes of [0, 10]) await advance(running, minutes);
    addFiles('snapshot-20260101T000000.000Z-0123456789ab-r1.db');
    await running.replaceAll();
    await running.stop();
    expect(files()).toEqual([unlabeled('r1.db'), 'snapshot-20261122T102500.250Z-r4.db']);
  });

  it('does not keep a snapshot that was in progress, which may have the earlier data', async () => {
    const running = schedule();
    void running.run();
    await running.replaceAll();
    await running.stop();
    expect(files()).toEqual(['snapshot-20261122T101500.250Z-r3.db']);
  });

  it('deletes nothing if the new snapshot fails', async () => {
    addFiles(unlabeled('r1.db'));
    const running = schedule(3);
    for (const minutes of [0, 10]) await advance(running, minutes);
    const before = files();
    failure = new Error('ENOSPC');
    await expect(running.replaceAll()).rejects.toThrow('a new snapshot cannot be saved in');
    await running.stop();
    expect(before).toHaveLength(3);
    expect(files()).toEqual(before);
  });

  it('deletes nothing if the member stops meanwhile', async () => {
    const running = schedule(3);
    for (const minutes of [0, 10]) await advance(running, minutes);
    const before = files();
    const outcome = running.replaceAll().catch(({ name }) => name);
    await running.stop();
    expect(await outcome).toBe('AbortError');
    expect(files()).toEqual(expect.arrayContaining(before));
  });

  it.each([
    ['the data directory', 'snapshots', ['r1.db.gz', 'r7.db']],
    ['another directory', 'shared', ['r1.db', 'r1.db.gz', 'r1.db.part', 'r7.db']],
  ])('deletes only the files of 0.12.0 that are its own, in %s', async (_title, name, kept) => {
    snapshots = join(dir, name);
    addFiles(...['r1.db', 'r1.db.gz', 'r1.db.part', 'r7.db'].map(unlabeled));
    const listsThisMember = (path: string): boolean => !/r7\.db$|part$/.test(path);
    const running = schedule(2, () => false, listsThisMember);
    await running.replaceAll();
    await running.stop();
    expect(files()).toEqual([...kept.map(unlabeled), 'snapshot-20261122T101500.250Z-r2.db']);
  });
});

it('a retry on a full disk does not read the database, until its size may have changed', async () => {
  let reads = 0;
  const snapshot = async (signal) => {
    reads++;
    return { ...(await takeSnapshot(signal)), ...(reads === 1 && { sizeBytes: 2 ** 52 }) };
  };
  const directory = new SnapshotDirectory(snapshots, dir);
  const space = new SnapshotSpace({ directory, dataDir: dir });
  const scheduler = new SnapshotScheduler(
    { intervalMs: 600 * minuteMs, retention: 1 },
    { clock, directory, space, startRevision: revision, snapshot, isEmpty: () => false },
  );
  await scheduler.run();
  for (let minute = 1; minute < 30; minute++) await advance(scheduler, 1);
  expect([reads, scheduler.status().failures]).toEqual([1, 30]);
  await advance(scheduler, 1);
  expect([reads, files().length]).toEqual([2, 1]);
  await scheduler.stop();
});
