// Tests what an informer delivers around resets of its cache and unreadable objects.
import { startInformer } from '../../../apiserver/storage/informer.ts';
import { StoreError } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { createLatch, opFor, openWidgets, prefix, settle } from './widget-storage.ts';

const version = (size, uid = '1') => ({ metadata: { uid }, size });

async function open(initial, onChange = () => {}) {
  const widgets = await openWidgets({ initial });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const events = [];
  const sizeOf = (entry) => entry?.parse().size ?? '-';
  const informer = startInformer({
    cache: () => widgets.cache,
    clock: widgets.clock,
    signal: stop.signal,
    onChange({ path, before, after }) {
      events.push(`${path} ${sizeOf(before)} ${sizeOf(after)}`);
      onChange(widgets, events.at(-1));
    },
    onReset: () => events.push(`reset, synced: ${informer.isSynced}`),
    onKnown: () => events.push(`known, synced: ${informer.isSynced}`),
  });
  expect(informer.isSynced).toBe(false);

  /** Makes changes that the cache sees only when it loads again. */
  async function missChanges(values) {
    widgets.store.beforeEvents = createLatch();
    await widgets.write(values);
    widgets.cache.reset();
  }

  const take = () => settle().then(() => events.splice(0));
  await informer.synced;
  return { widgets, informer, stop, missChanges, take, initialEvents: await take() };
}

const [reset, known] = ['reset, synced: false', 'known, synced: true'];

it('an informer tells an update from a replacement after a reset', async () => {
  const { missChanges, take } = await open({
    a: version(1),
    b: version(1),
    c: version(1),
    d: version(1),
  });
  await missChanges({ a: null, b: version(2), c: version(2, '2'), e: version(1) });
  expect(await take()).toEqual([reset, 'a 1 -', 'b 1 2', 'c 1 -', 'c - 2', 'e - 1', known]);
});

it.each(['a 1 -', 'c - 1', 'd - 1'])(
  'an informer loses nothing if a second reset follows the event %s',
  async (trigger) => {
    let hasReset = false;
    const { missChanges, take } = await open(
      { a: version(1), b: version(1) },
      ({ cache }, event) => {
        if (event !== trigger || hasReset) return;
        hasReset = true;
        cache.reset();
      },
    );
    await missChanges({ a: null, b: null, c: version(1), d: version(1) });
    const events = await take();
    const lastStates = [...'abcd'].map((path) =>
      events.findLast((event) => event.startsWith(path))?.at(-1),
    );
    expect(lastStates).toEqual(['-', '-', '1', '1']);
    expect(events.indexOf(known)).toBe(events.length - 1);
  },
);

it('an informer holds back unreadable objects, and continues from their last delivered state', async () => {
  const { widgets, informer, take, initialEvents } = await open({
    a: version(1),
    b: version(1),
    c: 'damaged',
    d: 'damaged',
  });
  expect(initialEvents).toEqual(['a - 1', 'b - 1', known]);
  await widgets.write({ a: 'damaged', b: 'damaged' });
  expect([await take(), [...informer.unreadablePaths()].sort()]).toEqual([[], [...'abcd']]);
  await widgets.write({ a: version(2), b: null, c: null, d: version(2) });
  expect(await take()).toEqual(['a 1 2', known, 'b 1 -', known, known, 'd - 2', known]);
  expect([...informer.unreadablePaths()]).toEqual([]);
  expect(widgets.failures).toEqual([expect.stringContaining(`watch ${prefix}: `)]);
});

it('an informer delivers an object once a reload of the keys makes it readable', async () => {
  const {
    widgets: { store, backend, caches },
    take,
  } = await open({ a: 'damaged' });
  store.range = async (query) => {
    const result = await backend.range(query);
    return {
      ...result,
      kvs: result.kvs.map((kv) => ({ ...kv, value: opFor('a', version(1)).value })),
    };
  };
  caches.reloadUnreadable();
  expect(await take()).toEqual([reset, 'a - 1', known]);
  caches.reloadUnreadable();
  expect(await take()).toEqual([]);
});

it("an informer reports each of its handler's errors, and does not count the object as unreadable", async () => {
  const { widgets, informer } = await open({ a: {}, b: {} }, () => {
    throw new Error('a bug');
  });
  expect([widgets.failures.length, [...informer.unreadablePaths()]]).toEqual([2, []]);
});

it('an informer lists again half a second after a failure', async () => {
  const {
    widgets: { store, cache, clock, failures },
    take,
  } = await open({});
  jest.spyOn(store, 'range').mockRejectedValueOnce(new StoreError('no-leader'));
  cache.reset();
  expect([await take(), failures.length]).toEqual([[reset], 1]);
  clock.advance(500);
  expect(await take()).toEqual([known]);
});

it('an informer deletes all objects and ends when its kind is no longer served', async () => {
  const { widgets, informer, take } = await open({ a: version(1) });
  widgets.cache = undefined;
  widgets.caches.remove(widgets.resource);
  await informer.ended;
  expect(await take()).toEqual([reset, 'a 1 -']);
});

it.each([false, true])(
  'a stopped informer delivers nothing and is not synced (during a load: %s)',
  async (isLoading) => {
    const { widgets, informer, stop, take } = await open({});
    const load = createLatch();
    widgets.store.range = (query) => load.then(() => widgets.backend.range(query));
    if (isLoading) widgets.cache.reset();
    await take();
    stop.abort();
    load.open();
    await widgets.write({ a: {} });
    await informer.ended;
    expect([await take(), informer.isSynced]).toEqual([[], false]);
  },
);
