// Records a scenario on the real program once, and then starts the program on states that a power
// cut could have left. It must start, and have every write that was acknowledged before the cut.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { hasCompressedValues, readFormat, rewriteAsFormat2 } from '../upgrade/format-2.ts';
import { FileTrace } from './file-trace.ts';
import { frontdesk, run, StoreProcess, Workload } from './store-process.ts';

const megabyte = 1_000_000;

/** Like cp, this syncs nothing. Unlike cp, it uses only system calls that are traced. */
const copyScript = `
  const [, from, to] = process.argv;
  for (const name of ['.', ...fs.readdirSync(from, { recursive: true }).sort()]) {
    const [source, target] = [path.join(from, name), path.join(to, name)];
    if (fs.statSync(source).isDirectory()) fs.mkdirSync(target);
    else fs.writeFileSync(target, fs.readFileSync(source));
  }`;

/** After a cut in the middle of the recovery, the same command must finish it. */
async function recordRecovery(trial, flags) {
  const recover = (dataDir) => frontdesk('recover', `--data-dir=${dataDir}`, ...flags);
  const trace = trial.beginTrace();
  await run([...trace.wrapper, ...recover(trial.dataDir)]);
  const finishedTime = trace.now;
  trial.acknowledge();
  trial.prepare = async (dataDir, time) => {
    if (time < finishedTime) await run(recover(dataDir));
  };
  await trial.startTraced();
  await trial.write(2);
}

/** `creates` is a name that the scenario must create, which shows that it did what it is for. */
export const scenarios = {
  'the first start': {
    command: 'serve',
    creates: /ca\.key$/,
    async record(trial) {
      await trial.startTraced();
      await trial.write(3);
    },
  },
  'a new segment': {
    creates: /\.wal$/,
    async record(trial) {
      const { store, workload, dataDir } = trial;
      await store.start(dataDir);
      // The fourth segment is the first one that makes the member delete an old one.
      for (let i = 0; i < 23; i++) await workload.step(store, 100, megabyte);
      await store.stop();
      await trial.startTraced();
      await trial.write(3, megabyte);
      await trial.write(2);
    },
  },
  'a defragmentation': {
    creates: /db\.defrag$/,
    async record(trial) {
      const { store, workload, dataDir } = trial;
      // The log of a restored member cannot make up for a lost database.
      await store.restore(await trial.createBackup(), dataDir);
      await trial.startTraced();
      await store.call('kv/compaction', { revision: workload.revision, physical: true });
      await Promise.all([store.call('maintenance/defragment'), trial.write(3)]);
      await trial.write(2);
    },
  },
  'a conversion to format 3': {
    creates: /db\.defrag$/,
    async record(trial) {
      const { store, workload, dataDir } = trial;
      await store.start(dataDir);
      await store.stop();
      await rewriteAsFormat2(dataDir);
      await store.start(dataDir);
      for (let i = 0; i < 10; i++) await workload.step(store, 3_000);
      await store.stop();
      trial.prepare = (cutDir) => {
        // The last release would take such a database for a damaged one.
        assert(readFormat(cutDir) === 3 || !hasCompressedValues(cutDir), 'compressed in format 2');
      };
      await trial.startTraced();
      await Promise.all([store.call('maintenance/defragment'), trial.write(3)]);
      await trial.write(2);
    },
  },
  'a received snapshot': {
    creates: /db\.snapshot-/,
    // The other members are gone, so the last writes exist only on this one.
    flags: ['--force-new-cluster'],
    async record(trial) {
      const { store, workload, directory } = trial;
      const peers = [await trial.addPeer('a'), await trial.addPeer('b')];
      const starts = peers.map((peer) => peer.start(join(directory, peer.name)));
      await Promise.all([...starts, store.start(trial.dataDir)]);
      await store.stop();
      trial.beginTrace();
      for (let i = 0; i < 15; i++) {
        await workload.step(peers[0], 3_000, megabyte);
        await Promise.all(peers.map((peer) => peer.commit()));
      }
      await trial.startTraced();
      await peers[1].stop();
      await trial.write(3);
    },
  },
  'a restore': {
    creates: /member$/,
    async record(trial) {
      const backup = await trial.createBackup();
      const trace = trial.beginTrace();
      await trial.store.restore(backup, trial.dataDir, trace.wrapper);
      const finishedTime = trace.now;
      trial.acknowledge();
      trial.prepare = async (dataDir, time) => {
        if (time < finishedTime && !fs.existsSync(join(dataDir, 'member')))
          await trial.store.restore(backup, dataDir);
      };
      await trial.startTraced();
      await trial.write(2);
    },
  },
  'a recovery': {
    creates: /member\.old-/,
    async record(trial) {
      await trial.store.start(trial.dataDir);
      for (let i = 0; i < 20; i++) await trial.workload.step(trial.store);
      // After a kill, the last writes are only in the WAL.
      await trial.store.stop('SIGKILL');
      await recordRecovery(trial, []);
    },
  },
  'a recovery from a snapshot': {
    creates: /member$/,
    async record(trial) {
      const backup = await trial.createBackup();
      await recordRecovery(trial, [`--from=${backup}`]);
    },
  },
  'the start on a copied directory': {
    command: 'serve',
    creates: /ca\.key$/,
    async record(trial) {
      const original = join(trial.directory, 'original');
      await trial.store.start(original);
      await trial.store.stop();
      const trace = trial.beginTrace();
      await run([...trace.wrapper, process.execPath, '-e', copyScript, original, trial.dataDir]);
      await trial.startTraced();
      trial.firstCutTime = trace.now;
      await trial.write(3);
    },
  },
};

export const losesEverything = { keepsName: () => false, keepsData: () => false };

export class PowerCutTrial {
  workload = new Workload();
  acknowledgements = [];
  firstCutTime = 1;

  /** @param directory is empty, and the caller removes it. */
  static async record(name, directory) {
    const { command = 'etcd', flags, creates, record } = scenarios[name];
    const trial = new PowerCutTrial(
      directory,
      await StoreProcess.create(frontdesk(command)),
      flags,
    );
    try {
      await record(trial);
      await trial.store.stop();
    } finally {
      await Promise.all(trial.store.cluster.map((member) => member.stop('SIGKILL')));
    }
    trial.trace.finish();
    const links = trial.trace.changes.flatMap((change) => (change.time > 0 && change.links) || []);
    assert(
      links.some(({ path, node }) => node && creates.test(path)),
      `${creates} was not created`,
    );
    return trial;
  }

  constructor(directory, store, flags) {
    this.directory = directory;
    this.dataDir = join(directory, 'disk', 'data');
    this.store = store;
    this.flags = flags;
    fs.mkdirSync(join(directory, 'disk'));
  }

  async addPeer(name) {
    const peer = await StoreProcess.create(frontdesk('etcd'), name);
    peer.cluster = this.store.cluster;
    peer.cluster.push(peer);
    return peer;
  }

  async createBackup() {
    const { store, directory } = this;
    await store.start(join(directory, 'original'));
    for (let i = 0; i < 60; i++) await this.workload.step(store, 100 * (i + 1));
    await store.backUp(join(directory, 'backup.db'));
    await store.stop();
    return join(directory, 'backup.db');
  }

  beginTrace() {
    this.trace = new FileTrace(join(this.directory, 'disk'));
    this.acknowledge();
    return this.trace;
  }

  startTraced() {
    return this.store.start(this.dataDir, { wrapper: (this.trace ?? this.beginTrace()).wrapper });
  }

  acknowledge() {
    this.acknowledgements.push({ time: this.trace.now, steps: this.workload.steps });
  }

  async write(count, logBytes) {
    for (let i = 0; i < count; i++) {
      await this.workload.step(this.store, 3_000, logBytes);
      this.acknowledge();
      await this.store.commit();
    }
  }

  /** The first cut loses all that it can after the last write. The others are random. */
  *cuts(count, random) {
    const { changes, syncs } = this.trace;
    const beforeSyncs = syncs.map(({ time }) => time - 1);
    const afterNames = changes.filter(({ links }) => links).map(({ time }) => time);
    const groups = [
      beforeSyncs,
      afterNames.map((time) => beforeSyncs.find((later) => later >= time) ?? time),
      changes.map(({ time }) => time),
      this.acknowledgements.map(({ time }) => time),
    ]
      .map((times) => times.filter((time) => time >= this.firstCutTime))
      .filter((times) => times.length > 0);
    const keepsSome = () => {
      const share = random.pick([0, 0.5, 0.9, 1]);
      return () => random.chance(share);
    };
    yield { time: this.acknowledgements.at(-1).time, ...losesEverything };
    for (let i = 1; i < count; i++) {
      const time = random.pick(groups[i % groups.length]);
      yield { time, keepsName: keepsSome(), keepsData: keepsSome(), keepsSize: keepsSome() };
    }
  }

  /** Returns the outcome, which is `recovered` or `failed`. */
  async check(cut) {
    const { store, workload } = this;
    const dataDir = join(this.directory, 'cut', 'data');
    this.trace.rebuild(join(this.directory, 'cut'), cut);
    const { steps } = this.acknowledgements.findLast(({ time }) => time <= cut.time);
    try {
      await this.prepare?.(dataDir, cut.time);
      await store.start(dataDir, { flags: this.flags });
      await store.checkWritable();
      const stored = await workload.countStoredSteps(store);
      assert(stored >= steps, `has ${stored} of ${steps} acknowledged writes`);
      // Once the server has been used, its first kubeconfig must stay valid.
      if (store.hasApi)
        await store.checkKubeconfig(join(steps > 0 ? this.dataDir : dataDir, 'kubeconfig'));
      return { outcome: 'recovered' };
    } catch (error) {
      const next = this.trace.syncs.find(({ time }) => time > cut.time);
      return { outcome: 'failed', detail: `before a sync of ${next?.path}: ${error.message}` };
    } finally {
      await store.stop('SIGKILL');
    }
  }
}
