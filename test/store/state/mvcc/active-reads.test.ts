import { ActiveReads } from '../../../../store/state/mvcc/active-reads.ts';

it('ActiveReads reports the oldest revision in use, and is idle after the last read', async () => {
  const reads = new ActiveReads();
  const ends = [3, 3, 7].map((revision) => reads.begin(revision));
  let isIdle = false;
  void reads.idle().then(() => (isIdle = true));
  const states = [];
  for (const end of ends) {
    end();
    await new Promise(setImmediate);
    states.push([reads.oldestRevision, isIdle]);
  }
  expect(states).toEqual([
    [3, false],
    [7, false],
    [Infinity, true],
  ]);
});
