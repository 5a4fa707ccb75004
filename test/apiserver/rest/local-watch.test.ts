// Checks that a local client watch runs until its signal aborts and misses no events.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { iterateWatch } from '../../../apiserver/rest/local-watch.js';
import { localClient } from '../../../apiserver/rest/local-client.js';
import { RestFixture } from '../../support/servers/rest-fixture.js';
import { configMaps, map } from './config-maps.js';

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
