import { LinearizableReads } from '../../../store/consensus/linearizable-reads.ts';

function createReads() {
  const reads = new LinearizableReads(7_000);
  const outcomes = [];
  const add = (name: string) =>
    void reads.add(0).then(
      () => outcomes.push(`${name} ok`),
      ({ code }) => outcomes.push(`${name} ${code}`),
    );
  /** Returns the ID of the ReadIndex request, if one is due. */
  const submit = () => {
    let id;
    reads.submit((requested) => (id = requested));
    return id;
  };
  const outcomesAt = async (appliedIndex: number) => {
    reads.release(appliedIndex);
    await new Promise(setImmediate);
    return outcomes;
  };
  return { reads, add, submit, outcomesAt };
}

it('a read waits for a ReadIndex request that follows it, and for that index to be applied', async () => {
  const { reads, add, submit, outcomesAt } = createReads();
  add('first');
  const id = submit();
  add('second');
  reads.confirm({ id, index: 5 });
  reads.confirm({ id: submit(), index: 6 });
  expect(await outcomesAt(4)).toEqual([]);
  expect(await outcomesAt(5)).toEqual(['first ok']);
  expect(await outcomesAt(6)).toEqual(['first ok', 'second ok']);
});

it('a leader change fails only the reads that were sent, and their late response is ignored', async () => {
  const { reads, add, submit, outcomesAt } = createReads();
  add('sent');
  const id = submit();
  add('queued');
  reads.leaderChanged();
  const nextId = submit();
  reads.confirm({ id, index: 1 });
  expect(await outcomesAt(1)).toEqual(['sent leader-changed']);
  reads.confirm({ id: nextId, index: 1 });
  expect(await outcomesAt(1)).toEqual(['sent leader-changed', 'queued ok']);
});

it.each([
  ['the next tick', (reads) => reads.tick(100)],
  ['a leader change', (reads) => reads.leaderChanged()],
])('a dropped read is submitted again, once, after %s', async (_event, trigger) => {
  const { reads, add, submit, outcomesAt } = createReads();
  add('dropped');
  reads.drop(submit());
  expect(submit()).toBeUndefined();
  trigger(reads);
  const id = submit();
  reads.tick(200);
  expect(submit()).toBeUndefined();
  reads.confirm({ id, index: 1 });
  expect(await outcomesAt(1)).toEqual(['dropped ok']);
});
