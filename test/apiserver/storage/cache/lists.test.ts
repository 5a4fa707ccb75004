// Checks when lists use snapshots and indexes. equivalence.gate.test.ts checks their results.
import { setImmediate } from 'node:timers/promises';
import type {
  CacheEntry,
  ListPage,
} from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import type { WatchCache } from '../../../../apiserver/storage/cache/watch-cache.ts';
import { markUndecryptable } from '../../../../apiserver/storage/decryption-state.ts';
import { encodeKey } from '../../../../apiserver/storage/keys.ts';
import {
  deletePod,
  describeEntry,
  filterOf,
  list,
  openCachedPods,
  podPrefix,
  putPod,
  watch,
  type CachedPods,
} from './cached-pods.ts';

const pathOf = (index: number): string => `a/p${1000 + index}`;

async function openWithPods(count = 200): Promise<CachedPods> {
  const pods = await openCachedPods();
  await list(pods.cache, {});
  const ops = Array.from({ length: count }, (_, i) =>
    putPod(pathOf(i), { all: 'x', app: `v${i % 100}` }),
  );
  while (ops.length > 0) await pods.write(ops.splice(0, 100));
  return pods;
}

/** Returns the number of objects that a list passes to its selector. */
async function countVisited(cache: WatchCache, labelSelector: string): Promise<number> {
  const filter = filterOf(labelSelector);
  const selects = jest.fn((entry: CacheEntry) => filter.selects!(entry));
  await list(cache, { ...filter, selects });
  return selects.mock.calls.length;
}

describe('a list with a selector', () => {
  it('visits only the objects of its most selective equality', async () => {
    const { cache } = await openWithPods();
    expect(await countVisited(cache, 'all=x,app=v7')).toBe(2);
  });

  it('scans if eight other indexes exist, until one has been unused for ten minutes', async () => {
    const { cache, clock } = await openWithPods();
    // The index by node is the eighth.
    for (let key = 0; key < 7; key++) expect(await countVisited(cache, `k${key}=x`)).toBe(0);
    clock.advance(599_999);
    expect(await countVisited(cache, 'app=v7')).toBe(200);
    clock.advance(1);
    expect(await countVisited(cache, 'app=v7')).toBe(2);
  });

  it('scans after its index was reclaimed, while memory is short', async () => {
    const { cache } = await openWithPods();
    await countVisited(cache, 'app=v7');
    cache.memory.level = 'short';
    expect(await countVisited(cache, 'app=v7')).toBe(2);
    cache.memory.reclaim();
    expect(await countVisited(cache, 'app=v7')).toBe(200);
  });

  it.each([
    ['nothing else happens', () => undefined],
    ['the cache is reset', (cache: WatchCache) => cache.reset()],
    ['memory is reclaimed', (cache: WatchCache) => cache.memory.reclaim()],
  ])('has the changes made while its index is built, if %s', async (_, interrupt) => {
    const { cache, write } = await openWithPods(3000);
    const filter = filterOf('app=v99');
    const indexed = list(cache, { ...filter, version: { type: 'any' } });
    // The build takes several iterations, and has not reached the last objects after this one.
    await setImmediate();
    await write([deletePod(pathOf(2999)), putPod(pathOf(2899)), putPod('a/a', { app: 'v99' })]);
    interrupt(cache);
    const scanned = await list(cache, { selects: filter.selects });
    expect(scanned.entries).toHaveLength(29);
    expect((await indexed).entries.map(describeEntry)).toEqual(scanned.entries.map(describeEntry));
  });
});

describe('the index of Pods by node', () => {
  /** Unlike a list, `candidates` builds no index. */
  const countCandidates = (cache: WatchCache): number =>
    cache.candidates(filterOf('', 'spec.nodeName=n1')).length;

  async function waitForIndex(cache: WatchCache): Promise<number> {
    for (let iteration = 0; iteration < 50 && countCandidates(cache) > 1; iteration++)
      await setImmediate();
    return countCandidates(cache);
  }

  it('is built without a request, whether the Pods are written or loaded', async () => {
    const { cache, otherCache, write } = await openWithPods();
    await write([putPod('a/bound', {}, 'n1')]);
    await list(otherCache, {});
    expect([await waitForIndex(cache), await waitForIndex(otherCache)]).toEqual([1, 1]);
  });

  it('is renewed by a change', async () => {
    const { cache, clock, write } = await openWithPods();
    clock.advance(599_999);
    await write([putPod('a/bound', {}, 'n1')]);
    clock.advance(599_999);
    expect(await waitForIndex(cache)).toBe(1);
  });

  it('is left to the first request while memory is tight', async () => {
    const { cache, write } = await openWithPods();
    cache.memory.level = 'tight';
    cache.memory.reclaim();
    await write([putPod('a/bound', {}, 'n1')]);
    expect(await waitForIndex(cache)).toBe(201);
    await list(cache, filterOf('', 'spec.nodeName=n1'));
    expect(countCandidates(cache)).toBe(1);
  });
});

describe('a later page', () => {
  /** The write replaces the second page's entry, which then only a snapshot still has. */
  async function startListAndWrite({ cache, write }: CachedPods) {
    const first = { ...(await list(cache, { limit: 1 })), next: cache.at(pathOf(1)) };
    await write([putPod(pathOf(1))]);
    return first;
  }
  async function sourceOf({ cache }: CachedPods, { continueToken = '', next }): Promise<string> {
    const { entries } = await list(cache, { limit: 1, continueToken });
    return entries[0] === next ? 'snapshot' : 'store';
  }

  it.each<[string, string, (pods: CachedPods) => void]>([
    ['snapshot', '29 seconds', ({ clock }) => clock.advance(29_000)],
    ['store', '30 seconds', ({ clock }) => clock.advance(30_000)],
    ['store', 'memory was reclaimed', ({ cache }) => cache.memory.reclaim()],
  ])('comes from the %s after %s', async (source, _, act) => {
    const pods = await openWithPods(3);
    const first = await startListAndWrite(pods);
    act(pods);
    expect(await sourceOf(pods, first)).toBe(source);
  });

  it('comes from the store if the list began while memory was short', async () => {
    const pods = await openWithPods(3);
    pods.cache.memory.level = 'short';
    expect(await sourceOf(pods, await startListAndWrite(pods))).toBe('store');
  });

  it('comes from the store for the oldest of 65 open lists', async () => {
    const pods = await openWithPods(3);
    const pages: ListPage[] = [];
    while (pages.length < 65) pages.push(await startListAndWrite(pods));
    expect(await sourceOf(pods, pages[0]!)).toBe('store');
    expect(await sourceOf(pods, pages[1]!)).toBe('snapshot');
  });

  it('uses no snapshot from before a reset, after which the store may have another history', async () => {
    const { cache, write } = await openWithPods(3);
    const snapshot = cache.takeSnapshot();
    cache.retainSnapshot(snapshot);
    cache.reset();
    await write([putPod('b/other')]);
    await list(cache, {});
    cache.retainSnapshot(snapshot);
    expect(cache.snapshotAt(snapshot.revision)).toBeUndefined();
  });
});

describe('a list while the cache applies a large transaction', () => {
  it.each([0, 1])('shows the state at its revision with a limit of %i', async (limit) => {
    const { cache, write } = await openWithPods(500);
    const { revision } = cache;
    let page: Promise<ListPage> | undefined;
    await cache.follow({
      changed: () => void (page ??= list(cache, { limit, version: { type: 'any' } })),
      lost: () => undefined,
    });
    await write([{ ...deletePod('a/'), end: encodeKey(`${podPrefix}a0`) }]);
    const { entries, remainingItemCount = 0, revision: listedAt } = await page!;
    expect([listedAt, entries.length + remainingItemCount]).toEqual([revision, 500]);
  });
});

describe('an undecryptable object', () => {
  const failure = { code: 500, message: 'Internal error occurred: no key' };
  /** Returns a function that provides the key. */
  async function addUndecryptable({ write }: CachedPods): Promise<() => void> {
    const value = Buffer.from('k8s:enc:unknown');
    const metadata = { name: 'secret', namespace: 'b', labels: { app: 'v7' } };
    let plaintext: Buffer | undefined;
    markUndecryptable(value, { why: 'no key', retry: () => plaintext });
    await write([{ type: 'put', key: encodeKey(`${podPrefix}b/secret`), value }]);
    return () => {
      plaintext = Buffer.from(JSON.stringify({ kind: 'Pod', apiVersion: 'v1', metadata }));
    };
  }

  it.each(['before', 'after'])(
    'that is stored %s the index fails the lists of its scope, until its key is loaded',
    async (order) => {
      const pods = await openWithPods();
      if (order === 'after') await list(pods.cache, filterOf('app=v7'));
      const loadKey = await addUndecryptable(pods);
      await expect(list(pods.cache, filterOf('app=v7'))).rejects.toMatchObject(failure);
      expect((await list(pods.cache, filterOf('app=v7', '', 'a'))).entries).toHaveLength(2);
      loadKey();
      expect((await list(pods.cache, filterOf('app=v7'))).entries).toHaveLength(3);
    },
  );

  it.each(['', 'all=x'])(
    'fails the page that reaches it, with the selector "%s"',
    async (selector) => {
      const pods = await openWithPods();
      await addUndecryptable(pods);
      const query = { ...filterOf(selector), limit: 150 };
      const { continueToken = '' } = await list(pods.cache, query);
      const page = list(pods.cache, { ...query, continueToken });
      await expect(page.then(({ entries }) => entries.map(describeEntry))).rejects.toMatchObject(
        failure,
      );
    },
  );

  it('ends the indexed watches of its scope with an error', async () => {
    const pods = await openWithPods(1);
    const inScope = await watch(pods.cache, filterOf('app=v1'));
    const elsewhere = await watch(pods.cache, filterOf('app=v1', '', 'a'));
    await addUndecryptable(pods);
    expect([inScope.lines, elsewhere.lines]).toEqual([['ERROR 500'], []]);
  });
});
