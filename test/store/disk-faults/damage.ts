// Damages one file in a copy of a stopped data directory, and starts the real program on it.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { frontdesk, StoreProcess, Workload, workloadKeys } from './store-process.ts';

const blockBytes = 4096;

export const acceptableOutcomes = ['right data', 'refused', 'last frame lost and logged'];

/** Each `prepare` gets a running store with data, and leaves it running. */
export const histories = {
  'a young store': {},
  'a store with a compacted log': {
    async prepare({ store, workload }) {
      for (let i = 0; i < 25; i++) {
        await workload.step(store, 100, 1_000_000);
        await store.commit();
      }
    },
  },
  'a restored store': {
    needsFrontdesk: true,
    async prepare({ store, dataDir }) {
      await store.backUp(`${dataDir}.db`);
      await store.stop();
      fs.rmSync(dataDir, { recursive: true });
      await store.restore(`${dataDir}.db`, dataDir);
      await store.start(dataDir);
    },
  },
  'a store that crashed before a commit': { hasCrashed: true },
  'an API server': { command: 'serve', needsFrontdesk: true },
};

export class DamageTrial {
  workload = new Workload();

  /**
   * @param directory is empty, and the caller removes it.
   * @param etcd is the path of etcd, to test that instead.
   */
  static async create(name, directory, etcd) {
    const { command = 'etcd', ...history } = histories[name];
    const store = await StoreProcess.create(etcd ? [etcd] : frontdesk(command));
    const trial = new DamageTrial(join(directory, 'data'), store);
    try {
      await trial.#fill(history);
    } finally {
      await store.stop('SIGKILL');
    }
    // A damaged etcd often hangs, which must not take most of the run.
    if (etcd) store.maxLifetimeMs = 45_000;
    return trial;
  }

  constructor(dataDir, store) {
    this.dataDir = dataDir;
    this.store = store;
  }

  async #fill({ prepare, hasCrashed }) {
    const { store, workload, dataDir } = this;
    await store.start(dataDir);
    await store.call('lease/grant', { ID: 7, TTL: 1_000_000 });
    await store.call('auth/role/add', { name: 'reader' });
    for (let i = 0; i < 150; i++) {
      await workload.step(store, i % 20 === 0 ? 9_000 : 100 + 5 * i);
      if (i === 50)
        await store.call('kv/compaction', { revision: workload.revision, physical: true });
    }
    this.oldRevision = workload.revision;
    await prepare?.(this);
    // Afterwards, few pages of the database are free.
    await store.call('maintenance/defragment');
    await workload.step(store);
    await store.stop();
    const database = join(dataDir, 'member/snap/db');
    const committed = fs.readFileSync(database);
    await store.start(dataDir);
    for (let i = 0; i < 4; i++) await workload.step(store, 6_000);
    this.expected = await this.#readOtherState();
    await store.stop(hasCrashed ? 'SIGKILL' : 'SIGTERM');
    if (hasCrashed) fs.writeFileSync(database, committed);
  }

  /** Reads what the store holds besides the workload's current keys. */
  async #readOtherState() {
    const { store, oldRevision: revision } = this;
    return {
      oldKeys: (await store.call('kv/range', { ...workloadKeys, revision })).kvs,
      historyHash: (await store.call('maintenance/hashkv', { revision })).hash,
      lease: (await store.call('lease/timetolive', { ID: 7 })).grantedTTL,
      roles: (await store.call('auth/role/list')).roles,
      members: (await store.call('cluster/member/list')).members,
    };
  }

  /** Returns the outcome of one random damage. */
  async check(random) {
    const copy = `${this.dataDir}.copy`;
    fs.rmSync(copy, { recursive: true, force: true });
    // Unlike fs.cpSync, cp keeps a file sparse.
    execFileSync('cp', ['-a', this.dataDir, copy]);
    const file = this.#pickFile(random);
    const damage = `${file}: ${damageFile(join(copy, file), random)}`;
    try {
      await this.store.start(copy);
      return { outcome: await this.#judgeData(copy, file), detail: damage };
    } catch (error) {
      await this.store.settle();
      return { outcome: this.#judgeFailure(file), detail: `${damage}: ${error.message}` };
    } finally {
      await this.store.stop('SIGKILL');
    }
  }

  #pickFile(random) {
    const files = fs.readdirSync(this.dataDir, { recursive: true }).sort();
    const usual = this.store.hasApi ? /^pki/ : /snap\/db$/;
    const pattern = random.pick([usual, usual, /snap\/db$/, /\.wal$/, /./]);
    return random.pick(
      files.filter((file) => pattern.test(file) && fs.statSync(join(this.dataDir, file)).isFile()),
    );
  }

  async #judgeData(copy, file) {
    const { store, workload } = this;
    await store.checkWritable();
    if (store.hasApi) await store.checkKubeconfig(join(copy, 'kubeconfig'));
    const lostSteps = workload.steps - (await workload.countStoredSteps(store));
    if (!isDeepStrictEqual(await this.#readOtherState(), this.expected)) return 'wrong data';
    if (lostSteps === 0) return 'right data';
    const isLogged = file.endsWith('.wal') && /last frame|repaired/.test(store.log);
    return lostSteps === 1 && isLogged ? 'last frame lost and logged' : 'wrong data';
  }

  #judgeFailure(file) {
    const { exit, log } = this.store;
    if (exit === null) return 'failed requests';
    if (exit === 'SIGKILL') return 'hung';
    if (exit !== 1) return 'crashed';
    const lastLine = log.trimEnd().split('\n').at(-1);
    // Nothing records the name of a segment that is missing.
    const isNamed = lastLine.includes(file.endsWith('.wal') ? 'member/wal' : file);
    return isNamed && /restore|backup/i.test(lastLine)
      ? 'refused'
      : 'refused without file or remedy';
  }
}

/** Returns a description of the damage. */
function damageFile(path, random) {
  const bytes = fs.readFileSync(path);
  const kind = random.pick([
    'flip',
    'flip',
    'flip',
    'flip',
    'flip',
    'zero',
    'zero',
    'zero',
    'cut',
    'remove',
  ]);
  const at = pickOffset(bytes, random);
  const overwrite = (data, position) => {
    const fd = fs.openSync(path, 'r+');
    fs.writeSync(fd, data, 0, Math.min(data.length, bytes.length - position), position);
    fs.closeSync(fd);
  };
  if (kind === 'remove') fs.rmSync(path);
  else if (kind === 'cut') fs.truncateSync(path, at);
  else if (kind === 'flip') overwrite(Buffer.of(bytes[at] ^ (1 << random.integer(8))), at);
  else {
    const length = random.pick([512, blockBytes]);
    overwrite(Buffer.alloc(length), at - (at % length));
  }
  return `${kind} at ${at}`;
}

/** Prefers bytes that are in use, and the headers of pages, which uniform damage rarely hits. */
function pickOffset(bytes, random) {
  const place = random.next();
  let at = random.integer(bytes.length);
  if (place < 0.05) return at;
  for (let tries = 0; bytes[at] === 0 && tries < 100_000; tries++)
    at = random.integer(bytes.length);
  if (place < 0.7 || bytes.length < 2 * blockBytes) return at;
  if (place < 0.8) return random.integer(2) * blockBytes + random.integer(168);
  return Math.min(bytes.length - 1, at - (at % blockBytes) + random.integer(32));
}
