// The log is saved one batch after the other: the core is told of each in the order in which it handed them out.
import { expect, it } from '@jest/globals';
import type { LogDisk, LogFile } from '../../../store/consensus/wal/disk.js';
import { put, TestCluster } from './test-cluster.js';

const syncTurns = 5;

/** A disk that takes some turns of the event loop for each sync, and notes the most that ran at a time. */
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

it('saves one batch at a time, also when the next is asked for while a round begins', async () => {
  const disks = new SlowDisks();
  const cluster = new TestCluster([1n, 2n, 3n], { diskOf: (disk) => disks.of(disk) });
  try {
    await cluster.startAll();
    const leader = await cluster.leader();
    const { peers } = leader;
    const send = peers.send.bind(peers);
    const writes: Promise<unknown>[] = [];
    // As the loss of a message does, which a link to a member that is gone tells at once.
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
