// Checks that a local client watch runs until its signal aborts and misses no events.
import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { iterateWatch } from '../../../apiserver/rest/local-watch.ts';
import { localClient } from '../../../apiserver/rest/local-client.ts';
import { collectGarbage } from '../../support/garbage.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { configMaps, map } from './config-maps.ts';

const alice = { name: 'alice', uid: '', groups: ['dev', 'system:authenticated'], extra: {} };

let fixture: RestFixture;
let client: LocalClient;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  client = localClient(fixture.deps, alice);
});
afterEach(() => fixture.close());

describe('a watch', () => {
  it('stays open for a consumer that always lags by a few events', async () => {
    const event = {
      type: 'ADDED',
      object: { bytes: Buffer.from('{}') },
      frames: new Map(),
    } as const;
    let isAccepted = true;
    let send = (): void => undefined;
    const events = iterateWatch((sink) => {
      send = () => (isAccepted &&= sink.send([event]));
      return () => undefined;
    }, undefined);
    const first = events.next();
    send();
    await first;
    for (let behind = 0; behind < 3; behind++) send();
    for (let count = 0; count < 25_000; count++) {
      await events.next();
      send();
    }
    expect(isAccepted).toBe(true);
  });

  it('yields existing objects and later changes until it is aborted', async () => {
    const abortController = new AbortController();
    await client.create(map('a'));
    const seen: string[] = [];
    for await (const { type, object } of client.watch(configMaps, {
      signal: abortController.signal,
    })) {
      seen.push(`${type} ${object.metadata.name}`);
      if (seen.length === 1) await client.create(map('b'));
      if (seen.length === 2) await client.delete(map('a'));
      if (seen.length === 3) abortController.abort();
    }
    expect(seen).toEqual(['ADDED a', 'ADDED b', 'DELETED a']);
  });

  it('resumes from a resourceVersion', async () => {
    const { metadata } = await client.create(map('a'));
    await client.create(map('b'));
    const { resourceVersion } = metadata;
    for await (const { object } of client.watch(configMaps, { resourceVersion })) {
      expect(object.metadata.name).toBe('b');
      break;
    }
  });

  it('fails with 410 if its resourceVersion has been compacted', async () => {
    await client.create(map('a'));
    await fixture.store.compact((await fixture.store.status()).revision);
    const events = client.watch(configMaps, { resourceVersion: '1' });
    await expect(events[Symbol.asyncIterator]().next()).rejects.toMatchObject({
      code: 410,
      reason: 'Expired',
    });
  });

  it('yields all of 600 existing objects', async () => {
    const names = Array.from({ length: 600 }, (_, index) => `many-${index}`);
    await Promise.all(names.map((name) => client.create(map(name))));
    const seen = new Set<string>();
    for await (const { object } of client.watch(configMaps)) {
      seen.add(object.metadata.name);
      if (seen.size === names.length) break;
    }
    expect(seen.size).toBe(names.length);
  });
});

describe('iterateWatch', () => {
  const events = (count, size = 2) =>
    Array(count).fill({ type: 'ADDED', object: { bytes: Buffer.from('{}'.padEnd(size)) } });
  const isSettled = (promise) => Promise.race([promise.then(() => true), setImmediate(false)]);

  function open(signal, timeoutMs) {
    const watch = { stop: jest.fn() };
    const start = (sink) => Object.assign(watch, { sink }).stop;
    const iterator = iterateWatch(start, signal, timeoutMs);
    const first = iterator.next();
    return { ...watch, iterator, first };
  }

  it.each([
    [1000, 2],
    [2, 2 ** 19],
  ])('pauses the sender at %i events of %i bytes, until all are consumed', async (count, size) => {
    const { sink, iterator, first } = open();
    expect(await isSettled(sink.drained())).toBe(true);
    expect([sink.send(events(count - 1, size)), sink.send(events(1, size))]).toEqual([true, false]);
    const drained = sink.drained();
    await first;
    expect([sink.send([]), await isSettled(drained)]).toEqual([true, false]);
    for (let index = 1; index < count; index++) await iterator.next();
    expect([await isSettled(iterator.next()), await isSettled(drained)]).toEqual([false, true]);
  });

  it('releases the sender, the signal and the watch when it ends', async () => {
    const controller = new AbortController();
    const { sink, iterator, stop } = open(controller.signal);
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1);
    sink.send(events(2));
    const drained = sink.drained();
    sink.end();
    expect(await isSettled(Promise.all([drained, sink.drained()]))).toBe(true);
    await iterator.return();
    expect([getEventListeners(controller.signal, 'abort'), stop.mock.calls.length]).toEqual([
      [],
      1,
    ]);
  });

  it('ends after its timeout, and does not start if it has been aborted', async () => {
    expect(open(AbortSignal.abort()).sink).toBeUndefined();
    expect((await open(undefined, 0).first).done).toBe(true);
  });
});

it.each([
  [1001, 2001, true],
  [1000, 1500, false],
  [1001, 2002, false],
])(
  'after %i of %i queued events, the consumed ones are released: %s',
  async (consumed, count, isReleased) => {
    let first;
    const iterator = iterateWatch((sink) => {
      const events = Array.from({ length: count }, () => ({
        type: 'ADDED',
        object: { bytes: Buffer.from('{}') },
      }));
      first = new WeakRef(events[0]);
      sink.send(events);
      return () => undefined;
    });
    for (let index = 0; index < consumed; index++) await iterator.next();
    await setImmediate();
    await collectGarbage();
    expect(first.deref() === undefined).toBe(isReleased);
    await iterator.return();
  },
);
