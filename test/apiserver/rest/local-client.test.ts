// Tests what only the in-process client does. test/contracts/client.test.ts has the rest.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { localClient } from '../../../apiserver/rest/local-client.js';
import { RestFixture } from '../../support/servers/rest-fixture.js';
import { configMaps, map } from './config-maps.js';

const alice = { name: 'alice', uid: '', groups: ['dev', 'system:authenticated'], extra: {} };
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'web', image: 'web:1' }] },
};

let fixture: RestFixture;
let client: LocalClient;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  client = localClient(fixture.deps, alice);
});
afterEach(() => fixture.close());

it('a binding changes no field ownership', async () => {
  const created = await client.create(pod);
  const binding = { metadata: { name: 'web', annotations: { a: 'b' } }, target: { name: 'node' } };
  await client.subresource(pod, 'binding').create(binding);
  const bound = await client.get(pod);
  expect(bound).toHaveProperty('spec.nodeName', 'node');
  expect(bound.metadata.managedFields).toEqual(created.metadata.managedFields);
  const conditions = [
    { type: 'PodScheduled', status: 'True', lastTransitionTime: '2030-01-01T00:00:00Z' },
  ];
  const options = { subresource: 'status', fieldManager: 'kubelet' };
  const applied = await client.apply({ ...pod, status: { conditions } }, options);
  expect(applied).toMatchObject({ status: { conditions } });
});

// Checks that concurrent local client writes to one object are not lost and do not deadlock.
describe('writes of one object', () => {
  it('all succeed under high concurrency', async () => {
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

  it('all succeed with asynchronous change callbacks', async () => {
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

  it('do not deadlock if a change callback writes the same object', async () => {
    const object = await client.create(map('a', { written: '' }));
    const write = (): Promise<unknown> => client.patch(object, { data: { written: 'yes' } });
    // A thenable that is not a native Promise.
    const waiting = () => ({
      then: (resolve: (value: unknown) => void, reject: () => void) => {
        write().then(resolve, reject);
      },
    });
    // Two changes run concurrently, so the one that loses the race is queued.
    const changes = Promise.all([client.change(object, waiting), client.change(object, waiting)]);
    const done = new AbortController();
    void changes.finally(() => {
      done.abort();
    });
    while (!done.signal.aborted) {
      await new Promise(setImmediate);
      fixture.clock.advance(1);
    }
    expect((await changes).map(({ metadata }) => metadata.name)).toEqual(['a', 'a']);
  });

  it('are aborted by their signal, even while queued', async () => {
    const object = await client.create(map('a', { count: '0' }));
    const abortController = new AbortController();
    const { signal } = abortController;
    const others = Array.from({ length: 9 }, (_, index) =>
      client.patch(object, { data: { count: String(index) } }),
    );
    const late = [
      client.patch(object, { data: { late: 'yes' } }, { signal }),
      client.change<typeof object>(object, ({ data }) => void (data['late'] = 'yes'), { signal }),
    ];
    abortController.abort(new Error('enough'));
    // Safe because the reason was set above.
    const rejected = { status: 'rejected', reason: abortController.signal.reason as Error };
    expect(await Promise.allSettled(late)).toEqual([rejected, rejected]);
    await Promise.all(others);
    await expect(client.get(object, { signal })).rejects.toThrow('enough');
    expect((await client.get<typeof object>(object)).data).not.toHaveProperty('late');
  });

  it('are not blocked by a write that fails', async () => {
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
