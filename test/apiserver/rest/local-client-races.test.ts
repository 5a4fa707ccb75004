// Many writes of one object at once through the local client: none is lost, and none waits for ever.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { localClient } from '../../../apiserver/rest/local-client.js';
import { Desk } from '../../support/rest-fixture.js';
import { configMaps, map } from './config-maps.js';

const alice = { name: 'alice', uid: '', groups: ['dev', 'system:authenticated'], extra: {} };

let desk: Desk;
let client: LocalClient;
beforeEach(async () => {
  desk = await new Desk().open();
  client = localClient(desk.deps, alice);
});
afterEach(() => desk.close());

describe('writes of one object', () => {
  it('all succeed, however many come at once', async () => {
    const counter = await client.create(map('counter', { count: '0' }));
    const changed = Array.from({ length: 150 }, () =>
      client.change<typeof counter>(counter, ({ data }) => {
        data['count'] = String(Number(data['count']) + 1);
      }),
    );
    const patched = Array.from({ length: 150 }, (_, index) =>
      client.patch(counter, { data: { [`patch-${index}`]: '' } }),
    );
    await Promise.all([...changed, ...patched]);
    const { data } = await client.get<typeof counter>(counter);
    expect([data['count'], Object.keys(data).length]).toEqual(['150', 151]);
  });

  it('all succeed when each waits for something', async () => {
    const counter = await client.create(map('counter', { count: '0' }));
    const changes = Array.from({ length: 150 }, () =>
      client.change<typeof counter>(counter, async ({ data }) => {
        await new Promise(setImmediate);
        data['count'] = String(Number(data['count']) + 1);
      }),
    );
    await Promise.all(changes);
    expect((await client.get<typeof counter>(counter)).data['count']).toBe('150');
  });

  it('do not wait for one that waits for them', async () => {
    const object = await client.create(map('a', { written: '' }));
    const write = (): Promise<unknown> => client.patch(object, { data: { written: 'yes' } });
    // A promise of another library.
    const waiting = () => ({
      then: (resolve: (value: unknown) => void, reject: () => void) => {
        write().then(resolve, reject);
      },
    });
    // Two at once: the one that loses the race stands in line.
    const changes = Promise.all([client.change(object, waiting), client.change(object, waiting)]);
    const done = new AbortController();
    void changes.finally(() => {
      done.abort();
    });
    while (!done.signal.aborted) {
      await new Promise(setImmediate);
      desk.clock.advance(1);
    }
    expect((await changes).map(({ metadata }) => metadata.name)).toEqual(['a', 'a']);
  });

  it('are given up with their signal, also while they stand in line', async () => {
    const object = await client.create(map('a', { count: '0' }));
    const over = new AbortController();
    const { signal } = over;
    const others = Array.from({ length: 9 }, (_, index) =>
      client.patch(object, { data: { count: String(index) } }),
    );
    const late = [
      client.patch(object, { data: { late: 'yes' } }, { signal }),
      client.change<typeof object>(object, ({ data }) => void (data['late'] = 'yes'), { signal }),
    ];
    over.abort(new Error('enough'));
    const rejected = { status: 'rejected', reason: over.signal.reason as Error }; // as: given above
    expect(await Promise.allSettled(late)).toEqual([rejected, rejected]);
    await Promise.all(others);
    await expect(client.get(object, { signal })).rejects.toThrow('enough');
    expect((await client.get<typeof object>(object)).data).not.toHaveProperty('late');
  });

  it('are not held up by one that fails', async () => {
    const { metadata } = await client.create(map('a'));
    const fail = (): never => {
      throw new Error('mine');
    };
    const changes = await Promise.allSettled([
      ...Array.from({ length: 5 }, () => client.change({ ...configMaps, metadata }, fail)),
      ...Array.from({ length: 5 }, () => client.patch({ ...configMaps, metadata }, { data: 1 })),
      client.patch({ ...configMaps, metadata }, { data: { last: '' } }),
    ]);
    expect(changes.map(({ status }) => status)).toEqual([
      ...Array.from({ length: 10 }, () => 'rejected'),
      'fulfilled',
    ]);
  });
});
