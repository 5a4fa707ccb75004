// Compares long histories with the model, with limits so small that every operation is split into
// slices, and with compactions and restarts in between.
import * as fc from 'fast-check';
import { memoryBackend } from '../../../../store/backend/backend.ts';
import { defaultSliceBudget } from '../../../../store/state/work-meter.ts';
import { ModelStore } from '../../../contracts/model-store.ts';
import { runStep, step } from '../../../contracts/random-cases.ts';
import { LocalStore } from '../../../support/stores/local-store.ts';
import { all, collect, deleteOp, plainBatch, putOp, text } from '../../../contracts/operations.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import {
  apply,
  command,
  contents,
  finishCompaction,
  openMachine,
  recordCommits,
} from '../machines.ts';
import { selectSeeds } from '../../../support/seeds.ts';

const runs = [1, 120, defaultSliceBudget].flatMap((sliceBudget, at) =>
  selectSeeds(1, 2, 3, 4).map((seed) => ({ sliceBudget, seed: 10 * at + seed })),
);

describe('the keyspace', () => {
  it.each(runs)(
    'matches the model in slices of $sliceBudget (seed $seed)',
    async ({ sliceBudget, seed }) => {
      const [backend, clock, model] = [memoryBackend(), new SteppedClock(), new ModelStore()];
      const options = { clock, sliceBudget, recent: { maxRevisions: 3, maxBytes: 1e6 } };
      // Leases have their own clock, so that they do not expire.
      const open = () => new LocalStore(openMachine(backend, options), new SteppedClock());
      let store = open();
      for (const [at, each] of (
        await fc.sample(step, { seed, numRuns: 150, plugins: [fc.unbiased()] })
      ).entries()) {
        expect(await runStep(store, each)).toEqual(await runStep(model, each));
        if (at % 40 !== 39) continue;
        await finishCompaction(store.machine, clock);
        await store.machine.flush();
        const before = store.machine.status();
        store = open();
        expect(store.machine.status()).toMatchObject({ sizeBytes: before.sizeBytes });
      }
      const { revision, compactRevision } = await model.status();
      // A generator whose writes all fail would make the comparison meaningless.
      expect(revision).toBeGreaterThan(30);
      const query = { ...all, startRevision: Math.max(1, compactRevision), prevKv: true };
      const [actual, expected] = [
        await collect(store, query, revision),
        await collect(model, query, revision),
      ];
      expect(actual.map(plainBatch)).toEqual(expected.map(plainBatch));
      await Promise.all([store.close(), model.close()]);
    },
  );

  it('counts its puts, deletes and live keys', () => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('a'), putOp('b'), putOp('c')), command(deleteOp('a', 'c')));
    expect(machine.status()).toMatchObject({ puts: 3, deletes: 2, keys: 1 });
  });

  it.each([{}, { minModRevision: 1 }])(
    'streams a range in slices that are not empty: %j',
    async (filter) => {
      const machine = openMachine(memoryBackend(), { sliceBudget: 1 });
      apply(machine, command(...Array.from('abcde', (key) => putOp(key))));
      const sizes: number[] = [];
      await machine.reader.rangeTo({ ...all, ...filter, limit: 2 }, ({ length }) =>
        sizes.push(length),
      );
      expect(sizes).toEqual([1, 1]);
    },
  );

  it('stores values that share or exceed an allocation slab', async () => {
    const { backend } = recordCommits(memoryBackend());
    const machine = openMachine({ ...backend, volatile: false });
    const values = [15, 15, 15, 15, 15, 17, 70, 1].map((kib, at) => `${at}`.repeat(kib << 10));
    apply(machine, command(...values.map((value, at) => putOp(`k${at}`, value))));
    await machine.flush();
    expect(contents(openMachine(backend)).kvs.map(({ value }) => text(value))).toEqual(values);
  });

  it('restores the keys of each lease, however the restore is sliced', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    apply(machine, { type: 'lease-grant', id: 1n, ttlSeconds: 60 });
    apply(
      machine,
      command(...['\0', 'a', 'b', 'c', 'd'].map((key) => putOp(key, '', { lease: 1n }))),
    );
    apply(machine, command(putOp('a'), deleteOp('c')));
    await machine.flush();
    for (const { leases } of [
      machine,
      ...[1, 2, 99].map((sliceBudget) => openMachine(backend, { sliceBudget })),
    ])
      expect(leases.keysOf(1n)).toEqual(['\0', 'b', 'd']);
  });
});
