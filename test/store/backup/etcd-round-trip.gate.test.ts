// Migrates a store from a real etcd to frontdesk and back, as a snapshot and as a data directory,
// using only the real binaries.
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import {
  etcdctl,
  etcdutl,
  EtcdProcess,
  frontdeskEtcd,
} from '../../support/programs/etcd-process.ts';
import {
  ctl,
  frontdesk,
  writeHistory,
  launchAll,
  captureState,
  ok,
  allocateTargets,
  restoreFlags,
} from './etcd-fixture.ts';

const etcd: readonly string[] = ['etcd'];

let dir = '';
let snapshot = '';
let revisions: number[] = [];
let expectedState: unknown;
const started: EtcdProcess[] = [];

const start = async (
  program: readonly string[],
  dataDir: string,
  args: string[] = [],
): Promise<EtcdProcess> => {
  const running = await EtcdProcess.start({ program, dataDir, args });
  started.push(running);
  return running;
};

const restoredBy = async (tool: 'etcdutl' | 'frontdesk', file: string): Promise<string> => {
  const dataDir = await mkdtemp(join(dir, 'restored-'));
  await rm(dataDir, { recursive: true });
  const args = ['snapshot', 'restore', file, '--data-dir', dataDir];
  await ok(tool === 'etcdutl' ? etcdutl(args) : frontdesk(...args, '--bump-revision=0'));
  return dataDir;
};

describeWithEtcd('migration between etcd and frontdesk', () => {
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'frontdesk-move-'));
    snapshot = join(dir, 'etcd.snap');
    const source = await start(etcd, join(dir, 'source'));
    revisions = await writeHistory(source.endpoint, 42, 100);
    expectedState = await captureState(source.endpoint, revisions);
    await ok(frontdesk('snapshot', 'save', snapshot, '--endpoints', source.endpoint));
    await source.terminate();
  }, 180_000);
  afterAll(async () => {
    await Promise.all(started.map((running) => running.kill()));
    await rm(dir, { recursive: true, force: true });
  });

  const hashOf = async (file: string): Promise<unknown> => {
    const theirs = JSON.parse(await ok(etcdutl(['snapshot', 'status', file, '-w', 'json']))) as {
      hash: number;
    };
    const ours = JSON.parse(await ok(frontdesk('snapshot', 'status', file, '-w', 'json'))) as {
      hash: number;
      revision: number;
    };
    expect(ours).toMatchObject({ ...theirs, totalKey: expect.any(Number) });
    return ours.hash;
  };

  it('preserves all state through snapshots in both directions', async () => {
    await hashOf(snapshot);
    const server = await start(frontdeskEtcd, await restoredBy('frontdesk', snapshot));
    expect(await captureState(server.endpoint, revisions)).toEqual(expectedState);
    const back = join(dir, 'frontdesk.snap');
    await ctl(server.endpoint, 'snapshot', 'save', back);
    await server.terminate();
    await hashOf(back);
    const again = await start(etcd, await restoredBy('etcdutl', back));
    expect(await captureState(again.endpoint, revisions)).toEqual(expectedState);
    // The restored store also accepts writes and maintenance.
    await ctl(again.endpoint, 'put', 'a', 'b');
    await ctl(again.endpoint, 'compact', String(revisions.at(-1)));
    await ctl(again.endpoint, 'defrag');
    await again.kill();
  }, 180_000);

  it('imports a data directory that etcdutl restored', async () => {
    const dataDir = await restoredBy('etcdutl', snapshot);
    const copy = `${dataDir}-copy`;
    await cp(dataDir, copy, { recursive: true });
    const theirs = await start(etcd, copy);
    const members = await ctl(theirs.endpoint, 'member', 'list');
    await theirs.kill();
    const server = await start(frontdeskEtcd, dataDir);
    expect(await captureState(server.endpoint, revisions)).toEqual(expectedState);
    const idOf = (list: string): string | undefined => list.split(',')[0];
    expect(idOf(await ctl(server.endpoint, 'member', 'list'))).toBe(idOf(members));
    expect(existsSync(join(dataDir, 'member.etcd', 'snap', 'db'))).toBe(true);
    await ctl(server.endpoint, 'put', 'a', 'b');
    await server.restart();
    expect(await ctl(server.endpoint, 'get', 'a', '--print-value-only')).toBe('b\n');
    await server.kill();
  }, 180_000);

  it('imports the data directory of a cleanly stopped etcd, but not of a killed or running one', async () => {
    const dataDir = join(dir, 'stopped');
    // By default, etcd commits within 100 ms, which may be before it is killed.
    const source = await start(etcd, dataDir, ['--backend-batch-interval=1h']);
    await ctl(source.endpoint, 'put', 'a', 'first');
    const startupError = async (): Promise<string> =>
      (await EtcdProcess.start({ program: frontdeskEtcd, dataDir }).catch(String)) as string;
    expect(await startupError()).toContain('stop that etcd first');
    await ctl(source.endpoint, 'put', 'a', 'second');
    await source.kill();
    expect(await startupError()).toMatch(
      /has \d writes? that (was|were) not applied to its database/,
    );
    await source.restart();
    // etcd logs that it is ready before it handles SIGTERM, so wait until it has served a request.
    expect(await ctl(source.endpoint, 'get', 'a', '--print-value-only')).toBe('second\n');
    await source.terminate();
    const server = await start(frontdeskEtcd, dataDir);
    expect(await ctl(server.endpoint, 'get', 'a', '--print-value-only')).toBe('second\n');
    await server.kill();
  }, 180_000);

  it('requires credentials to save a snapshot and to read the restored store', async () => {
    const source = await start(etcd, join(dir, 'guarded'));
    await ctl(source.endpoint, 'put', 'a', 'b');
    await ctl(source.endpoint, 'user', 'add', 'root:secret');
    await ctl(source.endpoint, 'user', 'grant-role', 'root', 'root');
    await ctl(source.endpoint, 'auth', 'enable');
    const guarded = join(dir, 'guarded.snap');
    const save = (...user: readonly string[]): ReturnType<typeof frontdesk> =>
      frontdesk('snapshot', 'save', guarded, '--endpoints', source.endpoint, ...user);
    for (const user of [[], ['--user=root:wrong']]) {
      const denied = await save(...user);
      expect(denied.code).toBe(1);
      expect(denied.stderr).toMatch(/^frontdesk: etcdserver: (user name|authentication failed)/);
      expect(existsSync(guarded)).toBe(false);
    }
    await ok(save('--user=root', '--password=secret'));
    await source.kill();
    const server = await start(frontdeskEtcd, await restoredBy('frontdesk', guarded));
    expect((await etcdctl(['get', 'a'], [server.endpoint])).stderr).toContain('user name is empty');
    expect(await ctl(server.endpoint, '--user=root:secret', 'get', 'a', '--print-value-only')).toBe(
      'b\n',
    );
    await server.kill();
  }, 180_000);

  it('restores three-member clusters of etcd, of frontdesk, and of frontdesk via etcdutl', async () => {
    const ways = [
      { tool: 'etcdutl', program: etcd, name: 'etcd' },
      { tool: 'frontdesk', program: frontdeskEtcd, name: 'frontdesk' },
      { tool: 'etcdutl', program: frontdeskEtcd, name: 'adopted' },
    ] as const;
    for (const { tool, program, name } of ways) {
      const targets = await allocateTargets(join(dir, name), 3);
      for (const target of targets) {
        const args = ['snapshot', 'restore', snapshot, ...restoreFlags(target, targets)];
        await ok(tool === 'etcdutl' ? etcdutl(args) : frontdesk(...args, '--bump-revision=0'));
      }
      const members = await launchAll(targets, program);
      started.push(...members);
      const [first, , third] = members;
      expect(await captureState(first!.endpoint, revisions)).toEqual(expectedState);
      const endpoints = members.map(({ endpoint }) => endpoint);
      const hashes = JSON.parse(
        await ok(etcdctl(['endpoint', 'hashkv', '-w', 'json'], endpoints)),
      ) as readonly { HashKV: { hash: number } }[];
      expect(new Set(hashes.map(({ HashKV }) => HashKV.hash)).size).toBe(1);
      await ctl(first!.endpoint, 'put', 'after', name);
      expect(await ctl(third!.endpoint, 'get', 'after', '--print-value-only')).toBe(`${name}\n`);
      await Promise.all(members.map((member) => member.kill()));
    }
  }, 180_000);
});
