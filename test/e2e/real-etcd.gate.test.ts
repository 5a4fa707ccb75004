// Tests the etcd client while real etcd members are killed, paused, restarted or lose quorum. No
// acknowledged write may be lost, no event lost or duplicated, and requests must fail in time
// during an outage.
import { rm } from 'node:fs/promises';
import {
  connectEtcd,
  StoreError,
  type EtcdClientOptions,
  type KeyValueStore,
} from '../../store/index.ts';
import { all, bytes, codeOf, collect, put, range, text } from '../contracts/operations.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess, etcdctl, startEtcdCluster } from '../support/programs/etcd-process.ts';
import { makeEtcdTls } from '../support/certificates/etcd-tls.ts';
import { FaultyPort } from '../support/network/faulty-port.ts';
import { until } from '../support/until.ts';

describeWithEtcd('the etcd client with a real etcd', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const load of loads) load.isOver = true;
    loads.clear();
    for (const close of cleanups.splice(0).reverse()) await close();
  });

  const stopAfterTest = (etcd: EtcdProcess): EtcdProcess => {
    cleanups.push(() => etcd.stop());
    return etcd;
  };
  const start = async (): Promise<EtcdProcess> => stopAfterTest(await EtcdProcess.start());
  const connect = async (
    members: readonly EtcdProcess[],
    options: Partial<EtcdClientOptions> = {},
  ): Promise<KeyValueStore> => {
    const endpoints = members.map(({ endpoint }) => endpoint);
    const store = await connectEtcd({ endpoints, ...options });
    cleanups.push(() => store.close());
    return store;
  };

  it('loses no acknowledged write and no event when etcd is killed and paused under load', async () => {
    const etcd = await start();
    const store = await connect([etcd], { requestTimeoutMs: 3_000 });
    const load = startLoad(store);
    const watch = watchAll(store);
    await load.reached(200);
    await etcd.restart();
    await load.reached(400);
    await etcd.pause();
    const { count } = load;
    await new Promise((resolve) => {
      AbortSignal.timeout(500).addEventListener('abort', resolve);
    });
    // Responses sent before the pause may still arrive.
    expect(load.count).toBeLessThanOrEqual(count + writerCount);
    etcd.resume();
    await load.reached(600);
    await etcd.terminate();
    await etcd.restart();
    await load.reached(800);
    await load.stop();
    const now = (await store.range(range('load/'))).kvs.map((kv) => text(kv.key));
    expect(load.acknowledged.filter((key) => !now.includes(key))).toEqual([]);
    const last = await put(store, 'end');
    const seen = await watch.until(last);
    const history = await collect(store, { ...all, startRevision: 2 }, last);
    expect(seen).toEqual(history.map(({ revision }) => revision));
    expect(seen).toEqual(Array.from({ length: last - 1 }, (_, i) => i + 2));
  });

  it('fails requests while etcd is unreachable and recovers afterwards', async () => {
    const etcd = await start();
    const store = await connect([etcd]);
    await put(store, 'a', '1');
    await etcd.kill();
    expect(await codeOf(store.range(all))).toBe('stopped');
    expect(await codeOf(put(store, 'a', '2'))).toBe('stopped');
    expect(await codeOf(store.status())).toBe('stopped');
    await etcd.restart();
    expect(text((await store.range({ key: bytes('a') })).kvs[0]!.value)).toBe('1');
  });

  it('reports a timeout for a write that was sent but got no response', async () => {
    const etcd = await start();
    const store = await connect([etcd], { requestTimeoutMs: 600 });
    await etcd.pause();
    const writeCode = codeOf(put(store, 'maybe'));
    const read = codeOf(store.range({ key: bytes('maybe') }));
    // A range needs the connection for pages, which cannot be opened now, so it is never sent.
    const range = codeOf(store.range(all));
    expect(await Promise.all([writeCode, read, range])).toEqual(['timeout', 'timeout', 'stopped']);
    etcd.resume();
    // After 'timeout', the write may or may not have been applied. Later writes are unaffected.
    await put(store, 'sure');
    const keys = (await store.range(all)).kvs.map(({ key }) => text(key));
    expect(keys.filter((key) => key !== 'maybe')).toEqual(['sure']);
  });

  it('fails over to other members when a member is killed', async () => {
    const members = (await startEtcdCluster(3)).map(stopAfterTest);
    // A member without a leader fails a write only after seven seconds, so retry sooner.
    const store = await connect(members, { requestTimeoutMs: 1_500 });
    const load = startLoad(store);
    const watch = watchAll(store);
    await load.reached(50);
    for (const member of members.slice(0, 2)) {
      await member.kill();
      await load.reached(load.count + 50);
      await member.restart();
    }
    await load.stop();
    const last = await put(store, 'end');
    const seen = await watch.until(last);
    expect(seen).toEqual(Array.from({ length: last - 1 }, (_, i) => i + 2));
    const now = (await store.range(range('load/'))).kvs.map((kv) => text(kv.key));
    expect(load.acknowledged.filter((key) => !now.includes(key))).toEqual([]);
  });

  it.each(['is stopped', 'is cut off from the client', 'cannot be reached by its peers'])(
    'moves calls and watches to another member if the current one %s',
    async (fault) => {
      const openProxy = async (port: number): Promise<FaultyPort> => {
        const proxy = await FaultyPort.open(port);
        cleanups.push(async () => proxy.close());
        return proxy;
      };
      const peerProxies: FaultyPort[] = [];
      const advertisePeer = async (port: number): Promise<string> => {
        peerProxies.push(await openProxy(port));
        return peerProxies.at(-1)!.url;
      };
      const members = (await startEtcdCluster(3, { advertisePeer })).map(stopAfterTest);
      const clientProxy = await openProxy(Number(new URL(members[0]!.endpoint).port));
      const moves: string[] = [];
      const store = await connect([], {
        endpoints: [clientProxy.url, ...members.slice(1).map(({ endpoint }) => endpoint)],
        // No deadline of a call can end the fault within this test.
        requestTimeoutMs: 120_000,
        onEndpointChange: (from) => moves.push(from),
      });
      const watch = watchAll(store);
      await put(store, 'before');

      if (fault === 'is stopped') await members[0]!.pause();
      else if (fault === 'is cut off from the client') clientProxy.fault = 'partitioned';
      else peerProxies.at(-3)!.fault = 'partitioned';
      const read = store.range({ key: bytes('before') });
      await until(() => moves.length > 0);

      expect(moves[0]).toBe(clientProxy.url);
      expect((await read).count).toBe(1);
      await load(store);
      const last = await put(store, 'end');
      expect(await watch.until(last)).toEqual(Array.from({ length: last - 1 }, (_, i) => i + 2));
    },
    // gRPC's keepalive would close the connection after 40 s.
    35_000,
  );

  it('reports the loss of quorum and recovers when members return', async () => {
    const members = (await startEtcdCluster(3)).map(stopAfterTest);
    const [first, second, third] = members;
    const store = await connect(members, { requestTimeoutMs: 1_000 });
    await put(store, 'a');
    await second!.kill();
    await third!.kill();
    for (;;) {
      const status = await store.status();
      if (!status.hasLeader) break;
    }
    expect(await codeOf(put(store, 'b'))).toBe('timeout');
    // The error depends on which member the client contacted last.
    expect(['timeout', 'stopped']).toContain(await codeOf(store.range(all)));
    expect((await store.range({ ...all, linearizable: false })).count).toBeGreaterThan(0);
    await Promise.all([second!.restart(), third!.restart()]);
    await load(store);
    expect((await store.status()).hasLeader).toBe(true);
    expect(first!.child.exitCode).toBeNull();
  });

  it('resumes hundreds of watches after their streams break', async () => {
    const etcd = await start();
    const store = await connect([etcd]);
    const stop = new AbortController();
    const names = Array.from({ length: 250 }, (_, i) => `key-${String(i).padStart(3, '0')}`);
    const watches = names.map((name) =>
      store.watch({ key: bytes(name), startRevision: 2, prevKv: true }, stop.signal),
    );
    for (const name of names) await put(store, name, 'one');
    await etcd.restart();
    for (const name of names) await put(store, name, 'two');
    const received = watches.map(async (watch) => {
      const values: string[] = [];
      for await (const { events } of watch) {
        for (const { kv, prevKv } of events) {
          values.push(`${text(kv.value)} was ${prevKv ? text(prevKv.value) : 'nothing'}`);
        }
        if (values.length === 2) break;
      }
      return values;
    });
    const expected = ['one was nothing', 'two was one'];
    expect(await Promise.all(received)).toEqual(names.map(() => expected));
    stop.abort();
  });

  it('reassembles large revisions from fragmented watch responses', async () => {
    const etcd = await start();
    const store = await connect([etcd]);
    const value = Buffer.alloc(14_000, 'x');
    const ops = Array.from({ length: 100 }, (_, i) => ({
      type: 'put' as const,
      key: bytes(`big/${String(i).padStart(3, '0')}`),
      value,
    }));
    const write = async (): Promise<number> =>
      (await store.txn({ compare: [], success: ops, failure: [] })).revision;
    const live = store.watch({ ...range('big/'), prevKv: true }, AbortSignal.timeout(20_000));
    await write();
    await write();
    const last = await write();
    const batches = [];
    for await (const batch of live) {
      batches.push(batch);
      if (batch.revision === last) break;
    }
    const replayed = await collect(
      store,
      { ...range('big/'), startRevision: 2, prevKv: true },
      last,
    );
    for (const each of [batches, replayed]) {
      expect(each.map(({ revision, events }) => [revision, events.length])).toEqual([
        [2, 100],
        [3, 100],
        [4, 100],
      ]);
    }
  });

  it('ends a watch on close, and fails a watch from a compacted revision', async () => {
    const etcd = await start();
    const store = await connect([etcd]);
    const other = await connect([etcd]);
    const watch = store.watch(range('a'), AbortSignal.timeout(20_000))[Symbol.asyncIterator]();
    const first = watch.next();
    await put(store, 'a');
    await first;
    await store.close();
    expect(await codeOf(Promise.resolve(watch.next()))).toBe('stopped');
    const last = await put(other, 'a');
    await other.compact(last);
    expect(await codeOf(collect(other, { ...range('a'), startRevision: 2 }, last))).toBe(
      'compacted',
    );
    expect(await other.status()).toMatchObject({ revision: last, compactRevision: last });
  });

  it('reports the NOSPACE alarm and maps size errors', async () => {
    const etcd = stopAfterTest(
      await EtcdProcess.start({ args: ['--quota-backend-bytes=1000000'] }),
    );
    const store = await connect([etcd]);
    const big = Buffer.alloc(400_000, 'x').toString();
    let code = 'no error';
    // etcd's quota counts committed data, and it commits every 100 ms.
    for (let i = 0; i < 300 && code === 'no error'; i++)
      code = await codeOf(put(store, `k${i}`, big));
    expect(code).toBe('no-space');
    expect((await store.status()).alarms).toEqual(['nospace']);
    const tooBig = Buffer.alloc(3 * 2 ** 20, 'x').toString();
    expect(await codeOf(put(store, 'k', tooBig))).toBe('request-too-large');
  });

  it('connects with a client certificate, and fails without one if etcd requires it', async () => {
    const tls = await makeEtcdTls();
    cleanups.push(() => rm(tls.folder, { recursive: true, force: true }));
    const etcd = stopAfterTest(await EtcdProcess.start({ tls: tls.server }));
    const store = await connect([etcd], { tls: tls.client });
    expect(await put(store, 'a')).toBe(2);
    const quick = { connectTimeoutMs: 500, unreachableTimeoutMs: 500 };
    const { ca } = tls.client;
    const failure: unknown = await connect([etcd], { tls: { ca: ca! }, ...quick }).catch(
      (error: unknown) => error,
    );
    expect(failure).toBeInstanceOf(StoreError);
  });

  it('authenticates, and reauthenticates when its token becomes invalid', async () => {
    const etcd = await start();
    const admin = (...args: string[]) => etcdctl(args, [etcd.endpoint]);
    await admin('role', 'add', 'writer');
    await admin('role', 'grant-permission', 'writer', '--prefix=true', 'readwrite', 'app/');
    await admin('user', 'add', 'app:secret');
    await admin('user', 'grant-role', 'app', 'writer');
    await admin('user', 'add', 'root:root');
    await admin('user', 'grant-role', 'root', 'root');
    expect((await admin('auth', 'enable')).code).toBe(0);
    const store = await connect([etcd], { user: { name: 'app', password: 'secret' } });
    const watch = store.watch(range('app/'), AbortSignal.timeout(20_000))[Symbol.asyncIterator]();
    const first = watch.next();
    await put(store, 'app/a', '1');
    expect((await first).value).toMatchObject({ events: [{ type: 'put' }] });
    expect(await codeOf(put(store, 'other', '1'))).toBe('permission-denied');
    expect(await codeOf(collect(store, { ...all, startRevision: 1 }, 1))).toBe('permission-denied');
    // A role change forces reauthentication, so a new watch cannot reuse the existing stream.
    const asRoot = (...args: string[]) => admin('--user=root:root', ...args);
    expect((await asRoot('role', 'add', 'nothing')).code).toBe(0);
    expect((await asRoot('user', 'grant-role', 'app', 'nothing')).code).toBe(0);
    const stop = AbortSignal.timeout(20_000);
    const late = store.watch(range('app/late'), stop)[Symbol.asyncIterator]();
    const lateEvent = late.next();
    const second = watch.next();
    await put(store, 'app/late', '1');
    expect((await lateEvent).value).toMatchObject({ events: [{ type: 'put' }] });
    expect((await second).value).toMatchObject({ events: [{ type: 'put' }] });
    const third = watch.next();
    await etcd.restart();
    await put(store, 'app/a', '2');
    expect((await third).value).toMatchObject({ events: [{ type: 'put' }] });
    const wrong = { user: { name: 'app', password: 'wrong' }, connectTimeoutMs: 200 };
    await expect(connect([etcd], wrong)).rejects.toMatchObject({ code: 'auth-failed' });
  });
});

interface Load {
  readonly acknowledged: readonly string[];
  readonly count: number;
  reached(count: number): Promise<void>;
  stop(): Promise<void>;
}

/** The number of concurrent writers. Each has its own keys and skips a key whose write fails. */
const writerCount = 4;
/** The running loads, tracked so that those of a failed test stop before the next test. */
const loads = new Set<{ isOver: boolean }>();

function startLoad(store: KeyValueStore): Load {
  const acknowledged: string[] = [];
  const waiters: { count: number; resolve: () => void }[] = [];
  const state = { isOver: false };
  loads.add(state);
  const write = async (writer: number): Promise<void> => {
    for (let i = 0; !state.isOver; i++) {
      const key = `load/${writer}/${i}`;
      const code = await codeOf(put(store, key, 'x'));
      if (code !== 'no error') {
        // A closed store rejects immediately, so yield to avoid starving the event loop.
        await new Promise(setImmediate);
        continue;
      }
      acknowledged.push(key);
      for (const { count, resolve } of waiters) if (acknowledged.length >= count) resolve();
    }
  };
  const writers = Array.from({ length: writerCount }, (_, writer) => write(writer));
  return {
    acknowledged,
    get count() {
      return acknowledged.length;
    },
    reached: (count) =>
      new Promise((resolve) => {
        waiters.push({ count, resolve });
      }),
    stop: async () => {
      state.isOver = true;
      await Promise.all(writers);
    },
  };
}

/** Makes a few writes, retrying each until it is acknowledged. */
async function load(store: KeyValueStore): Promise<void> {
  for (let i = 0; i < 5; i++) while ((await codeOf(put(store, `late/${i}`))) !== 'no error');
}

/** Starts a watch of all keys and collects the revisions that it delivers. */
function watchAll(store: KeyValueStore): { until(last: number): Promise<number[]> } {
  const stop = new AbortController();
  const seen: number[] = [];
  const watch = store.watch({ ...all, startRevision: 2 }, stop.signal);
  return {
    until: async (last) => {
      for await (const { revision, events } of watch) {
        if (events.length > 0) seen.push(revision);
        if (revision >= last) break;
      }
      stop.abort();
      return seen;
    },
  };
}
