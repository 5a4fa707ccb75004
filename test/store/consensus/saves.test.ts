// WAL batches are saved one at a time, so that the core sees them complete in the order issued.
import { expect, it } from '@jest/globals';
import type { LogDisk, LogFile } from '../../../store/consensus/wal/disk.js';
import { put, TestCluster } from './test-cluster.js';

const syncTurns = 5;

/** Delays each fsync by several event-loop iterations and records the peak concurrency. */
class SlowDisks {
  atOnce = 0;

  of(disk: LogDisk): LogDisk {
    let running = 0;
    const slow = (file: LogFile): LogFile => {
      const sync = file.sync.bind(file);
      file.sync = async () => {
        this.atOnce = Math.max(this.atOnce, ++running);
        for (let turn = 0; turn < syncTurns; turn++) await new Promise(setImmediate);
        await sync();
        running--;
      };
      return file;
    };
    const create = disk.create.bind(disk);
    const open = disk.open.bind(disk);
    disk.create = (name, sizeBytes) => slow(create(name, sizeBytes));
    disk.open = (name) => slow(open(name));
    return disk;
  }
}

it('saves one batch at a time, even if a write is proposed while a Ready is being processed', async () => {
  const disks = new SlowDisks();
  const cluster = new TestCluster([1n, 2n, 3n], { diskOf: (disk) => disks.of(disk) });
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
    expect([disks.atOnce, leader.fatal]).toEqual([1, []]);
  } finally {
    await cluster.stop();
  }
});
