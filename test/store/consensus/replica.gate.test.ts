// After halt(), another replica may open the directory, so no task of the old one may be left.
import { setTimeout as delay } from 'node:timers/promises';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { memoryBackendStorage } from '../../../store/consensus/backend-storage.ts';
import { lmdbBackendStorage } from '../../../store/consensus/lmdb-backend-storage.ts';
import { snapshotChunks } from '../../../store/consensus/snapshot/stream.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { put, read, TestCluster } from './test-cluster.ts';

const limits = { trailingEntries: 3, trailingBytes: 1 << 20, compactEveryEntries: 5 };

async function startCluster(voters, options = {}) {
  const cluster = new TestCluster(voters, { limits, ...options });
  onTestFinished(() => cluster.stop());
  await cluster.startAll();
  return cluster;
}

/** Stands in for a stalled disk: `wait` blocks until `release` is called. */
function createStall() {
  const stall = { isReached: false, release: () => undefined };
  const released = new Promise((resolve) => (stall.release = resolve));
  const wait = () => ((stall.isReached = true), released);
  return Object.assign(stall, { wait });
}

/** Stops member 3, and starts it again when only a snapshot can bring it up to date. */
async function restartBehindLog(cluster) {
  const { lastIndex } = cluster.get(3n).replica;
  await cluster.kill(3n);
  const leader = await cluster.leader();
  while (leader.replica.logFirstIndex <= lastIndex + 1) {
    await put(leader, 'k', 'new');
    await leader.replica.machine.flush();
  }
  return cluster.start(3n);
}

/** Halts a member during a stall, and checks that halt() outlasts it. */
async function expectHaltToWait(cluster, id, stall) {
  await cluster.until(() => stall.isReached);
  let isHalted = false;
  const halted = cluster.kill(id).then(() => (isHalted = true));
  // Only time can show that it does not settle. Without a stall, it takes a few milliseconds.
  await Promise.race([halted, delay(300)]);
  const wasEarly = isHalted;
  stall.release();
  await halted;
  expect(wasEarly).toBe(false);
}

it.each(['stage', 'seal'])('halt() waits for a snapshot that is stalled in %s()', async (step) => {
  const stall = createStall();
  const createStorage = (dir, id) => {
    const storage = lmdbBackendStorage(dir);
    const stalled = (...args) => stall.wait().then(() => storage[step](...args));
    return id === 3n ? { ...storage, [step]: stalled } : storage;
  };
  const cluster = await startCluster([1n, 2n, 3n], { createStorage });
  await restartBehindLog(cluster);
  await expectHaltToWait(cluster, 3n, stall);
  const reopened = await cluster.start(3n);
  await cluster.caughtUp(3n);
  expect([read(reopened, 'k'), reopened.fatal]).toEqual(['new', []]);
});

it('halt() waits until the backend that a snapshot has replaced is closed', async () => {
  const stall = createStall();
  const createStorage = (dir) => {
    const storage = lmdbBackendStorage(dir);
    let current;
    return {
      ...storage,
      open: async () => (current = await storage.open()),
      adopt: () => {
        const close = current.close.bind(current);
        current.close = () => stall.wait().then(close);
        return storage.adopt();
      },
    };
  };
  const cluster = await startCluster([1n, 2n, 3n], { createStorage });
  await restartBehindLog(cluster);
  await expectHaltToWait(cluster, 3n, stall);
});

it('halt() does not wait for the chunks of a sender that has frozen', async () => {
  let isStaged = false;
  const createStorage = () => {
    const storage = memoryBackendStorage();
    return { ...storage, stage: () => ((isStaged = true), storage.stage()) };
  };
  const cluster = await startCluster([1n, 2n], { createStorage });
  const { id: from, peers, replica } = await cluster.leader();
  const { id: to } = await cluster.follower();
  const snapshot = { index: 100, term: replica.term, membership: replica.membership };
  async function* frozen() {
    await new Promise(() => undefined);
    yield* snapshotChunks(memoryBackend().view(), 1_000);
  }
  const sent = peers.sendSnapshot({ type: 'snapshot', from, to, term: 1, snapshot }, frozen());
  const outcome = sent.catch(() => 'failed');
  await cluster.until(() => isStaged);
  await cluster.kill(to);
  expect(await outcome).toBe('failed');
});

it('halt() waits for a WAL write that was in progress when applying failed', async () => {
  const stall = createStall();
  let isFailing = false;
  const wrapDisk = (disk) => {
    const create = disk.create.bind(disk);
    disk.create = (...args) => {
      const file = create(...args);
      const sync = file.sync.bind(file);
      file.sync = () => (isFailing ? Promise.resolve().then(stall.wait).then(sync) : sync());
      return file;
    };
    return disk;
  };
  const cluster = await startCluster([1n], { wrapDisk });
  const leader = await cluster.leader();
  await put(leader, 'first');
  // The write that is proposed during this save is saved while this one is applied.
  const first = put(leader, 'a').catch(() => undefined);
  await new Promise(setImmediate);
  isFailing = true;
  leader.replica.machine.applySteps = () => {
    throw new Error('a bug');
  };
  await Promise.all([first, put(leader, 'b').catch(() => undefined)]);
  await expectHaltToWait(cluster, 1n, stall);
});

it('a halted replica starts no defragmentation, hash or backup', async () => {
  const cluster = await startCluster([1n]);
  const { machine } = (await cluster.leader()).replica;
  await cluster.kill(1n);
  await expect(machine.defragment()).rejects.toMatchObject({ code: 'stopped' });
  await expect(machine.hash()).rejects.toMatchObject({ code: 'stopped' });
  expect(() => machine.view()).toThrow('stopped');
});
