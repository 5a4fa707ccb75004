// Tests the consistency of reads while the cache lags, loads or is replaced.
import { encodeContinue } from '../../../../apiserver/storage/cache/continue-token.ts';
import { RevisionFetcher } from '../../../../apiserver/storage/cache/revision-fetcher.ts';
import { encodeKey } from '../../../../apiserver/storage/keys.ts';
import { StoreError } from '../../../../store/index.ts';
import {
  createLatch,
  fresh,
  openWidgets,
  prefix,
  settle,
  widgetResource,
} from '../widget-storage.ts';
import { list, openCachedPods, putPod } from './cached-pods.ts';

const pathsOf = (entries) => entries.map(({ path }) => path).join(' ');
const initial = { 'a/w': {}, 'a/x': {}, 'a/y': {}, 'b/w': {} };
const atLeast = (revision) => ({ type: 'at-least', revision });

describe('a cache that lags', () => {
  async function openLagging() {
    const widgets = await openWidgets({ initial });
    await widgets.list();
    const events = (widgets.store.beforeEvents = createLatch());
    return { ...widgets, events, latest: await widgets.write({ 'a/z': {} }) };
  }

  it('delays only the reads that need a newer revision', async () => {
    const { cache, caches, storage, events, revision, latest, clock, backend } =
      await openLagging();
    // The leader of the embedded store knows the current revision without a read.
    backend.currentRevision = latest;
    for (const version of [{ type: 'any' }, atLeast(revision)])
      expect(cache.ready(version)).toBeUndefined();
    await caches.dispatched(revision);
    const later = jest.fn();
    void caches.dispatched(latest + 1).then(later);
    const reads = Promise.all([
      storage.get('a', 'z', fresh),
      storage.get('a', 'z', atLeast(latest)),
      storage.emptyList(fresh),
      storage.snapshot('a').then(({ unchanged }) => unchanged),
      caches.dispatched(latest).then(() => cache.at('a/z')),
    ]);
    await settle();
    events.open();
    expect((await reads).map((result) => result.revision)).toEqual(Array(5).fill(latest));
    expect([clock.timerCount, later.mock.calls, cache.ready(fresh)]).toEqual([0, [], undefined]);
    expect((await storage.emptyList(fresh)).entries).toEqual([]);
  });

  it('fails a read after three seconds with the cause that client-go looks for', async () => {
    const { cache, clock, revision, latest, events } = await openLagging();
    const first = cache.ready(atLeast(latest));
    clock.advance(1);
    const second = cache.ready(atLeast(latest));
    clock.advance(2999);
    await expect(first).rejects.toMatchObject({
      code: 504,
      reason: 'Timeout',
      message: `Timeout: Too large resource version: ${latest}, current: ${revision}`,
      details: {
        causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
        retryAfterSeconds: 1,
      },
    });
    events.open();
    await second;
  });

  it('does not apply the events again that its load already had', async () => {
    const { cache, events, latest } = await openLagging();
    cache.reset();
    const changed = jest.fn();
    await cache.follow({ changed, lost() {} });
    expect(cache.revision).toBe(latest);
    events.open();
    await settle();
    expect(changed).not.toHaveBeenCalled();
  });

  it('reads a page from the store if its token is from a member that is ahead', async () => {
    const { list, latest } = await openLagging();
    expect(
      pathsOf(
        (await list({ continueToken: encodeContinue(prefix, `${prefix}a/y`, latest) })).entries,
      ),
    ).toBe('a/y a/z b/w');
  });

  it.each([
    ['compacted', 0],
    ['no-leader', 1],
  ])('recovers after its watch fails with %s, with %i reports and waits', async (code, count) => {
    const { list, events, failures, clock, cache, write } = await openLagging();
    events.open(new StoreError(code));
    await settle();
    expect([failures, clock.timerCount, cache.isLoaded]).toEqual([
      Array(count).fill(expect.stringContaining('watch the store')),
      count,
      false,
    ]);
    await list({ version: { type: 'any' } });
    await write({ 'a/w': null });
    clock.advance(500);
    await settle();
    expect(pathsOf((await list()).entries)).toBe('a/x a/y a/z b/w');
  });
});

describe('a load', () => {
  it('reads all pages at one revision, once for all readers, and then applies the changes since', async () => {
    const { cache, store, backend, write } = await openWidgets({ initial });
    const range = jest.spyOn(store, 'range').mockImplementation(async (query) => {
      const page = await backend.range({ ...query, limit: 2 });
      await write({ 'a/w': null, 'b/x': {} });
      return page;
    });
    await Promise.all([1, 2].map(() => cache.ready({ type: 'any' })));
    expect([pathsOf(cache.all()), range.mock.calls.length]).toEqual(['a/x a/y b/w b/x', 2]);
  });

  it('is not disturbed by the failure of one from before a reset', async () => {
    const { cache, store, backend } = await openWidgets();
    const [first, second] = [createLatch(), createLatch()];
    const range = jest
      .spyOn(store, 'range')
      .mockImplementation((query) => second.then(() => backend.range(query)));
    range.mockImplementationOnce(() => first.then(() => Promise.reject(new StoreError('timeout'))));
    const failing = cache.ready({ type: 'any' });
    cache.reset();
    const loading = cache.ready({ type: 'any' });
    first.open();
    await expect(failing).rejects.toMatchObject({ code: 504 });
    second.open();
    await loading;
    expect(range).toHaveBeenCalledTimes(2);
  });

  it('gives up after five resets', async () => {
    const { cache, store, backend } = await openWidgets();
    const range = jest
      .spyOn(store, 'range')
      .mockImplementation((query) => backend.range(query).finally(() => cache.reset()));
    await expect(cache.ready({ type: 'any' })).rejects.toThrow('being rebuilt');
    expect(range).toHaveBeenCalledTimes(5);
  });
});

it.each([
  ['Namespaced', 3],
  ['Cluster', 4],
])('the cache of a %s kind has %i objects for a namespace', async (scope, count) => {
  const { cache, list } = await openWidgets({ initial, resource: widgetResource({ scope }) });
  await list();
  expect([
    cache.all('a').length,
    cache.count('a', 9),
    cache.count('a', 2),
    cache.count(undefined, 9),
  ]).toEqual([count, count, 2, 4]);
});

it('a cache has a snapshot for each revision from its last change to its own', async () => {
  const { cache, write, revision } = await openWidgets({ initial });
  await cache.ready(fresh);
  await write({ '/registry/nodes/n': '' });
  expect([-1, 0, 1, 2].map((offset) => cache.snapshotAt(revision + offset)?.revision)).toEqual([
    undefined,
    revision,
    revision + 1,
    undefined,
  ]);
});

it('a changed resource gets a new cache, and the caches of other versions stay', async () => {
  const { caches, cache, resource, write, provider, storage } = await openWidgets();
  const [changed, sibling] = [widgetResource(), caches.for(widgetResource({ version: 'v2' }))];
  for (const each of [cache, sibling]) await each.ready(fresh);
  expect(provider.for(resource)).toBe(storage);
  const replacement = caches.for(changed);
  expect(cache.isLoaded).toBe(false);
  for (const each of [cache, replacement]) await each.ready(fresh);
  caches.remove(resource);
  expect(caches.for(resource)).not.toBe(cache);
  await write({ 'a/w': {} });
  expect([cache, sibling, replacement].map((each) => pathsOf(each.all()))).toEqual([
    '',
    'a/w',
    'a/w',
  ]);
});

it('observers get each changed key and revision, and an unused cache stays empty', async () => {
  const { caches, cache, write, term } = await openWidgets();
  const [onKey, onRevision] = [jest.fn(), jest.fn()];
  const stop = caches.observe(onKey);
  caches.follow(onRevision);
  const first = await write({ 'a/w': {}, '/registry/nodes/n': '' });
  stop();
  await write({ 'a/x': {} });
  expect(onKey.mock.calls).toEqual([
    ['widgets', 'a/w'],
    ['nodes', 'n'],
  ]);
  expect([onRevision.mock.calls, cache.all()]).toEqual([[[first], [first + 1]], []]);
  term.abort();
  await caches.dispatched(Infinity);
});

it('RevisionFetcher shares only a linearizable read that has not been sent, also after a failure', async () => {
  const response = createLatch();
  const range = jest
    .fn(async () => ({ revision: 2 }))
    .mockReturnValueOnce(response.then(() => Promise.reject(new StoreError('timeout'))));
  const fetcher = new RevisionFetcher({ range }, '/keys');
  const fetch = () => fetcher.revision().catch(({ code }) => code);
  const results = [fetch(), Promise.resolve().then(fetch)];
  await settle();
  results.push(fetch(), fetch());
  response.open();
  expect(await Promise.all(results)).toEqual([504, 504, 2, 2]);
  expect(range.mock.calls).toEqual(
    Array(2).fill([{ key: encodeKey('/keys/'), countOnly: true, linearizable: true }]),
  );
});

describe('a list from the store', () => {
  it.each([
    [{ limit: 3 }, ['a/w a/x a/y +1', 'b/w']],
    [{ limit: 2 }, ['a/w a/x +2', 'a/y b/w']],
    [{ limit: 1, namespace: 'a', name: 'x' }, ['a/x']],
    [{ limit: 1, selects: ({ name }) => name === 'w' }, ['a/w', 'b/w']],
    [{ namespace: 'a' }, ['a/w a/x a/y']],
  ])('with %j has the pages %j, however little one read returns', async (query, expected) => {
    const { list, revision, write, store, backend } = await openWidgets({ initial });
    await write({ 'a/x': null });
    store.range = (range) => backend.range({ ...range, limit: Math.min(range.limit, 2) });
    const pages = [];
    for (
      let continueToken = '';
      continueToken !== undefined;
      continueToken = pages.at(-1).continueToken
    )
      pages.push(await list({ ...query, version: { type: 'exact', revision }, continueToken }));
    expect(
      pages.map(
        ({ entries, remainingItemCount: count }) => pathsOf(entries) + (count ? ` +${count}` : ''),
      ),
    ).toEqual(expected);
  });

  it.each([
    ['w', 'a/x'],
    ['y', ''],
  ])('shows only the requested name for a token that starts at %s', async (start, paths) => {
    const { list, revision } = await openWidgets({ initial });
    await list();
    expect(
      pathsOf(
        (
          await list({
            namespace: 'a',
            name: 'x',
            continueToken: encodeContinue('', start, revision),
          })
        ).entries,
      ),
    ).toBe(paths);
  });

  it('fails for a compacted or a future revision, and offers a token for the newest', async () => {
    const { list, revision, write, store } = await openWidgets({ initial });
    const { continueToken } = await list({ limit: 2 });
    const latest = await write({ 'a/z': {} });
    await store.compact(latest);
    const exact = (at) => list({ version: { type: 'exact', revision: at } });
    await expect(exact(revision)).rejects.toThrow(
      'The resourceVersion for the provided list is too old.',
    );
    await expect(exact(latest + 1)).rejects.toThrow('Too large resource version');
    const status = await list({ continueToken }).catch((error) => error.toStatus());
    expect(status).toMatchObject({
      code: 410,
      reason: 'Expired',
      message: expect.stringMatching(/too old.*remainder.*inconsistent list.*may show up/),
    });
    const rest = await list({ continueToken: status.metadata.continue });
    expect([rest.revision, pathsOf(rest.entries)]).toEqual([latest, 'a/y a/z b/w']);
    store.range = () => Promise.reject(new StoreError('no-leader'));
    await expect(exact(latest)).rejects.toMatchObject({ code: 503 });
  });

  it('of a past revision omits unreadable objects and reports ten, unless it has no others', async () => {
    const damaged = Object.fromEntries(
      Array.from({ length: 11 }, (_, index) => [`b/${index}`, 'damaged']),
    );
    const { list, storage, cache } = await openWidgets({
      isHistorical: true,
      initial: { ...damaged, 'c/w': {}, 'd/w': 'damaged' },
    });
    for (const limit of [0, 1]) {
      const onUnreadable = jest.fn();
      const { entries, continueToken } = await list({ onUnreadable, limit });
      expect([pathsOf(entries), onUnreadable.mock.calls.length]).toEqual(['c/w', 10]);
      if (limit > 0) expect((await list({ onUnreadable, continueToken })).entries).toEqual([]);
    }
    for (const query of [
      { namespace: 'b', onUnreadable() {} },
      { selects: ({ labels }) => labels },
    ])
      await expect(list(query)).rejects.toThrow('unable to decode key');
    expect([
      (await storage.get('c', 'w', fresh)).path,
      await storage.get('c', 'x', fresh),
      cache.all(),
    ]).toEqual(['c/w', undefined, []]);
  });
});

describe('the load of a kind', () => {
  it.each([
    ['converts a small page at once', 2, true],
    ['does not hold a page of more than 16 MiB in memory twice', 17, false],
  ])('%s', async (_, podCount, isConverted) => {
    const { cache, write } = await openCachedPods();
    const labels = { filler: 'x'.repeat(2 ** 20) };
    for (let index = 0; index < podCount; index++) await write([putPod(`a/p${index}`, labels)]);
    await list(cache, { limit: 1 });
    // The served form is longer than the stored one, because it has a resourceVersion.
    const storedBytes = putPod('a/p1', labels).value.length;
    expect(cache.at('a/p1').sizeBytes > storedBytes).toBe(isConverted);
  });
});
