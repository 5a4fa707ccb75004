// Checks that watchers with slow clients receive every change once and in order.
import { setImmediate as turn } from 'node:timers/promises';
import { openCachedPods, putPod, RemoteClient } from './cached-pods.ts';
import type { WatchStart } from '../../../../apiserver/storage/cache/read-version.ts';
import {
  WatchCacheManager,
  type CachedResource,
} from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import type {
  CacheEntry,
  WatchFrameEvent,
  WatchSink,
} from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import { KeyLayout, encodeKey } from '../../../../apiserver/storage/keys.ts';
import type { KeyValueStore } from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { collectGarbage } from '../../../support/garbage.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const configMaps: CachedResource = {
  group: '',
  version: 'v1',
  plural: 'configmaps',
  kind: 'ConfigMap',
  scope: 'Namespaced',
  storage: {
    path: 'configmaps',
    kubernetesPath: 'configmaps',
    apiVersion: 'v1',
    kind: 'ConfigMap',
  },
  selectableFields: {},
};
const fromState: WatchStart = { type: 'state', version: { type: 'fresh' }, endBookmark: false };

/** Signals backpressure after every `batchSize` sends, until `read` is called. */
class SlowClient implements WatchSink {
  readonly lines: string[] = [];
  isEnded = false;
  #capacity: number;
  readonly #batchSize: number;
  #read = (): void => undefined;

  constructor(batchSize: number) {
    this.#batchSize = this.#capacity = batchSize;
  }

  send(events: readonly WatchFrameEvent[]): boolean {
    for (const { type, object } of events) {
      const text = Buffer.from(object.bytes).toString();
      const { metadata } = JSON.parse(text) as { metadata: Record<string, string> };
      this.lines.push(`${type} ${metadata['name'] ?? ''} ${metadata['resourceVersion'] ?? ''}`);
    }
    this.#capacity -= 1;
    return this.#capacity > 0;
  }

  drained(): Promise<void> {
    return new Promise((resolve) => (this.#read = resolve));
  }

  read(): void {
    this.#capacity = this.#batchSize;
    this.#read();
  }

  end(): void {
    this.isEnded = true;
  }
}

describe('a watch', () => {
  let store: KeyValueStore;
  let caches: WatchCacheManager;
  let stop: AbortController;
  beforeEach(async () => {
    const clock = new SteppedClock(0);
    store = openInMemoryStore(clock);
    const limits = { maxHistoryCount: 5, maxHistoryBytes: 1 << 20 };
    caches = new WatchCacheManager(store, new KeyLayout(), clock, { limits });
    stop = new AbortController();
    await caches.start(stop.signal);
  });
  afterEach(async () => {
    stop.abort();
    await store.close();
  });

  /** Writes all objects in one revision. */
  const put = async (
    names: readonly string[],
    on: string,
    data = '',
    others: Readonly<Record<string, string>> = {},
  ): Promise<number> => {
    const ops = names.map((name) => {
      const metadata = { name, namespace: 'default', labels: { ...others, on } };
      const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: { data } };
      const key = encodeKey(caches.layout.key(configMaps, 'default', name));
      return { type: 'put', key, value: Buffer.from(JSON.stringify(object)) } as const;
    });
    return (await store.txn({ compare: [], success: ops, failure: [] })).revision;
  };
  let selectorCalls = 0;
  const open = async (sink: WatchSink, start: WatchStart, on?: string): Promise<() => void> => {
    const isOn = (entry: CacheEntry): boolean => {
      selectorCalls += 1;
      return entry.labels['on'] === on;
    };
    const selects = on === undefined ? undefined : isOn;
    const { start: begin } = await caches
      .for(configMaps)
      .prepareWatch(start, { bookmarks: false, selects });
    return begin(sink);
  };

  it.each([1, 2, 3])(
    'misses no event if its client accepts %i sends at a time',
    async (batchSize) => {
      await put(['a', 'b', 'c'], 'yes');
      const clients = new Map<string, { slow: SlowClient; quick: SlowClient }>();
      const join = async (name: string, start: WatchStart, on?: string): Promise<void> => {
        const pair = { slow: new SlowClient(batchSize), quick: new SlowClient(Infinity) };
        await Promise.all([open(pair.slow, start, on), open(pair.quick, start, on)]);
        clients.set(name, pair);
      };
      await join('state', fromState);
      await join('selected state', fromState, 'yes');
      for (let round = 0; round < 60; round++) {
        const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, 1 + (round % 7));
        const revision = await put(names, round % 3 === 0 ? 'no' : 'yes');
        if (round === 10) await join('now', { type: 'now' });
        if (round === 20) await join('past', { type: 'after', revision: revision - 15 }, 'yes');
        await turn();
        if (round % 4 === 0) for (const { slow } of clients.values()) slow.read();
      }
      for (const [name, { slow, quick }] of clients) {
        await caches.reached((await store.status()).revision);
        while (slow.lines.length < quick.lines.length) {
          slow.read();
          await turn();
        }
        expect([name, slow.lines]).toEqual([name, quick.lines]);
        expect(quick.lines.length).toBeGreaterThan(60);
      }
    },
  );

  it('retains no objects for a client that does not read', async () => {
    const silent = new SlowClient(1);
    await put(['a'], 'yes');
    await open(silent, fromState);
    const cache = caches.for(configMaps);
    await put(['a'], 'yes', 'x'.repeat(1_000_000));
    await cache.ready({ type: 'fresh' });
    const passed = new WeakRef(cache.at('default/a')!);
    for (let count = 0; count < 10; count++) await put(['a'], 'yes');
    await cache.ready({ type: 'fresh' });
    await collectGarbage();
    expect(passed.deref()).toBeUndefined();
    expect([silent.lines.length, silent.isEnded]).toEqual([1, false]);
  });

  it('yields to the event loop while it filters the initial state', async () => {
    for (let from = 0; from < 3_000; from += 100)
      await put(
        Array.from({ length: 100 }, (_, index) => `map-${from + index}`),
        'yes',
      );
    const client = new SlowClient(Infinity);
    selectorCalls = 0;
    await open(client, fromState, 'yes');
    expect(selectorCalls).toBeLessThan(1_000);
    const revision = await put(['last'], 'yes');
    while (client.lines.length < 3_001) await turn();
    expect(client.lines.at(-1)).toBe(`ADDED last ${revision}`);
  });

  it('among thousands is notified over several event-loop iterations', async () => {
    const clients = Array.from({ length: 2_000 }, () => new SlowClient(Infinity));
    await Promise.all(clients.map((client) => open(client, { type: 'now' })));
    const deliveredCount = (): number => clients.reduce((sum, { lines }) => sum + lines.length, 0);
    const expected: string[] = [];
    let maxPerIteration = 0;
    for (let round = 0; round < 4; round++) {
      const revision = await put(['a', 'b', 'c'], 'yes');
      const type = round === 0 ? 'ADDED' : 'MODIFIED';
      expected.push(...['a', 'b', 'c'].map((name) => `${type} ${name} ${revision}`));
      for (
        let before = deliveredCount();
        before < clients.length * expected.length;
        before = deliveredCount()
      ) {
        await turn();
        maxPerIteration = Math.max(maxPerIteration, deliveredCount() - before);
      }
    }
    expect(maxPerIteration).toBeLessThan(1_500);
    for (const { lines } of clients) expect(lines).toEqual(expected);
  });

  it('limits selector evaluations per event-loop iteration for an object with many labels', async () => {
    const clients = Array.from({ length: 200 }, () => new SlowClient(Infinity));
    await Promise.all(clients.map((client) => open(client, { type: 'now' }, 'yes')));
    const many = Array.from({ length: 3_000 }, (_, index) => [`label-${index}`, ''] as const);
    selectorCalls = 0;
    let maxPerIteration = 0;
    const revision = await put(['a'], 'yes', '', Object.fromEntries(many));
    for (let before = 0; clients.some(({ lines }) => lines.length === 0); before = selectorCalls) {
      await turn();
      maxPerIteration = Math.max(maxPerIteration, selectorCalls - before);
    }
    expect(maxPerIteration).toBeLessThan(100);
    for (const { lines } of clients) expect(lines).toEqual([`ADDED a ${revision}`]);
  });
});

it('sends no bookmark before the revision from which a watch started', async () => {
  const { cache, clock, write } = await openCachedPods();
  const revision = (await write([putPod('a/a')])) + 1;
  const client = new RemoteClient();
  (await cache.prepareWatch({ type: 'after', revision }, { bookmarks: true })).start(client);
  await turn();
  clock.advance(60_000);
  await write([putPod('a/a')]);
  clock.advance(60_000);
  expect(client.lines).toEqual([`BOOKMARK undefined/undefined@${revision}`]);
});
