// A sample of the damage of main.ts with a fixed seed, and the damage that needs a fixed procedure.
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { Random } from '../../store-simulation/random.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { buildEarlier, hasHistory } from '../../support/programs/earlier-build.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';
import { changeText } from '../backend/change-file.ts';
import { acceptableOutcomes, DamageTrial } from './damage.ts';
import { base64, frontdesk, StoreProcess, Workload } from './store-process.ts';
import { itNeeding } from '../../support/needing.ts';

const timeoutMs = 300_000;

beforeEach(() => useFiles({}));

async function createStore() {
  const store = await StoreProcess.create();
  onTestFinished(() => store.stop('SIGKILL'));
  return store;
}

it.each(['a restored store', 'a store that crashed before a commit'])(
  'after damage, %s has the right data or names the file',
  async (name) => {
    const trial = await DamageTrial.create(name, resolve());
    const random = new Random(1);
    const results = [];
    for (let i = 0; i < 8; i++) results.push(await trial.check(random.fork()));
    expect(results.filter(({ outcome }) => !acceptableOutcomes.includes(outcome))).toEqual([]);
  },
  timeoutMs,
);

it(
  'a member that is damaged while it runs writes no backup, and becomes unhealthy',
  async () => {
    const store = await createStore();
    await store.start('data');
    await store.call('kv/put', { key: base64('limit'), value: base64('amount-1000') });
    await store.backUp('backup.db');
    const backup = fs.readFileSync('backup.db');
    changeText(join('data', 'member/snap/db'), 'amount-1000', 'amount-9000');
    await expect(store.backUp('backup.db')).rejects.toThrow(
      /snap\/db is damaged.*restore a snapshot/,
    );
    expect(fs.readFileSync('backup.db').equals(backup)).toBe(true);
    await until(() => /cannot serve.*snap\/db is damaged/.test(store.log));
    expect((await fetch(`${store.url}/health`)).status).toBe(503);
  },
  timeoutMs,
);

const lastReleaseWithoutChecksums = '2d926e4a';

itNeeding('a clone with all commits', hasHistory(lastReleaseWithoutChecksums))(
  'writes, a compaction and a defragmentation by 0.8.0 are not taken for damage',
  async () => {
    const old = [
      process.execPath,
      buildEarlier(lastReleaseWithoutChecksums, resolve('old')),
      'etcd',
    ];
    const store = await createStore();
    const workload = new Workload();
    for (const command of [old, frontdesk('etcd'), old, frontdesk('etcd')]) {
      store.command = command;
      await store.start('data');
      expect(await workload.countStoredSteps(store)).toBe(workload.steps);
      for (let i = 0; i < 30; i++) await workload.step(store, 200 * (i + 1));
      await store.call('kv/compaction', { revision: workload.revision, physical: true });
      // This build's defragmentation would convert the directory to a format that 0.8.0 refuses.
      if (command === old) await store.call('maintenance/defragment');
      await store.backUp('backup.db');
      await store.stop();
    }
  },
  timeoutMs,
);
