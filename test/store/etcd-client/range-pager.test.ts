import { maxPageBytes } from '../../../store/etcd-client/endpoint.ts';
import { RangePager } from '../../../store/etcd-client/range-pager.ts';
import { connectEtcd, prefixEnd, StoreError } from '../../../store/index.ts';
import { ModelStore } from '../../contracts/model-store.ts';
import { txnOf } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { runEtcd } from '../etcd-server/running-etcd.ts';

const all = { key: Buffer.from('k/'), end: prefixEnd(Buffer.from('k/')) };
const large = Buffer.alloc(2 ** 20);
const sizeOf = (kvs) => kvs.reduce((sum, { value }) => sum + value.length, 0);
const summarize = ({ kvs, ...result }) => ({
  ...result,
  kvs: kvs.map(({ key, value }) => `${Buffer.from(key)} ${value.length}`),
});

/** Each group is a number of values and their size. */
async function fill(store, groups) {
  const sizes = groups.flatMap(([count, size]) => new Array(count).fill(size));
  const puts = sizes.map((size, index) => ({
    type: 'put',
    key: Buffer.from(`k/${String(index).padStart(5, '0')}`),
    value: size > large.length ? Buffer.alloc(size) : large.subarray(0, size),
  }));
  await Promise.all(puts.map((put) => store.txn(txnOf([put]))));
}

/** A pager over a link with this speed, on which a call times out after five seconds. */
function pagerOver(store, bytesPerMs, afterRead = () => undefined) {
  const link = { nowMs: 0, receivedBytes: 0, calls: 0 };
  const read = async (query, connection) => {
    const result = await store.range(query);
    const bytes = sizeOf(result.kvs);
    link.calls += 1;
    if (connection === 'pages' && bytes > maxPageBytes) throw new StoreError('request-too-large');
    link.nowMs += Math.min(5_000, bytes / bytesPerMs);
    if (bytes / bytesPerMs > 5_000) throw new StoreError('timeout');
    link.receivedBytes += bytes;
    await afterRead(link.calls);
    return result;
  };
  return { link, pager: new RangePager(read, { monotonic: () => link.nowMs }) };
}

it.each([
  ['equal values', [[500, 48_000]], 2_500],
  ['large values', [[40, 2 ** 20]], 12_500],
  [
    'large values after small ones',
    [
      [300, 10],
      [40, 2 ** 20],
      [300, 10],
    ],
    12_500,
  ],
  [
    'a link on which a full page times out',
    [
      [300, 10],
      [7, 2 ** 20],
    ],
    500,
  ],
  [
    'a value that is larger than a page',
    [
      [3, 10],
      [1, maxPageBytes + 1],
      [3, 10],
    ],
    12_500,
  ],
])('RangePager receives each value once, for %s', async (_, groups, bytesPerMs) => {
  const store = new ModelStore();
  await fill(store, groups);
  const { link, pager } = pagerOver(store, bytesPerMs);
  const expected = await store.range(all);
  expect(summarize(await pager.range(all))).toEqual(summarize(expected));
  expect(link.receivedBytes).toBe(sizeOf(expected.kvs));
  expect(link.calls).toBeLessThan(40);
});

it.each([1, 32, 33, 99, 100, 101])('RangePager honors the limit %i', async (limit) => {
  const store = new ModelStore();
  await fill(store, [[100, 10]]);
  const query = { ...all, limit };
  expect(await pagerOver(store, 1e6).pager.range(query)).toEqual(await store.range(query));
});

it('RangePager reads all pages at one revision, and starts again if that is compacted', async () => {
  const store = new ModelStore();
  await fill(store, [[100, 10]]);
  const before = await store.range(all);
  const add = (key) =>
    store.txn(txnOf([{ type: 'put', key: Buffer.from(key), value: Buffer.from('x') }]));
  const written = pagerOver(store, 1e6, (calls) => calls === 1 && add('k/x'));
  expect(await written.pager.range(all)).toEqual(before);
  const compact = async () => store.compact((await add('k/y')).revision);
  const compacted = pagerOver(store, 1e6, (calls) => calls === 1 && compact());
  expect(await compacted.pager.range(all)).toEqual(await store.range(all));
  await expect(compacted.pager.range({ ...all, revision: before.revision })).rejects.toMatchObject({
    code: 'compacted',
  });
});

it('the etcd client accepts no page above the limit, and still reads the whole range', async () => {
  const etcd = await runEtcd();
  const client = await connectEtcd({ endpoints: [etcd.url] });
  onTestFinished(() => client.close().then(() => etcd.close()));
  await fill(etcd.member.store, [[10, 2 ** 20]]);
  const { kvs } = await client.range(all);
  expect(sizeOf(kvs)).toBe(10 * 2 ** 20);
  // A value is a view of the message in which it has arrived.
  const messageSizes = kvs.map(({ value }) => value.buffer.byteLength);
  expect(Math.min(...messageSizes)).toBeGreaterThan(2 ** 20);
  expect(Math.max(...messageSizes)).toBeLessThan(maxPageBytes);
});
