// The API server on an external etcd that is restored, compacted while unreachable, or shared.
import { once } from 'node:events';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectEtcd, StoreError } from '../../store/index.ts';
import { codeOf, deleteOp, put, range, write } from '../contracts/operations.ts';
import { runEtcd } from '../store/etcd-server/running-etcd.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess, etcdctl, frontdeskEtcd } from '../support/programs/etcd-process.ts';
import { makeEtcdTls } from '../support/certificates/etcd-tls.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function startEtcd(options = {}) {
  const etcd = await EtcdProcess.start(options);
  cleanups.push(() => etcd.stop());
  return etcd;
}

async function connectTo(endpoint: string, options = {}) {
  const store = await connectEtcd({ endpoints: [endpoint], ...options });
  cleanups.push(() => store.close());
  return store;
}

async function startServer(...flags: string[]) {
  const server = await ServerProcess.start(flags);
  cleanups.push(() => server.stop());
  const client = await ApiClient.fromKubeconfig(server.url, server.kubeconfigPath);
  const path = '/api/v1/namespaces/default/configmaps';
  return {
    create: async (name: string) => {
      expect((await client.post(path, { metadata: { name } })).code).toBe(201);
    },
    names: async () => (await client.get(path)).json.items.map(({ metadata }) => metadata.name),
  };
}

/** Saves etcd's state and returns a function that restores it, with the same cluster ID. */
async function backUp(etcd: EtcdProcess) {
  const copy = await mkdtemp(join(tmpdir(), 'frontdesk-etcd-copy-'));
  cleanups.push(() => rm(copy, { recursive: true }));
  await etcd.terminate();
  await cp(etcd.dataDir, copy, { recursive: true });
  await etcd.restart();
  return async () => {
    await etcd.kill();
    await rm(etcd.dataDir, { recursive: true });
    await cp(copy, etcd.dataDir, { recursive: true });
    await etcd.restart();
  };
}

/** A TCP proxy that drops all connections while it is cut. */
async function startProxy(etcd: EtcdProcess) {
  const sockets = new Set<Socket>();
  let isCut = false;
  const server = createServer((near) => {
    if (isCut) return void near.destroy();
    const far = connect(Number(new URL(etcd.endpoint).port), '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from);
      from.on('error', () => undefined).on('close', () => to.destroy());
      from.pipe(to);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const cut = () => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  cleanups.push(cut, () => server.close());
  return { url: `http://127.0.0.1:${server.address().port}`, cut, heal: () => (isCut = false) };
}

/** Returns a watch of the prefix `a` that has delivered one event, and a direct client. */
async function watchThroughProxy(etcd: EtcdProcess) {
  const proxy = await startProxy(etcd);
  const store = await connectTo(proxy.url);
  const direct = await connectTo(etcd.endpoint);
  const query = { ...range('a'), startRevision: await put(direct, 'a', 'old') };
  const watch = store.watch(query, AbortSignal.timeout(20_000))[Symbol.asyncIterator]();
  await watch.next();
  return { proxy, direct, watch };
}

it('the server starts on an etcd that allows Maintenance/Status to root only', async () => {
  const etcd = await runEtcd();
  cleanups.push(() => etcd.close());
  etcd.member.maintenance.status = () => Promise.reject(new StoreError('permission-denied'));
  const server = await startServer(`--etcd-servers=${etcd.url}`);
  await server.create('a');
  await put(etcd.member.store, 'outside the prefix');
  expect(await server.names()).toEqual(['a']);
  expect(await (await connectTo(etcd.url)).status()).toMatchObject({
    hasLeader: true,
    sizeBytes: 0,
  });
});

describeWithEtcd('an external etcd', () => {
  it('is read again by a running server after a restore', async () => {
    const etcd = await startEtcd();
    const server = await startServer(`--etcd-servers=${etcd.endpoint}`);
    await server.create('kept');
    const restore = await backUp(etcd);
    for (let i = 0; i < 8; i++) await server.create(`gone${i}`);
    expect(await server.names()).toHaveLength(9);
    await restore();
    await server.create('new');
    expect(await server.names()).toEqual(['kept', 'new']);
    await server.create('newer');
    expect(await server.names()).toEqual(['kept', 'new', 'newer']);
  });

  it.each([
    ['is behind the watch', 0],
    ['has reached the same revision with other writes', 1],
    ['has passed the watch with other writes', 3],
  ])('ends a watch when the restored etcd %s', async (_, writeCount) => {
    const etcd = await startEtcd();
    const restore = await backUp(etcd);
    const { proxy, direct, watch } = await watchThroughProxy(etcd);
    proxy.cut();
    await restore();
    await direct.range(range('a'));
    for (let i = 0; i < writeCount; i++) await put(direct, 'a', 'new');
    proxy.heal();
    expect(await codeOf(watch.next())).toBe('compacted');
  });

  it('ends a watch that missed a delete at exactly the compacted revision', async () => {
    const { proxy, direct, watch } = await watchThroughProxy(await startEtcd());
    proxy.cut();
    await direct.compact(await write(direct, deleteOp('a')));
    await put(direct, 'a2');
    proxy.heal();
    expect(await codeOf(watch.next())).toBe('compacted');
  });

  it('resumes a watch without a duplicate after a compaction at its last revision', async () => {
    const { proxy, direct, watch } = await watchThroughProxy(await startEtcd());
    proxy.cut();
    await direct.compact((await direct.status()).revision);
    const revision = await put(direct, 'a2');
    proxy.heal();
    expect((await watch.next()).value).toMatchObject({ revision });
  });

  it.each([
    ['etcd', ['etcd']],
    ['frontdesk etcd', frontdeskEtcd],
  ])('serves a user limited to a prefix while others write (%s)', async (_, program) => {
    const tls = await makeEtcdTls();
    cleanups.push(() => rm(tls.folder, { recursive: true }));
    const etcd = await startEtcd({ tls: tls.server, program });
    for (const command of [
      'user add root:secret',
      'user grant-role root root',
      'user add client:secret',
      'role add tenant',
      'role grant-permission tenant --prefix readwrite /t1/',
      'user grant-role client tenant',
      'auth enable',
    ]) {
      expect((await etcdctl(command.split(' '), [etcd.endpoint], tls.clientFiles)).code).toBe(0);
    }
    const user = { name: 'root', password: 'secret' };
    const root = await connectTo(etcd.endpoint, { tls: tls.client, user });
    const { ca, cert, key } = tls.clientFiles;
    const server = await startServer(
      `--etcd-servers=${etcd.endpoint}`,
      '--etcd-prefix=/t1',
      `--etcd-cafile=${ca}`,
      `--etcd-certfile=${cert}`,
      `--etcd-keyfile=${key}`,
    );
    const names = [];
    for (const name of ['a', 'b', 'c']) {
      await server.create(name);
      names.push(name);
      await put(root, '/t2/other');
      expect(await server.names()).toEqual(names);
    }
    const tenant = await connectTo(etcd.endpoint, { tls: tls.client, prefix: '/t1/' });
    await root.compact(3);
    expect(await tenant.status()).toMatchObject({ compactRevision: 3, hasLeader: true });
  });
});
