// Kills a process at each step of each operation that replaces the data of the member `c`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openLmdbBackend } from '../../store/backend/lmdb-backend.ts';
import { saveSnapshot } from '../../store/backup/save.ts';
import { nodeDisk } from '../../store/consensus/wal/disk.ts';
import { openExistingWal } from '../../store/consensus/wal/wal.ts';
import { isBbolt } from '../../store/import-etcd/migrate-data-dir.ts';
import { openMember } from '../../store/index.ts';
import { readApplied } from '../../store/state/state.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { etcdutl } from '../support/programs/etcd-process.ts';
import { changeText } from './backend/change-file.ts';
import { put, TestNodes, valueOf } from './member/test-nodes.ts';
import { forceRecover } from './recovery/force-recover.ts';

const programPath = fileURLToPath(new URL('killed-operation.ts', import.meta.url));
const names = ['a', 'b', 'c'];
const timeoutMs = 600_000;

let nodes: TestNodes;
const pathOf = (...parts: string[]) => join(nodes.root, ...parts);
const databaseIn = (dir: string) => pathOf(dir, 'c/member/snap/db');

function copy(from: string, to: string): void {
  fs.rmSync(pathOf(to), { recursive: true, force: true });
  const filter = (path: string) => !fs.statSync(path).isSocket();
  fs.cpSync(pathOf(from), pathOf(to), { recursive: true, filter });
}

const open = (dataDir: string) =>
  openMember({ dataDir, onFatal: (error) => nodes.failures.push(error) });

const startAll = (dir: string, options = {}) =>
  Promise.all(names.map((name) => nodes.start(name, { ...options, dataDir: pathOf(dir, name) })));

async function stopAll(): Promise<void> {
  for (const name of names) await nodes.stop(name);
}

/** The key `stage` is "saved" in the snapshot, and "old" in the data directory. */
async function createServer(): Promise<void> {
  const member = await open(pathOf('server/c'));
  await put(member, 'stage', 'saved');
  await saveSnapshot(pathOf('server/backup.db'), await member.maintenance.snapshot());
  await put(member, 'stage', 'old');
  await member.close();
  fs.mkdirSync(pathOf('empty'));
  fs.copyFileSync(pathOf('server/backup.db'), pathOf('empty/backup.db'));
}

/** The key is "old" on c, and "new" on its peers, whose logs lack the entries that c needs. */
async function createCluster(): Promise<void> {
  await nodes.allocateUrls(...names);
  const [a, b, c] = await startAll('lagging', { initialCluster: nodes.cluster(...names) });
  await put(c, 'stage', 'old');
  await put(c, 'limit', 'amount-1000');
  await nodes.stop('c');
  await put(a, 'stage', 'new');
  await valueOf(b, 'stage');
  await stopAll();
  for (const name of ['a', 'b']) await dropAppliedEntries(pathOf('lagging', name, 'member'));
  copy('lagging', 'damaged');
  changeText(databaseIn('damaged'), 'amount-1000', 'amount-9000');
}

async function dropAppliedEntries(member: string): Promise<void> {
  const backend = await openLmdbBackend(join(member, 'snap'));
  const log = openExistingWal(nodeDisk(join(member, 'wal')));
  await log.save({ snapshot: { ...log.snapshot(), ...readApplied(backend) }, entries: [] });
  log.close();
  await backend.close();
}

beforeAll(async () => {
  nodes = new TestNodes();
  await createServer();
  await createCluster();
}, timeoutMs);

afterAll(() => nodes.close());

/** Runs the operation in `work`. Resolves to false if it has fewer steps, and so was not killed. */
async function runUntil(step: number, operation: string): Promise<boolean> {
  const args = [programPath, operation, String(step), JSON.stringify([...nodes.urls])];
  // The cache saves two thirds of each of the many starts.
  const env = { ...process.env, TMPDIR: nodes.root, NODE_COMPILE_CACHE: pathOf('compiled') };
  const child = spawn(process.execPath, args, { cwd: pathOf('work'), env, stdio: 'inherit' });
  const [code, signal] = await once(child, 'close');
  expect([0, 'SIGKILL']).toContain(signal ?? code);
  return signal !== null;
}

/** Returns the distinct results of `check` after each kill, in their order. */
async function killAtEachStep(original: string, operation: string, check): Promise<string[]> {
  const states: string[] = [];
  for (let step = 0; ; step++) {
    copy(original, 'work');
    if (!(await runUntil(step, operation))) break;
    const state = await check();
    if (state !== states.at(-1)) states.push(state);
  }
  expect(nodes.failures).toEqual([]);
  return states;
}

async function readStage(dataDir: string): Promise<string> {
  const member = await open(dataDir);
  const stage = await valueOf(member, 'stage');
  const { revision } = member.header();
  await member.close();
  return revision > 1e9 ? `recovered ${stage}` : stage;
}

/** Says what a server finds in a copy of the directory. */
async function describeServer(): Promise<string> {
  copy('work/c', 'started');
  const where = fs.existsSync(pathOf('started/member')) ? '' : ', without member/';
  const stage = await readStage(pathOf('started')).catch((error) => {
    expect(error.message).toContain('did not finish: run the same');
    return 'refused';
  });
  return stage + where;
}

const checkOffline = (operation: string, finished: string) => async () => {
  const state = await describeServer();
  // A restore that has finished needs no second run, and refuses one.
  if (operation !== 'restore' || state !== finished) await runUntil(-1, operation);
  expect(await readStage(pathOf('work/c'))).toBe(finished);
  expect(fs.readdirSync(pathOf('work/c')).join()).toMatch(
    /^\.gitignore,member(,member\.old-\w+)*$/,
  );
  return state;
};

/** Says what c has on its disk, and then checks that it catches up with its peers. */
async function checkMember(): Promise<string> {
  copy('work/c', 'started');
  const state = await forceRecover(pathOf('started')).then(
    async () => (await readStage(pathOf('started'))).replace('recovered ', ''),
    (error) => /db is (damaged|missing)/.exec(error.message)?.[1] ?? error.message,
  );
  const [a, , c] = await startAll('work');
  expect([await valueOf(c, 'stage'), await valueOf(c, 'limit')]).toEqual(['new', 'amount-1000']);
  expect(await c.maintenance.hashKv(0)).toEqual(await a.maintenance.hashKv(0));
  await stopAll();
  return state;
}

const listDatabaseFiles = () => fs.readdirSync(pathOf('work/c/member/snap')).sort();

async function checkInstallation(): Promise<string> {
  const state = await checkMember();
  expect(listDatabaseFiles()).toEqual(['db', 'db-lock']);
  return state;
}

async function checkRepair(): Promise<string> {
  const state = await checkMember();
  expect(listDatabaseFiles()).toEqual(['db', 'db-lock', 'db.damaged-1']);
  const kept = fs.readFileSync(`${databaseIn('work')}.damaged-1`);
  expect(kept.equals(fs.readFileSync(databaseIn('damaged')))).toBe(true);
  return state;
}

it.each([
  [
    'a restore',
    'empty',
    'restore',
    checkOffline('restore', 'saved'),
    ['refused, without member/', 'saved'],
  ],
  [
    'a recovery from its own data',
    'server',
    'recover',
    checkOffline('recover', 'recovered old'),
    ['old', 'recovered old, without member/', 'recovered old'],
  ],
  [
    'a recovery from a snapshot',
    'server',
    'recover --from',
    checkOffline('recover --from', 'recovered saved'),
    ['old', 'recovered saved, without member/', 'recovered saved'],
  ],
  [
    'a recovery on a new machine',
    'empty',
    'recover --from',
    checkOffline('recover --from', 'recovered saved'),
    ['refused, without member/', 'recovered saved'],
  ],
  ['a repair', 'damaged', 'start all', checkRepair, ['damaged', 'missing', 'new']],
  ["a snapshot's installation", 'lagging', 'start all', checkInstallation, ['old', 'new']],
])(
  'a kill at each step of %s leaves the old data or the new, and the next run finishes',
  async (_, original, operation, check, states) => {
    expect(await killAtEachStep(original, operation, check)).toEqual(states);
  },
  timeoutMs,
);

describeWithEtcd("a kill at each step of the conversion of etcd's data", () => {
  it(
    "leaves that data or the converted one, and keeps etcd's files",
    async () => {
      const args = ['snapshot', 'restore', pathOf('empty/backup.db')];
      expect(await etcdutl([...args, '--data-dir', pathOf('etcd/c')])).toMatchObject({ code: 0 });
      const states = await killAtEachStep('etcd', 'start alone', async () => {
        const format = isBbolt(databaseIn('work')) ? 'etcd' : 'converted';
        const state = `${format}: ${await describeServer()}`;
        const [kept, ...rest] = fs
          .readdirSync(pathOf('started'))
          .filter((it) => /^member\./.test(it));
        expect([isBbolt(pathOf('started', kept, 'snap/db')), rest]).toEqual([true, []]);
        return state;
      });
      expect(states).toEqual([
        'etcd: saved',
        'converted: saved, without member/',
        'converted: saved',
      ]);
    },
    timeoutMs,
  );
});
