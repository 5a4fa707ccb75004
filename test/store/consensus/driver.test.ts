// The backend commits in the background, so a commit can fail while no request is in flight.
import { memoryBackend } from '../../../store/backend/backend.ts';
import { memoryBackendStorage } from '../../../store/consensus/backend-storage.ts';
import type { WalDisk, WalFile } from '../../../store/consensus/wal/disk.ts';
import { put, TestCluster } from './test-cluster.ts';

it('a failed background commit is fatal even if no further write arrives', async () => {
  const backend = memoryBackend();
  const disk = { isFull: false };
  const commit = backend.commit.bind(backend);
  backend.commit = (writes) =>
    disk.isFull ? Promise.reject(new Error('no space')) : commit(writes);
  const cluster = new TestCluster([1n], { createStorage: () => memoryBackendStorage(backend) });
  try {
    await cluster.startAll();
    const leader = await cluster.leader();
    disk.isFull = true;
    await put(leader, 'a');
    await cluster.until(() => leader.fatal.length > 0);
    expect(String(leader.fatal[0])).toMatch(/a commit failed: no space/);
  } finally {
    await cluster.stop().catch(() => undefined);
  }
});

/** Replaces each fsync of the disk with `replacement`, which receives the real one. */
function interceptSyncs(disk: WalDisk, replacement): WalDisk {
  const intercept = (file: WalFile): WalFile => {
    const sync = file.sync.bind(file);
    file.sync = () => replacement(sync);
    return file;
  };
  const create = disk.create.bind(disk);
  const open = disk.open.bind(disk);
  disk.create = (name, sizeBytes) => intercept(create(name, sizeBytes));
  disk.open = (name) => intercept(open(name));
  return disk;
}

it('serves a read that starts after the member learned of a new leader during a save', async () => {
  const pauses = new Map();
  const cluster = new TestCluster([1n, 2n, 3n], {
    wrapDisk: (disk, id) =>
      interceptSyncs(disk, async (sync) => {
        await pauses.get(id);
        await sync();
      }),
  });
  let resume = () => undefined;
  try {
    await cluster.startAll();
    const first = await cluster.leader();
    const second = await cluster.follower();
    await cluster.caughtUp(second.id);
    // The first leader now cannot finish saving its vote for the second.
    pauses.set(first.id, new Promise((resolve) => (resume = resolve)));
    const transfer = first.replica.transferLeader(second.id);
    await cluster.until(() => first.replica.leader === second.id);
    const read = first.replica.confirmRead();
    resume();
    await expect(Promise.all([read, transfer])).resolves.toEqual([undefined, undefined]);
  } finally {
    resume();
    await cluster.stop();
  }
});

// WAL batches are saved one at a time, so that the core sees them complete in the order issued.
describe('saves', () => {
  const syncIterations = 5;

  /** Delays each fsync by several event-loop iterations and records the peak concurrency. */
  class SlowDisks {
    maxConcurrent = 0;

    of(disk: WalDisk): WalDisk {
      let running = 0;
      return interceptSyncs(disk, async (sync) => {
        this.maxConcurrent = Math.max(this.maxConcurrent, ++running);
        for (let turn = 0; turn < syncIterations; turn++) await new Promise(setImmediate);
        await sync();
        running--;
      });
    }
  }

  it('saves one batch at a time, even if a write is proposed while a Ready is being processed', async () => {
    const disks = new SlowDisks();
    const cluster = new TestCluster([1n, 2n, 3n], { wrapDisk: (disk) => disks.of(disk) });
    try {
      await cluster.startAll();
      const leader = await cluster.leader();
      const { peers } = leader;
      const send = peers.send.bind(peers);
      const writes: Promise<unknown>[] = [];
      // Re-enter the driver from send(), as a link to a dead member does when it reports a loss.
      peers.send = (messages) => {
        if (writes.length < 20) writes.push(put(leader, `k${writes.length}`));
        send(messages);
      };
      await cluster.until(() => writes.length === 20);
      await Promise.all(writes);
      expect([disks.maxConcurrent, leader.fatal]).toEqual([1, []]);
    } finally {
      await cluster.stop();
    }
  });
});
