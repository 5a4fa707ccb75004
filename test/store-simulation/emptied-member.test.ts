// A member loses its disk, and forms a quorum with one that never saw it run. Both sides can then
// have different entries with the same index and term, so Raft cannot tell them apart.
import { createCluster } from './started-cluster.ts';

// After 30 writes, the other side has compacted its log and would send a snapshot.
it.each([0, 5, 30])(
  'the member with the lost write stops and keeps it, after %d later writes',
  async (laterWrites) => {
    const { cluster, runFor, settle, start, put } = createCluster();
    const [a, b, c] = cluster.machines.values();
    await start(a, b);
    await settle(b.stop());
    await runFor(3_000);
    await start(a, c);
    await settle(put(a, 'precious'));
    await runFor(500);
    a.kill();
    const emptied = cluster.wipe(c.id);
    await start(b, emptied);
    for (let i = 0; i < laterWrites; i++) await settle(put(b, `later${i}`));

    const exits = [];
    a.onUnexpectedExit = (error) => exits.push(error.message);
    a.start();
    const key = Buffer.from('precious');
    await runFor(100, () => a.node !== undefined);
    await expect(settle(cluster.call(a.id, (store) => store.range({ key })))).rejects.toThrow(
      'connection lost',
    );
    expect(exits).toEqual([expect.stringContaining('different history than that of m2 and m3')]);
    expect(cluster.running.map(({ id }) => id)).toEqual([b.id, c.id]);

    for (const machine of cluster.running) machine.kill();
    await runFor(1_000);
    a.start();
    await runFor(200);
    expect(a.node!.machine.reader.range({ key }).kvs).toHaveLength(1);
  },
);
