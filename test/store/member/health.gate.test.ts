import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '../../../runtime/time/clock.ts';
import { openMember } from '../../../store/index.ts';
import { dataDirStorage } from '../../../store/member/member-storage.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';
import { metricValues, put, TestNodes, valueOf } from './test-nodes.ts';

/** Starts three members, each with a database whose commits can be held. */
async function startCluster() {
  const nodes = new TestNodes();
  const names = ['a', 'b', 'c'];
  const held = new Map<string, Promise<void>>();
  const notices: string[] = [];
  await nodes.allocateUrls(...names);
  const start = (name: string) => {
    const storage = dataDirStorage(join(nodes.root, name), true);
    const { open } = storage.backendStorage;
    storage.backendStorage.open = async () => {
      const backend = await open();
      const commit = backend.commit.bind(backend);
      backend.commit = async (writes) => {
        await held.get(name);
        return commit(writes);
      };
      return backend;
    };
    return nodes.start(name, {
      initialCluster: nodes.cluster(...names),
      dataDir: undefined,
      storage,
      onNotice: (message) => notices.push(`${name}: ${message}`),
    });
  };
  await Promise.all(names.map(start));
  let release = () => undefined;
  onTestFinished(() => {
    release();
    return nodes.close();
  });
  const hold = (name: string) => held.set(name, new Promise((resolve) => (release = resolve)));
  return { nodes, notices, hold, release: () => release() };
}

it('a leader whose database commit hangs reports it, transfers its leadership and recovers', async () => {
  const { nodes, notices, hold, release } = await startCluster();
  const leader = await nodes.leader();
  hold(leader.name);
  await put(leader, 'before');

  // A commit may take four request timeouts, which are 15 s each here.
  await sleep(nodes.clock, 55_000);
  expect(leader.healthProblem).toBeUndefined();
  await sleep(nodes.clock, 15_000);
  expect(leader.healthProblem.cause).toBe('backend');
  expect(metricValues(leader, 'frontdesk_store_unhealthy')).toEqual([0, 1, 0, 0, 0]);
  expect((await leader.maintenance.status()).errors).toContain(leader.healthProblem.reason);
  await until(() => !leader.isLeader);

  release();
  await until(() => leader.healthProblem === undefined);
  expect(await valueOf(leader, 'before')).toBe('v');
  expect(notices).toEqual([
    `${leader.name}: this member cannot serve`,
    `${leader.name}: this member can serve again`,
  ]);
});

it('a CORRUPT alarm makes only the member that it names unhealthy', async () => {
  const { nodes } = await startCluster();
  const [leader, damaged] = [await nodes.leader(), await nodes.follower()];
  await leader.maintenance.activateAlarm({ memberId: damaged.header().memberId, alarm: 'corrupt' });
  await sleep(nodes.clock, 5_000);
  const unhealthy = [...nodes.running.values()].filter(({ healthProblem }) => healthProblem);
  expect(unhealthy.map(({ name, healthProblem }) => [name, healthProblem.cause])).toEqual([
    [damaged.name, 'corruption'],
  ]);
});

describe('a single member', () => {
  /** After `hang(part)`, writes to the WAL or the database wait for `release()`. */
  async function openSingleMember() {
    const dataDir = mkdtempSync(join(tmpdir(), 'frontdesk-health-'));
    const storage = dataDirStorage(dataDir, false);
    const held = {};
    const { openWalDisk, backendStorage } = storage;
    storage.openWalDisk = () => openWalDisk(async () => held.wal);
    const backend = await backendStorage.open();
    backendStorage.open = async () => backend;
    for (const method of ['commit', 'defragment']) {
      const original = backend[method].bind(backend);
      backend[method] = async (...args) => {
        await held.database;
        return original(...args);
      };
    }
    const clock = new SteppedClock();
    const member = await openMember({ storage, clock, onFatal: () => undefined });
    let release = () => undefined;
    onTestFinished(async () => {
      release();
      await member.close();
      rmSync(dataDir, { recursive: true });
    });
    const hang = (part) => void (held[part] = new Promise((resolve) => (release = resolve)));
    const runFor = async (ms: number) => {
      for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 500) await clock.settle(500);
    };
    await put(member, 'key');
    return { member, hang, runFor, release: () => release() };
  }

  it('with a stalled WAL fails linearizable reads, and serves serializable ones', async () => {
    const { member, hang, runFor } = await openSingleMember();
    hang('wal');
    put(member, 'other').catch(() => undefined);
    await runFor(10_000);
    expect(member.healthProblem).toMatchObject({ cause: 'wal' });
    await expect(valueOf(member, 'key')).rejects.toMatchObject({ code: 'timeout' });
    expect(await valueOf(member, 'key', false)).toBe('v');
  });

  it('stays healthy while a commit waits for a defragmentation, but not for a later stall', async () => {
    const { member, hang, runFor, release } = await openSingleMember();
    // This commits the earlier writes, for which the next defragmentation would wait.
    await member.maintenance.defragment();
    hang('database');
    const defragmentation = member.maintenance.defragment();
    await runFor(1_000);
    await put(member, 'during');
    await runFor(40_000);
    expect(member.healthProblem).toBeUndefined();
    release();
    await defragmentation;
    // The released commit takes real time, and must not end while the fake clock runs.
    await member.maintenance.defragment();

    hang('database');
    await put(member, 'after');
    await runFor(40_000);
    expect(member.healthProblem).toMatchObject({ cause: 'backend' });
  });
});
