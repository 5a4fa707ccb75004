// A sample of the power cuts of main.ts, with a fixed seed.
import { resolve } from 'node:path';
import { Random } from '../../store-simulation/random.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { useFiles } from '../../support/use-files.ts';
import { losesEverything, PowerCutTrial, scenarios } from './power-cuts.ts';

const timeoutMs = 300_000;

beforeEach(() => useFiles({}));

describeWithEtcd(
  'a power cut',
  () => {
    it.each(Object.keys(scenarios))(
      'in %s loses no acknowledged write',
      async (name) => {
        const trial = await PowerCutTrial.record(name, resolve());
        for (const cut of trial.cuts(3, new Random(1)))
          expect(await trial.check(cut)).toEqual({ outcome: 'recovered' });
      },
      timeoutMs,
    );

    it(
      'fails the test without the syncs of the WAL, the database or a directory',
      async () => {
        const trial = await PowerCutTrial.record('a restore', resolve());
        const { time } = trial.acknowledgements.at(-1);
        for (const removed of [/^fdatasync .*wal$/, /^fdatasync .*db$/, /^fsync .*snap$/]) {
          const syncs = trial.trace.syncs.filter(
            ({ name, path }) => !removed.test(`${name} ${path}`),
          );
          const { outcome } = await trial.check({ time, syncs, ...losesEverything });
          expect([removed, outcome]).toEqual([removed, 'failed']);
        }
      },
      timeoutMs,
    );
  },
  ['strace'],
);
