// The expected hashes are what `etcdctl endpoint hashkv --rev` printed for etcd 3.7.1 after the
// same operations. member/hash-kv-etcd.gate.test.ts compares random histories with a running etcd.
import { memoryBackend } from '../../../../store/backend/backend.ts';
import { codeOf, deleteOp, putOp } from '../../../contracts/operations.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { apply, command, finishCompaction, openMachine } from '../machines.ts';

/** Returns a machine at revision 8. */
function openWithHistory() {
  const [backend, clock] = [memoryBackend(), new SteppedClock()];
  const machine = openMachine(backend, { clock });
  const ops = [
    putOp('A', '1'),
    putOp('B', '1'),
    putOp('A', '2'),
    deleteOp('B'),
    putOp('C', '1'),
    putOp('A', '3'),
    deleteOp('C'),
  ];
  for (const op of ops) apply(machine, command(op));
  const hashesAt = (...revisions: number[]) =>
    Promise.all(revisions.map(async (at) => (await machine.reader.hashKv(at)).hash));
  return { backend, clock, machine, hashesAt };
}

const putMany = (length: number, value = 'v') =>
  command(...Array.from({ length }, (_, i) => putOp(`k${i}`, value)));

describe('HashKV', () => {
  it.each(['pending', 'finished'])("equals etcd's while a compaction is %s", async (state) => {
    const { machine, clock, hashesAt } = openWithHistory();
    expect(await hashesAt(2, 5, 8)).toEqual([2227091230, 3013109677, 767746786]);
    apply(machine, { type: 'compact', revision: 6 });
    if (state === 'finished') await finishCompaction(machine, clock);
    expect(await hashesAt(6, 7, 8)).toEqual([2203690620, 815253253, 1915749554]);
    apply(machine, command(deleteOp('A')), putMany(2_500));
    expect(await hashesAt(9, 10)).toEqual([3670800557, 2466966057]);
  });

  it('does not depend on whether compacted versions of a live key are deleted yet', async () => {
    const { machine, clock, hashesAt } = openWithHistory();
    apply(machine, command(putOp('D')), command(putOp('D')), command(putOp('E')), {
      type: 'compact',
      revision: 10,
    });
    const pending = await hashesAt(11);
    await finishCompaction(machine, clock);
    expect(await hashesAt(11)).toEqual(pending);
  });

  it.each([
    [1_500, 1],
    [3, 600_000],
  ])('reads %i values of %i bytes in two event-loop iterations', async (count, length) => {
    const { backend, machine, hashesAt } = openWithHistory();
    apply(machine, putMany(count, 'v'.repeat(length)));
    await machine.flush();
    const scan = jest.spyOn(backend, 'scan');
    const hashing = hashesAt(0);
    await new Promise(setImmediate);
    expect(scan).toHaveBeenCalledTimes(1);
    await hashing;
    expect(scan).toHaveBeenCalledTimes(2);
  });

  it('starts again if a compaction begins meanwhile', async () => {
    const { machine } = openWithHistory();
    apply(machine, command(deleteOp('A')), putMany(2_500));
    await machine.flush();
    const hashing = machine.reader.hashKv();
    await new Promise(setImmediate);
    apply(machine, { type: 'compact', revision: 6 });
    expect(await hashing).toEqual({ hash: 2466966057, compactRevision: 6, hashRevision: 10 });
  });

  it('is kept for the last ten compactions, except that of a reset', async () => {
    const { machine, clock, hashesAt } = openWithHistory();
    for (let revision = 1; revision <= 11; revision++) {
      apply(machine, putMany(1), { type: 'compact', revision });
      await finishCompaction(machine, clock);
    }
    apply(machine, { type: 'reset', rows: [] });
    await finishCompaction(machine, clock);
    expect(await codeOf(hashesAt(1))).toBe('compacted');
    expect(await machine.reader.hashKv(2)).toMatchObject({ hashRevision: 2, compactRevision: 1 });
  });
});
