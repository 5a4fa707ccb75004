// Members whose data differs: other histories, cloned directories and the leader's hash check.
import { cpSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { restoreBackup } from '../../../store/backup/restore.ts';
import { historyIdKey } from '../../../store/state/history-id.ts';
import { until } from '../../support/until.ts';
import { TestNodes, metricValues, put, retryOn, valueOf } from './test-nodes.ts';

const names = ['a', 'b', 'c'];
let nodes: TestNodes;
beforeEach(async () => {
  nodes = new TestNodes();
  await nodes.bootstrap(...names);
  await put(nodes.member('a'), 'old', 'original');
  for (const name of names) await valueOf(nodes.member(name), 'old');
});
afterEach(() => nodes.close());

const dataDirOf = (name) => join(nodes.root, name);
const start = (some, options = {}) =>
  Promise.all(
    some.map((name) => nodes.start(name, { initialCluster: nodes.cluster(...names), ...options })),
  );

async function stopAll() {
  for (const name of names) await nodes.stop(name);
}

async function saveSnapshot(name) {
  const { chunks, revision } = await nodes.member(name).maintenance.snapshot();
  const file = join(nodes.root, `${name}-${revision}.db`);
  await writeFile(file, chunks);
  return file;
}

async function restore(name, file) {
  rmSync(dataDirOf(name), { recursive: true });
  await restoreBackup({
    file,
    name,
    dataDir: dataDirOf(name),
    initialCluster: names.map((each) => ({ name: each, peerUrls: [nodes.urlOf(each)] })),
    clusterToken: 'etcd-cluster',
    skipHashCheck: true,
    bumpRevision: 1000,
  });
}

async function withBackend(name, use) {
  const backend = await openLmdbBackend(join(dataDirOf(name), 'member/snap'));
  try {
    return await use(backend);
  } finally {
    await backend.close();
  }
}

async function expectRefusalOfA() {
  await expect(start(['a'])).rejects.toMatchObject({ code: 'stopped' });
  expect(nodes.failures.map(String)).toEqual([
    expect.stringContaining('a different history than that of b and c'),
  ]);
}

async function waitForChecks(count) {
  const total = () =>
    [...nodes.running.values()]
      .flatMap((member) => metricValues(member, 'frontdesk_store_hash_checks_total'))
      .reduce((a, b) => a + b);
  const before = total();
  await until(() => total() >= before + count, 30_000);
}

const mismatches = () => nodes.log.filter((line) => line.includes('hash mismatch'));

describe('history IDs', () => {
  it('stop the survivor of a wiped majority with its data intact', async () => {
    await stopAll();
    for (const name of ['b', 'c']) rmSync(dataDirOf(name), { recursive: true });
    const [b] = await start(['b', 'c']);
    await put(b, 'new');
    await expectRefusalOfA();
    expect(await valueOf(b, 'old')).toBeUndefined();
    await stopAll();
    const [a] = await start(['a'], { forceNewCluster: true });
    expect([await valueOf(a, 'old'), await valueOf(a, 'new')]).toEqual(['original', undefined]);
  });

  it('do not stop a member whose ID the other history has removed', async () => {
    const { memberId } = nodes.member('c').header();
    await nodes.stop('c');
    await retryOn('unhealthy', () => nodes.member('a').cluster.removeMember(memberId));
    await stopAll();
    for (const name of ['b', 'c']) rmSync(dataDirOf(name), { recursive: true });
    const [, c] = await start(['b', 'c']);
    await put(c, 'new');
    await (await nodes.leader()).cluster.moveLeader(memberId);
    const isRefused = (line) => /^c: .*history/.test(line);
    let isRemoved = false;
    void c.removed.then(() => (isRemoved = true));
    const stop = new AbortController();
    const startOfA = Promise.allSettled([start(['a'], { signal: stop.signal })]);
    await until(() => isRemoved || nodes.log.some(isRefused));
    stop.abort();
    await startOfA;
    expect(isRemoved).toBe(false);
    expect(await valueOf(c, 'new')).toBe('v');
  });

  it('stop a member that was left out of a restore with the same token', async () => {
    const file = await saveSnapshot('b');
    await stopAll();
    for (const name of ['b', 'c']) await restore(name, file);
    await start(['b', 'c']);
    await expectRefusalOfA();
  });

  it('stop a member that was restored from another snapshot', async () => {
    const earlier = await saveSnapshot('a');
    await put(nodes.member('b'), 'new');
    const later = await saveSnapshot('b');
    await stopAll();
    for (const name of names) await restore(name, name === 'a' ? earlier : later);
    await start(['b', 'c']);
    await expectRefusalOfA();
  });

  it('accept members that were restored from their own snapshots of one revision', async () => {
    const files = await Promise.all(names.map(saveSnapshot));
    await stopAll();
    for (const [i, name] of names.entries()) await restore(name, files[i]);
    await start(['b', 'c'], { corruptCheckMs: 100 });
    const [a] = await start(['a'], { corruptCheckMs: 100 });
    await put(a, 'new');
    await waitForChecks(3);
    expect([...nodes.failures, ...mismatches()]).toEqual([]);
  });

  it('are not replaced while the only member that has one is down', async () => {
    await stopAll();
    const readId = (name) =>
      withBackend(name, (backend) =>
        Buffer.from(backend.get('cluster', historyIdKey) ?? []).toString(),
      );
    const id = await readId('a');
    expect(id).toMatch(/^1\.[0-9a-f]{16}$/);
    // This is the state of members that applied the ID's entry with an earlier version.
    for (const name of ['b', 'c'])
      await withBackend(name, (backend) =>
        backend.commit([{ bucket: 'cluster', key: historyIdKey }]),
      );
    await start(['b', 'c'], { corruptCheckMs: 1_000 });
    await waitForChecks(3);
    await start(['a'], { corruptCheckMs: 1_000 });
    await waitForChecks(8);
    await stopAll();
    expect([await readId('b'), await readId('c'), ...nodes.failures]).toEqual([id, id]);
  });
});

it("a member refuses to start on a copy of another member's directory", async () => {
  await stopAll();
  rmSync(dataDirOf('c'), { recursive: true });
  cpSync(dataDirOf('b'), dataDirOf('c'), { recursive: true });
  const message = 'the data directory belongs to member b, not to c';
  await expect(start(['c'])).rejects.toThrow(message);
  await expect(nodes.start('c')).rejects.toThrow(message);
});

it('a record that cannot be decoded fails the startup, until a peer can repair it', async () => {
  await stopAll();
  await withBackend('a', (backend) => {
    const [{ key }] = backend.scan('key');
    return backend.commit([{ bucket: 'key', key, value: Buffer.alloc(20, 0xff) }]);
  });
  await expect(start(['a'])).rejects.toThrow(
    /member\/snap\/db is damaged: a record is invalid .*Recover from a damaged file/,
  );
  const [a] = await start(names);
  expect(metricValues(a, 'frontdesk_store_repairs_total')).toEqual([1]);
});

describe('the hash check', () => {
  async function restartWithDamagedA(options, leaderName) {
    await stopAll();
    await withBackend('a', (backend) => {
      const [{ key, value }] = [...backend.scan('key')];
      const text = Buffer.from(value).toString('latin1').replace('original', 'modified');
      return backend.commit([{ bucket: 'key', key, value: Buffer.from(text, 'latin1') }]);
    });
    // After a check by another leader, `a` would give up the leadership before its own check.
    const withoutChecks = { corruptCheckMs: 3_600_000 };
    await Promise.all(
      names.map((name) => start([name], name === leaderName ? options : withoutChecks)),
    );
    await (await nodes.leader()).cluster.moveLeader(nodes.member(leaderName).header().memberId);
    const expected = `${leaderName}: hash mismatch at revision 2: the data of a (${nodes.urlOf('a')}) differs from the majority's`;
    await until(() => nodes.log.includes(expected), 30_000);
    return nodes.member(leaderName);
  }

  it('only reports a damaged follower by default, until it is removed', async () => {
    const leader = await restartWithDamagedA({}, 'b');
    expect(metricValues(leader, 'frontdesk_store_hash_mismatch_members')).toEqual([1]);
    await put(leader, 'new');
    expect(await leader.maintenance.alarms()).toEqual([]);
    await until(() => nodes.member('a').healthProblem !== undefined);
    expect(names.map((name) => nodes.member(name).healthProblem?.cause)).toEqual([
      'corruption',
      undefined,
      undefined,
    ]);

    // A restart does not make the member healthy until the next check.
    await nodes.stop('a');
    await start(['a']);
    await until(() => nodes.member('a').healthProblem?.cause === 'corruption');
    expect(mismatches()).toHaveLength(1);
    await retryOn('unhealthy', () =>
      leader.cluster.removeMember(nodes.member('a').header().memberId),
    );
    expect(metricValues(leader, 'frontdesk_store_hash_mismatch_members')).toEqual([0]);
  });

  it('makes a damaged leader unhealthy, so that it transfers its leadership', async () => {
    const damaged = await restartWithDamagedA({}, 'a');
    await until(() => !damaged.isLeader);
    expect(damaged.healthProblem).toMatchObject({ cause: 'corruption' });
    await put(nodes.member('b'), 'new');
  });

  it('raises the CORRUPT alarm for a damaged leader with --corrupt-check-time', async () => {
    const leader = await restartWithDamagedA({ corruptCheckMs: 1_000 }, 'a');
    await until(async () => (await leader.store.status()).alarms.includes('corrupt'));
    await until(() => !leader.isLeader && leader.hasLeader);
    const { memberId } = leader.header();
    expect(await leader.maintenance.alarms()).toContainEqual({ memberId, alarm: 'corrupt' });
    await expect(put(leader, 'new')).rejects.toMatchObject({ code: 'corrupt' });
  });
});
