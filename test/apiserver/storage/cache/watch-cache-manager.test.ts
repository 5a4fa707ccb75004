import { markUndecryptable } from '../../../../apiserver/storage/decryption-state.ts';
import { KeyLayout } from '../../../../apiserver/storage/keys.ts';
import { listPage, type ListQuery } from '../../../../apiserver/storage/cache/lists.ts';
import {
  codecFor,
  WatchCacheManager,
  type CachedResource,
} from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import type { WatchFrameEvent } from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import type { KeyValueStore } from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const services: CachedResource = {
  group: '',
  version: 'v1',
  plural: 'services',
  kind: 'Service',
  scope: 'Namespaced',
  storage: {
    path: 'services',
    kubernetesPath: 'services/specs',
    apiVersion: 'v1',
    kind: 'Service',
  },
  selectableFields: {},
};
const everything: ListQuery = { version: { type: 'fresh' }, limit: 0, continueToken: '' };

/** Wraps a store so that its watch can be interrupted, like a lost connection to a remote store. */
class InterruptibleStore {
  cut = new AbortController();
  inner: KeyValueStore;
  readonly store: KeyValueStore;

  constructor(inner: KeyValueStore) {
    this.inner = inner;
    this.store = {
      range: (query) => this.inner.range(query),
      txn: (txn) => this.inner.txn(txn),
      watch: (query, signal) => this.inner.watch(query, AbortSignal.any([signal, this.cut.signal])),
      compact: (revision) => this.inner.compact(revision),
      grantLease: (ttlSeconds, id) => this.inner.grantLease(ttlSeconds, id),
      keepLeaseAlive: (id) => this.inner.keepLeaseAlive(id),
      revokeLease: (id) => this.inner.revokeLease(id),
      status: () => this.inner.status(),
      close: () => this.inner.close(),
    };
  }
}

describe.each(['frontdesk', 'kubernetes'] as const)(
  'the watch cache over the %s layout',
  (layout) => {
    const clock = new SteppedClock(0);
    let connection: InterruptibleStore;
    let stop: AbortController;
    let caches: WatchCacheManager;
    beforeEach(async () => {
      connection = new InterruptibleStore(openInMemoryStore(clock));
      stop = new AbortController();
      caches = new WatchCacheManager(connection.store, new KeyLayout(layout), clock);
      await caches.start(stop.signal);
    });
    afterEach(async () => {
      stop.abort();
      await connection.store.close();
    });

    const put = async (name: string): Promise<void> => {
      const object = {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name, namespace: 'default' },
      };
      const key = Buffer.from(caches.layout.key(services, 'default', name));
      const value = codecFor(services).encode(object);
      await connection.store.txn({
        compare: [],
        success: [{ type: 'put', key, value }],
        failure: [],
      });
    };
    const names = async (): Promise<string[]> => {
      const { entries } = await listPage(caches.for(services), everything);
      return entries.map(({ bytes }) => {
        const { metadata } = JSON.parse(Buffer.from(bytes).toString()) as {
          metadata: { name: string };
        };
        return metadata.name;
      });
    };

    it('retains no shared buffer for the value of an event', async () => {
      await names();
      const slab = Buffer.alloc(65_536);
      const length = slab.write('{"kind":"Service","apiVersion":"v1","metadata":{"name":"a"}}');
      const key = Buffer.from(caches.layout.key(services, 'default', 'a'));
      const success = [{ type: 'put', key, value: slab.subarray(0, length) }] as const;
      await connection.store.txn({ compare: [], success, failure: [] });
      await caches.for(services).ready({ type: 'fresh' });
      slab.fill(0);
      expect(await names()).toEqual(['a']);
    });

    it('retries the decryption of an event whose value is part of a shared buffer', async () => {
      await names();
      const value = Buffer.alloc(65_536).subarray(0, 100);
      const plaintext = Buffer.from('{"kind":"Service","apiVersion":"v1","metadata":{"name":"a"}}');
      markUndecryptable(value, { why: 'no key', retry: () => plaintext });
      const key = Buffer.from(caches.layout.key(services, 'default', 'a'));
      await connection.store.txn({
        compare: [],
        success: [{ type: 'put', key, value }],
        failure: [],
      });
      expect(await names()).toEqual(['a']);
    });

    it('replays events from the store once they are ten minutes old, apart from the last 100', async () => {
      await names();
      const start = caches.revision;
      for (let i = 0; i < 150; i++) await put(`s${i}`);
      await names();
      const replays = jest.spyOn(connection.store, 'watch');
      const watchAfter = async (revision: number): Promise<void> => {
        const watch = await caches.for(services).prepareWatch({ type: 'after', revision }, {});
        const stopWatch = watch.start({ send: () => true, end: () => undefined });
        await new Promise(setImmediate);
        stopWatch();
      };
      const waitFiveMinutes = async (): Promise<void> => {
        clock.advance(5 * 60_000);
        await put('tick');
        await names();
      };

      await waitFiveMinutes();
      await watchAfter(start + 1);
      await waitFiveMinutes();
      await watchAfter(caches.revision - 100);
      expect(replays).toHaveBeenCalledTimes(0);
      await watchAfter(caches.revision - 101);
      expect(replays).toHaveBeenCalledTimes(1);
    });

    it('keeps the load that started after a reset when the earlier load ends', async () => {
      const { inner } = connection;
      const loads: (() => void)[] = [];
      connection.store.range = async (query) => {
        await new Promise<void>((resolve) => loads.push(resolve));
        return inner.range(query);
      };
      const cache = caches.for(services);
      const first = cache.ready({ type: 'any' });
      cache.reset();
      const second = cache.ready({ type: 'any' });
      loads[0]!();
      for (let i = 0; i < 5; i++) await new Promise(setImmediate);
      expect(loads).toHaveLength(2);
      loads[1]!();
      await Promise.all([first, second]);
      expect(cache.isLoaded).toBe(true);
    });

    it('ends only the watches that reach an undecodable value, and names its key', async () => {
      const cache = caches.for(services);
      const watch = async (namespace: string) => {
        const events: string[] = [];
        const { start } = await cache.prepareWatch(
          { type: 'now' },
          { namespace, bookmarks: false },
        );
        start({
          send: (sent) =>
            events.push(...sent.map((it) => Buffer.from(it.object.bytes).toString())) > 0,
          end: () => events.push('end'),
        });
        return events;
      };
      const [affected, other] = [await watch('shop'), await watch('default')];
      const key = caches.layout.key(services, 'shop', 'bad');
      const { revision } = await connection.store.txn({
        compare: [],
        success: [{ type: 'put', key: Buffer.from(key), value: Buffer.from('k8s\0junk') }],
        failure: [],
      });
      await caches.reached(revision);
      expect(affected).toEqual([
        expect.stringContaining(`unable to decode key \\"${key}\\"`),
        'end',
      ]);
      expect(other).toEqual([]);
    });

    it('reflects all writes that precede a read, whenever it was loaded', async () => {
      await put('a');
      expect(await names()).toEqual(['a']);
      await put('b');
      expect(await names()).toEqual(['a', 'b']);
    });

    it('ends its watches and reloads when the store watch fails', async () => {
      await put('a');
      const seen: WatchFrameEvent[] = [];
      let ended = 0;
      const { start: open } = await caches
        .for(services)
        .prepareWatch(
          { type: 'state', version: { type: 'fresh' }, endBookmark: false },
          { bookmarks: false },
        );
      open({ send: (events) => seen.push(...events) > 0, end: () => (ended += 1) });
      const broken = connection.cut;
      connection.cut = new AbortController();
      broken.abort();
      while (ended === 0) await new Promise((done) => setImmediate(done));
      await put('b');
      clock.advance(500);
      for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done));
      expect(await names()).toEqual(['a', 'b']);
      await put('c');
      expect(await names()).toEqual(['a', 'b', 'c']);
      expect([seen.length, ended]).toEqual([1, 1]);
    });

    it('drops its contents when a read shows that the store was restored', async () => {
      for (const name of ['a', 'b', 'c']) await put(name);
      expect(await names()).toEqual(['a', 'b', 'c']);
      const replaced = connection.inner;
      connection.inner = openInMemoryStore(clock);
      await put('d');
      expect(await Promise.all([names(), names()])).toEqual([['d'], ['d']]);
      await put('e');
      expect(await names()).toEqual(['d', 'e']);
      await replaced.close();
    });

    it('replays events from the store that its own history has evicted', async () => {
      const small = new WatchCacheManager(connection.store, caches.layout, clock, {
        limits: {
          maxHistoryCount: 2,
          maxHistoryBytes: 1 << 20,
        },
      });
      await small.start(stop.signal);
      const cache = small.for(services);
      await cache.ready({ type: 'fresh' });
      const { revision } = cache;
      for (const name of ['a', 'b', 'c', 'd', 'e']) await put(name);
      await cache.ready({ type: 'fresh' });
      const lines: string[] = [];
      const { start: open } = await cache.prepareWatch(
        { type: 'after', revision },
        { bookmarks: false },
      );
      open({
        send: (events) => {
          for (const { type, object } of events) {
            const text = Buffer.from(object.bytes).toString();
            lines.push(`${type} ${/"name":"(.)"/.exec(text)?.[1] ?? ''}`);
          }
          return true;
        },
        end: () => lines.push('END'),
      });
      await put('f');
      for (let turn = 0; turn < 50; turn++) await new Promise((done) => setImmediate(done));
      expect(lines).toEqual(['a', 'b', 'c', 'd', 'e', 'f'].map((name) => `ADDED ${name}`));
    });
  },
);
