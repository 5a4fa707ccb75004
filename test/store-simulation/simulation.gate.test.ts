// Short whole-cluster simulations with fixed seeds; more-seeds.gate.test.ts has more. run.ts
// defines a run and checkers/ the invariants. A failure prints the command that reproduces it, and
// README.md explains how to interpret it.
import { firstSeeds, runFixedSeeds } from './fixed-seeds.ts';
import { runMajorityWipe } from './majority-wipe.ts';
import { runSimulation, shortRun } from './run.ts';
import { openInMemoryStore } from '../support/stores/in-memory-store.ts';

describe('a cluster under faults', () => {
  it.each(firstSeeds(1, 4))('satisfies every invariant for seeds starting at %d', runFixedSeeds);

  it('keeps the survivors apart from a wiped majority, with their data intact', async () => {
    const outcomes = new Set();
    for (let seed = 1; seed <= 25; seed++) outcomes.add(await runMajorityWipe(seed));
    expect([...outcomes].sort()).toEqual(['survivors stopped', 'wiped members stopped']);
  });

  it('produces the same trace for the same seed and a different one for another seed', async () => {
    const hashes = new Set<number>();
    for (const seed of [11, 12]) {
      const first = await runSimulation(seed, shortRun);
      const second = await runSimulation(seed, shortRun);
      expect({ hash: second.traceHash, events: second.events }).toEqual({
        hash: first.traceHash,
        events: first.events,
      });
      hashes.add(first.traceHash);
    }
    expect(hashes.size).toBe(2);
  });
});

// The test files of a Jest worker share modules, so a store from an earlier file may still be open.
it('a simulation ignores the writes of another store in the process', async () => {
  const store = openInMemoryStore();
  const put = { type: 'put', key: Buffer.from('a'), value: Buffer.from('b') } as const;
  const running = runSimulation(12, shortRun);
  // By then, the simulated cluster has committed the log indexes that these writes get.
  for (let step = 0; step < 2_000; step++) await new Promise(setImmediate);
  for (let i = 0; i < 10; i++) await store.txn({ compare: [], success: [put], failure: [] });
  const { failure } = await running;
  await store.close();
  expect(failure?.message).toBeUndefined();
});
