// Tests what a write sends to the store, and how it continues after a conflict.
import { requireUnchanged } from '../../../apiserver/storage/preconditions.ts';
import { StoreError } from '../../../store/index.ts';
import {
  createLatch,
  fresh,
  opFor,
  openWidgets,
  parse,
  prefix,
  settle,
  widget,
} from './widget-storage.ts';

const open = (options) => openWidgets({ initial: { 'a/w': { size: 0 } }, ...options });
const grow = ({ object }) => ({ object: { ...object, size: object.size + 1 } });
const alsoPut = (key, fields) => ({
  ...requireUnchanged(),
  extraOps: [opFor(key, 'set')],
  ...fields,
});

describe('a store that rejects a transaction', () => {
  it.each([
    ['delete', 'no-space', true, 'deleted'],
    ['delete', 'no-space', false, 500],
    ['put', 'no-space', true, 500],
    ['delete', 'timeout', true, 504],
  ])(
    'gets a %s after %s again only without a repairable put (%s): %s',
    async (type, code, isRepairable, outcome) => {
      const { update, store, read } = await open();
      jest.spyOn(store, 'txn').mockRejectedValueOnce(new StoreError(code));
      const preconditions = [alsoPut('/quota', { isRepairable }), alsoPut('/required')];
      const result = await update('w', () => ({ type, preconditions })).catch((error) => error);
      expect(result.type ?? result.code).toBe(outcome);
      expect([await read('/quota'), await read('/required')]).toEqual([
        undefined,
        outcome === 'deleted' ? 'set' : undefined,
      ]);
    },
  );
});

it('a write fails with an API error if the object is too large, exists or cannot be read', async () => {
  const { create, update, store, storage } = await open();
  const txn = jest.spyOn(store, 'txn');
  await expect(create(widget('large', { text: 'a'.repeat(2 ** 22) }))).rejects.toMatchObject({
    code: 413,
  });
  await expect(create(widget('w'), { isDryRun: true })).rejects.toMatchObject({ code: 409 });
  for (const name of ['w', 'large'])
    expect((await storage.get('a', name, { type: 'fresh' })) !== undefined).toBe(name === 'w');
  store.range = () => Promise.reject(new StoreError('no-leader'));
  await expect(update('w', grow)).rejects.toMatchObject({ code: 503 });
  expect(txn).not.toHaveBeenCalled();
});

it('a traced write stops at its breakpoint, and records its author and its watchers', async () => {
  const breakpoint = createLatch();
  const [mark, written, holdAt] = [jest.fn(), jest.fn(), jest.fn(() => breakpoint)];
  const { update, read, storage } = await open({
    trace: { mark },
    timeline: { written },
    faultInjector: { holdAt },
  });
  await update('w', grow);
  const ids = Array.from({ length: 21 }, (_, index) => `watch-${index}`);
  for (const id of [undefined, ...ids])
    (await storage.watch({ type: 'now' }, {})).start({ id, send: () => true, end() {} });
  const writing = update('w', grow, { requestId: 'r', user: { name: 'ann' } });
  await settle();
  expect([JSON.parse(await read('a/w')).size, holdAt.mock.calls]).toEqual([
    1,
    [['transaction', 'r']],
  ]);
  breakpoint.open();
  const { revision } = await writing;
  await settle();
  const key = `${prefix}a/w`;
  expect(written.mock.calls).toEqual([[revision, 'ann']]);
  expect(Object.fromEntries(mark.mock.calls)).toMatchObject({
    txnSubmitted: { id: 'r', txn: { success: [{ type: 'put' }] } },
    written: { revision, key, user: 'ann', request: 'r' },
    delivered: { revision, key, watchers: 22, ids: ids.slice(0, 20) },
  });
});

it.each([undefined, {}])('a write with a request ID succeeds with the tracer %j', async (trace) => {
  const { update } = await open({ trace });
  expect((await update('w', grow, { requestId: 'r', user: { name: 'ann' } })).type).toBe('updated');
});

it("a write shares its object and its bytes with the cache, and a later write's are not mixed in", async () => {
  const { update, cache, storage, store, backend } = await open();
  // A real store delivers the event before it acknowledges the write.
  store.txn = (txn) => backend.txn(txn).finally(settle);
  const decoded = [];
  await cache.follow({ changed: ({ after }) => decoded.push(after?.decoded?.size), lost() {} });
  const [first, second] = [await update('w', grow), await update('w', grow)];
  const entry = storage.peek('a', 'w');
  expect(entry.bytes).toBe(second.bytes);
  expect([parse(first.bytes).size, first.decoded.size]).toEqual([1, 1]);
  expect([decoded, entry.decoded]).toEqual([[1, 2], undefined]);
  await update('w', () => ({ type: 'delete' }));
  expect(storage.codec.committing.size).toBe(0);
});

describe('while another writer holds a lock', () => {
  function hold(provider, key) {
    const latch = createLatch();
    void provider.withLockHandle((lock) => lock.acquire(key).then(() => latch));
    return latch.open;
  }

  it.each([
    [{}, 0],
    [{ skipLock: true }, 1],
    [{ isDryRun: true }, 1],
  ])('an update with %j makes %i decisions', async (options, count) => {
    const { provider, update, cache } = await open({ startsFromCache: true });
    await cache.ready(fresh);
    const release = hold(provider, `${prefix}a/w`);
    const decide = jest.fn(grow);
    const writing = update('w', decide, options);
    await settle();
    expect(decide).toHaveBeenCalledTimes(count);
    release();
    expect((await writing).object.size).toBe(1);
  });

  it('a create and an update that skips the lock do not wait after a conflict', async () => {
    const { provider, update, create, write } = await open();
    hold(provider, `${prefix}a/w`);
    await expect(create(widget('w'))).rejects.toMatchObject({ code: 409 });
    const decide = async (current, isRetry) => {
      if (!isRetry) await write({ 'a/w': { size: 5 } });
      return grow(current);
    };
    expect((await update('w', decide, { skipLock: true })).object.size).toBe(6);
  });

  it.each([
    [{}, 1, 'set'],
    [{ 'a/w': { size: 5 } }, 6, undefined],
  ])(
    "a write waits for a precondition's key, and sees the changes %j",
    async (changes, size, renewed) => {
      const { provider, update, write, read } = await open();
      const release = hold(provider, '/quota');
      const preconditions = [
        alsoPut('/quota', { lockKey: '/quota', renew: () => alsoPut('/renewed') }),
      ];
      const writing = update('w', (current) => ({ ...grow(current), preconditions }));
      await settle();
      expect(await read('/quota')).toBeUndefined();
      await write(changes);
      release();
      expect([(await writing).object.size, await read('/renewed')]).toEqual([size, renewed]);
    },
  );
});

describe('after a failed precondition', () => {
  it.each([
    [[true], 1],
    [[undefined], 2],
    [[true, undefined], 2],
  ])('of hooks with keepsObject %j, the caller decides %i times', async (flags, count) => {
    const hooks = flags.map((keepsObject) =>
      jest
        .fn()
        .mockReturnValueOnce({ ...requireUnchanged({ key: '/none', revision: 9 }), keepsObject }),
    );
    const { update } = await open({ hooksOf: () => hooks });
    const renew = jest.fn();
    const decide = jest.fn(() => ({ preconditions: [alsoPut('/other', { renew })] }));
    await update('w', decide);
    expect([decide.mock.calls.length, renew.mock.calls.length]).toEqual([count, 0]);
  });

  it('the next decision waits for the caches, and only the failed conditions are reported', async () => {
    const { update, write, store, revision, caches } = await open();
    const events = (store.beforeEvents = createLatch());
    const latest = await write({ 'b/w': {} });
    const conditions = ['a/', 'b/'].map((path) => ({ prefix: prefix + path, revision }));
    const onFailure = jest.fn(() => 'retry');
    const seen = [];
    const writing = update('w', (_, isRetry) => {
      seen.push(caches.revision);
      return { preconditions: isRetry ? [] : [{ conditions, extraOps: [], onFailure }] };
    });
    await settle();
    events.open();
    await writing;
    expect([seen, onFailure.mock.calls]).toEqual([[revision, latest], [[[conditions[1]], 1]]]);
  });

  it('its error does not count if the object has changed too', async () => {
    const { update, write } = await open();
    const onFailure = (_, failures) => new Error(`failure ${failures}`);
    const decide = jest.fn(async (_, isRetry) => {
      if (!isRetry) await write({ 'a/w': {} });
      return { preconditions: [{ ...requireUnchanged({ key: '/none', revision: 9 }), onFailure }] };
    });
    await expect(update('w', decide)).rejects.toThrow('failure 1');
    expect(decide).toHaveBeenCalledTimes(2);
  });
});

it.each([
  ['a small object', true, {}, {}, 0],
  ['a large object', true, { text: 'a'.repeat(2 ** 19) }, {}, 0],
  ['a dry run', true, {}, { isDryRun: true }, 2],
  ['the embedded store', undefined, {}, {}, 2],
])(
  'two updates start from a current cache only where that is cheaper and safe: %s',
  async (_, startsFromCache, fields, options, reads) => {
    const { update, store, backend, storage } = await open({
      startsFromCache,
      initial: { 'a/w': fields },
    });
    expect(parse((await storage.get('a', 'w', fresh)).bytes).kind).toBe('Widget');
    store.txn = (txn) => backend.txn(txn).finally(settle);
    const range = jest.spyOn(store, 'range');
    const decide = jest.fn(grow);
    for (let count = 0; count < 2; count++) await update('w', decide, options);
    expect(range).toHaveBeenCalledTimes(reads);
    expect(decide.mock.calls.map(([, isRetry]) => isRetry)).toEqual([false, false]);
  },
);
