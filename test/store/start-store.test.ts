import { startStore, type StoreOptions } from '../../store/start-store.ts';
import { putOp, range, rangeOp, txnOf, all } from '../contracts/operations.ts';
import { post } from './etcd-server/running-api.ts';

it('a store advertises only its actual client URL in the member list', async () => {
  const store = await startStore();
  const { body } = await post(store.url, '/v3/cluster/member/list', {});
  expect(body['members']).toMatchObject([{ name: 'default', clientURLs: [store.url] }]);
  await store.stop();
});

it('a stopped store rejects every request with "stopped"', async () => {
  const store = await startStore({ listenClientUrls: [] });
  const { id } = await store.kv.grantLease(60);
  await store.stop();
  for (const request of [
    () => store.kv.range(range('a')),
    () => store.kv.range({ ...range('a'), linearizable: false }),
    () => store.kv.txn(txnOf([rangeOp('a')])),
    () => store.kv.txn(txnOf([putOp('a')])),
    () => store.kv.keepLeaseAlive(id),
    () => store.reset(),
  ])
    await expect(request()).rejects.toMatchObject({ code: 'stopped' });
  expect(store.kv.currentRevision).toBeUndefined();
});

it('a store validates argument types at run time', async () => {
  const start = (options: object) => startStore(options);
  await expect(start({ listenClientUrls: 'http://127.0.0.1:0' })).rejects.toThrow(
    "invalid value 'http://127.0.0.1:0' for listenClientUrls: expected an array of strings",
  );
  await expect(start({ dataDir: 5 })).rejects.toThrow('for dataDir: expected a string');
  const store = await start({ listenClientUrls: [] });
  const { range: read, txn } = store.kv;
  // Simulates an untyped JavaScript caller.
  const text = (key: string) => key as unknown as Uint8Array;
  const message = "invalid value 'a' for key: expected a Uint8Array";
  await expect(read({ key: text('a') })).rejects.toThrow(message);
  const put = { type: 'put', key: text('a'), value: text('b') } as const;
  await expect(txn(txnOf([put]))).rejects.toThrow(message);
  expect((await read(range('a'))).kvs).toEqual([]);
  await store.stop();
});

it('a store rejects unknown options, so that a misspelled dataDir is not ignored', async () => {
  const mistyped = { datadir: 'data' };
  // The cast simulates an untyped JavaScript caller.
  await expect(startStore(mistyped as StoreOptions)).rejects.toThrow('unknown option: datadir');
});

const comparing = (fields: object) =>
  txnOf([], [{ key: Uint8Array.of(1), result: 'equal', ...fields }]);

it.each([
  ['id', 'grantLease', [10, 5]],
  ['id', 'grantLease', [10, 2n ** 63n]],
  ['ttlSeconds', 'grantLease', [NaN]],
  ['revision', 'compact', [2n]],
  ['revision', 'compact', []],
  ['value', 'txn', [comparing({ target: 'value' })]],
  ['number', 'txn', [comparing({ target: 'mod', number: 2n })]],
  ['key', 'range', [{ key: new DataView(new ArrayBuffer(1)) }]],
])('an invalid %s for %s is rejected before it reaches the log', async (field, method, args) => {
  const store = await startStore({ listenClientUrls: [] });
  await expect(store.kv[method](...args)).rejects.toThrow(` for ${field}: expected `);
  expect((await store.kv.status()).revision).toBe(1);
  await store.stop();
});

it('a watch delivers each event of a group commit before its writer continues', async () => {
  const store = await startStore({ listenClientUrls: [] });
  const stop = new AbortController();
  let watched = 0;
  const watching = (async () => {
    for await (const { revision } of store.kv.watch(all, stop.signal)) watched = revision;
  })();
  const write = async (key: number) =>
    (await store.kv.txn(txnOf([putOp(`${key}`)]))).revision <= watched;
  const wasWatched = await Promise.all(Array.from({ length: 100 }, (_, key) => write(key)));
  expect(wasWatched).not.toContain(false);
  stop.abort();
  await watching;
  await store.stop();
});
