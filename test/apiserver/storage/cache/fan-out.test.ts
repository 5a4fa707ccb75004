import { setImmediate } from 'node:timers/promises';
import { FanOut } from '../../../../apiserver/storage/cache/fan-out.ts';
import type { CacheEntry } from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import { yieldBeforeRead } from '../../../../runtime/scheduler/yield.ts';
import { until } from '../../../support/until.ts';
import { filterOf, list, openCachedPods, putPod, watch } from './cached-pods.ts';

async function openWatched(count: number, labelSelector = '') {
  const pods = await openCachedPods();
  const filter = filterOf(labelSelector, '', 'a');
  const clients = await Promise.all(Array.from({ length: count }, () => watch(pods.cache, filter)));
  const countServed = (events = 1): number =>
    clients.filter(({ lines }) => lines.length >= events).length;
  return { ...pods, clients, countServed };
}

const finishedWrite = { connection: {}, namespace: 'a', name: 'p' };

describe('a change', () => {
  it('is sent at once to 48 recipients', async () => {
    const { write, countServed } = await openWatched(48);
    await write([putPod('a/p')]);
    expect(countServed()).toBe(48);
  });

  it('is sent at once to its only recipient among many watchers', async () => {
    const { cache, write } = await openWatched(100, 'absent');
    const client = await watch(cache);
    const revision = await write([putPod('a/p')]);
    expect(client.lines).toEqual([`ADDED a/p@${revision}`]);
  });

  it('does not visit the watchers of another value', async () => {
    const { cache, write } = await openCachedPods();
    const selects = jest.fn((entry: CacheEntry) => entry.labels['app'] === 'x');
    await watch(cache, { ...filterOf('app=x'), selects });
    await write([putPod('a/p', { app: 'y' }), putPod('a/q', { app: 'x' })]);
    expect(selects).toHaveBeenCalledTimes(1);
  });

  it('reaches the watchers of more labels than are indexed', async () => {
    const { cache, write } = await openCachedPods();
    const keys = Array.from({ length: 20 }, (_, index) => `k${index}`);
    const clients = await Promise.all(keys.map((key) => watch(cache, filterOf(`${key}=x`))));
    await write([putPod('a/p', Object.fromEntries(keys.map((key) => [key, 'x'])))]);
    expect(clients.map(({ lines }) => lines.length)).toEqual(keys.map(() => 1));
  });
});

describe('FanOut', () => {
  it('serves at most 48 watchers in an iteration, each with all its events in one send', async () => {
    const { write, clients, countServed } = await openWatched(200);
    await write([putPod('a/p'), putPod('a/q')]);
    for (let before = 0; before < 200; before = countServed(2)) {
      await setImmediate();
      expect(countServed(2) - before).toBeLessThanOrEqual(48);
    }
    expect(new Set(clients.map(({ sendCount }) => sendCount))).toEqual(new Set([1]));
  });

  it('serves several groups of watchers between two slices of a large read', async () => {
    const { write, countServed } = await openWatched(200);
    await write([putPod('a/p')]);
    await yieldBeforeRead();
    const before = countServed();
    await yieldBeforeRead();
    expect(countServed() - before).toBe(4 * 12);
  });

  it("serves only the writer's connection before the response to an occasional write", async () => {
    const { cache, write, clients, countServed } = await openWatched(200);
    const { connection, lines } = clients.at(-1)!;
    await write([putPod('a/p')]);
    expect(cache.beforeResponse({ ...finishedWrite, connection })).toBeUndefined();
    expect([lines.length, countServed()]).toEqual([1, 1]);
  });

  it('delays only the responses of a burst, and not for clients that do not read', async () => {
    const { cache, write, clients, countServed } = await openWatched(500);
    for (const client of clients) client.blocked = new Promise(() => undefined);
    await write([putPod('a/large', {}, 'n'.repeat(50_000)), putPod('a/p'), putPod('b/p')]);
    expect(cache.beforeResponse({ ...finishedWrite, namespace: 'b' })).toBeUndefined();
    await cache.beforeResponse(finishedWrite);
    expect(countServed()).toBeGreaterThan(250);
  });

  it('sends nothing to a watcher that stopped in the queue', async () => {
    const { write, clients, countServed } = await openWatched(50);
    await write([putPod('a/p')]);
    clients[0]!.stop();
    await until(() => countServed() >= 49);
    expect(clients[0]!.lines).toEqual([]);
  });
});

describe('the watches of a removed kind', () => {
  it.each([10, 50_000])('get all queued events of %i bytes, and then end', async (size) => {
    const { write, removeKind, clients, countServed } = await openWatched(50);
    await write(Array.from({ length: 20 }, (_, i) => putPod(`a/p${i}`, {}, 'n'.repeat(size))));
    removeKind();
    await until(() => clients.every(({ isEnded }) => isEnded));
    expect(countServed(20)).toBe(50);
  });

  it('wait for a slow client, even if a late request loads the cache again', async () => {
    const { cache, write, removeKind } = await openCachedPods();
    const client = await watch(cache);
    let unblock = (): void => undefined;
    client.blocked = new Promise((resolve) => (unblock = resolve));
    const revision = await write([putPod('a/p'), putPod('a/q')]);
    removeKind();
    await list(cache, {});
    unblock();
    await until(() => client.isEnded);
    expect(client.lines).toEqual([`ADDED a/p@${revision}`, `ADDED a/q@${revision}`]);
  });
});

describe('the pace of FanOut', () => {
  const connection = {};

  function queueOf(count, readBytes = 0) {
    const queue = { fanOut: new FanOut(), served: 0 };
    const sendPostponed = () => {
      queue.served += 1;
      return readBytes;
    };
    for (let index = 0; index < count; index++)
      queue.fanOut.enqueue({ connection, postponeNewest() {}, sendPostponed });
    return queue;
  }

  it.each([
    [100, 0, 12],
    [960, 0, 20],
    [4800, 0, 48],
    [100, 2 * 65_536, 4],
  ])(
    'for %i watchers that read %i bytes is %i in an iteration, after the response',
    async (count, readBytes, sends) => {
      const queue = queueOf(count, readBytes);
      const totals = [];
      for (let iteration = 0; iteration < 500 && queue.served < count; iteration++)
        totals.push(await setImmediate().then(() => queue.served));
      expect([totals[1], totals.find((total) => total > 0), totals.at(-1)]).toEqual([
        0,
        sends,
        count,
      ]);
    },
  );

  it("allows 48 sends to the writer's connection before its response", () => {
    const queue = queueOf(50);
    void queue.fanOut.beforeResponse({ connection });
    expect(queue.served).toBe(48);
  });

  it.each([
    [{ namespace: 'a', name: 'p' }, 24],
    [{ namespace: 'a' }, 48],
    [{ name: 'n' }, 72],
    [{ namespace: 'a', name: 'first' }, 0],
  ])('holds the response to %j for %i sends', async (write, sends) => {
    const queue = queueOf(96);
    // Each change is a quarter of the 24 MiB of one pass.
    for (const path of ['a/first', 'a/p', 'a/q', 'n'])
      queue.fanOut.charge({ path, readBytes: 2 ** 20 }, 6);
    await queue.fanOut.beforeResponse(write);
    expect(queue.served).toBe(sends);
  });
});
