// Tests the in-process client, which must enforce the same rules as HTTP requests.
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import type { Authorizer } from '../../../apiserver/auth/authorization/authorizer.js';
import { localClient } from '../../../apiserver/rest/local-client.js';
import { RestFixture } from '../../support/rest-fixture.js';
import { itSlow } from '../../support/slow.js';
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

describe('objects', () => {
  it('are created in `default`, with defaults and ownership, and read back', async () => {
    const created = await client.create(pod);
    expect(created.metadata).toMatchObject({ namespace: 'default', name: 'web' });
    expect(created.metadata.managedFields).toMatchObject([{ manager: 'alice' }]);
    expect(created.spec.containers).toMatchObject([{ imagePullPolicy: 'IfNotPresent' }]);
    expect(await client.get(created)).toEqual(created);
    expect(await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'web' })).toEqual(created);
  });

  it('require a name for get, delete and patch', async () => {
    for (const response of [
      client.get(configMaps),
      client.delete(configMaps),
      client.patch(configMaps, {}),
    ])
      await expect(response).rejects.toMatchObject({
        code: 400,
        message: 'resource name may not be empty',
      });
  });

  it('are copied, so that the caller and the server never share them', async () => {
    const input = map('a', { x: '1' });
    const before = structuredClone(input);
    const creating = client.create(input);
    input.data['x'] = 'changed while it is sent';
    const created = await creating;
    expect(created.data).toEqual(before.data);
    created.data['x'] = 'changed by its owner';
    expect((await client.get<typeof input>(created)).data).toEqual(before.data);
  });

  it('may contain Date values and undefined properties', async () => {
    const typed = {
      ...map('dated'),
      immutable: undefined,
      metadata: { name: 'dated', creationTimestamp: new Date(0) },
    };
    const { metadata } = await client.create(typed);
    expect(metadata.creationTimestamp).toBe('2026-01-01T00:00:00Z');
  });

  it('are updated, with a conflict on a stale resourceVersion', async () => {
    const created = await client.create(map('a'));
    const updated = await client.update({ ...created, data: { x: '1' } });
    expect(updated.data).toEqual({ x: '1' });
    await expect(client.update({ ...created, data: { x: '2' } })).rejects.toMatchObject({
      code: 409,
      reason: 'Conflict',
    });
  });

  it('are patched with a merge patch, a JSON Patch or an explicit patch type', async () => {
    const ref = await client.create(pod);
    const labelled = await client.patch(ref, { metadata: { labels: { app: 'web' } } });
    expect(labelled.metadata.labels).toEqual({ app: 'web' });
    const steps = [{ op: 'remove', path: '/metadata/labels/app' }];
    expect((await client.patch(ref, steps)).metadata.labels).toBeUndefined();
    const image = { spec: { containers: [{ name: 'web', image: 'web:2' }] } };
    const patched = await client.patch<typeof pod>(ref, image, { type: 'strategic' });
    expect(patched.spec.containers).toMatchObject([
      { image: 'web:2', imagePullPolicy: expect.anything() },
    ]);
  });

  it('lose no update under concurrent change() calls', async () => {
    const counter = await client.create(map('counter', { count: '0' }));
    const countOne = () =>
      client.change<typeof counter>(counter, ({ data }) => {
        data['count'] = String(Number(data['count']) + 1);
      });
    await Promise.all(Array.from({ length: 8 }, countOne));
    const counted = await client.change<typeof counter>(counter, () => false);
    expect(counted.data).toEqual({ count: '8' });
  });

  it('are changed by a returned object or an asynchronous callback', async () => {
    const ref = await client.create(map('a', { x: '1' }));
    type Map = typeof ref;
    const other = await client.change<Map>(ref, (old) => ({ ...old, data: { x: '2' } }));
    expect(other.data).toEqual({ x: '2' });
    const later = await client.change<Map>(ref, async (old) => {
      await Promise.resolve();
      old.data['x'] = '3';
    });
    expect(later.data).toEqual({ x: '3' });
    // The incidental value of an assignment expression is not written as the object.
    const whole = await client.change<Map>(ref, (old) => (old.data = { x: '3' }));
    expect(whole.data).toEqual({ x: '3' });
    const part = client.change<Map>(ref, () => ({ data: { x: '4' } }));
    await expect(part).rejects.toThrow('has changed nothing and returned no ConfigMap');
    const without = { ...map('a'), data: { y: '1' } };
    let tries = 0;
    await client.change<Map>(ref, async () => {
      if (tries++ === 0) await client.patch(ref, { data: { x: 'faster' } });
      return without;
    });
    expect([tries, (await client.get<Map>(ref)).data]).toEqual([2, { y: '1' }]);
  });

  it('must be referenced with apiVersion and kind', async () => {
    // Safe because JavaScript callers can pass any value.
    const wrong = (value: unknown) => value as typeof configMaps;
    const expected = 'expected an object with apiVersion and kind';
    for (const response of [
      client.list(wrong({ kind: 'Pod' })),
      client.get(wrong('Pod')),
      client.create(wrong(undefined)),
    ])
      await expect(response).rejects.toMatchObject({
        code: 400,
        message: expect.stringContaining(expected),
      });
  });

  it('are applied with conflict detection between field managers', async () => {
    const applied = await client.apply(map('a', { x: '1' }));
    expect(applied.metadata.managedFields).toMatchObject([
      { manager: 'alice', operation: 'Apply' },
    ]);
    const other = { fieldManager: 'other' };
    await expect(client.apply(map('a', { x: '2' }), other)).rejects.toMatchObject({ code: 409 });
    const forced = await client.apply(map('a', { x: '2' }), { ...other, force: true });
    expect(forced.data).toEqual({ x: '2' });
  });

  it('are deleted immediately unless they have finalizers', async () => {
    const held = { ...map('held'), metadata: { name: 'held', finalizers: ['example.com/hold'] } };
    await client.create(held);
    await client.create(map('free'));
    expect(await client.delete(map('free'))).toBeUndefined();
    const left = await client.delete(held);
    expect(left?.metadata.deletionTimestamp).toBeDefined();
    await client.patch(held, { metadata: { finalizers: null } });
    await expect(client.get(held)).rejects.toMatchObject({ reason: 'NotFound' });
  });

  it('are not persisted or deleted by a dry run', async () => {
    const options = { dryRun: true };
    expect((await client.create(map('a', { x: '1' }), options)).data).toEqual({ x: '1' });
    expect((await client.list(configMaps)).items).toEqual([]);
    await client.create(map('a'));
    await client.delete(map('a'), options);
    expect((await client.list(configMaps)).items).toHaveLength(1);
  });
});

describe('lists', () => {
  beforeEach(async () => {
    for (const name of ['a', 'b', 'c'])
      await client.create(map(name, {}, { odd: String(name !== 'b') }));
  });

  it('support selectors and pagination', async () => {
    const odd = await client.list(
      { ...configMaps, namespace: 'default' },
      { labelSelector: 'odd=true' },
    );
    expect(odd.items.map(({ metadata }) => metadata.name)).toEqual(['a', 'c']);
    const first = await client.list(configMaps, { limit: 2 });
    expect(first).toMatchObject({ kind: 'ConfigMapList', metadata: { remainingItemCount: 1 } });
    const second = await client.list(configMaps, { limit: 2, continue: first.metadata.continue });
    expect(second.items.map(({ metadata }) => metadata.name)).toEqual(['c']);
  });

  it('are deleted with deleteCollection', async () => {
    const deleted = await client.deleteCollection(configMaps, { labelSelector: 'odd=true' });
    expect(deleted.items).toHaveLength(2);
    expect((await client.list(configMaps)).items).toHaveLength(1);
  });
});

describe('subresources', () => {
  it('support status updates and evictions', async () => {
    await client.create(pod);
    const running = { ...pod, status: { phase: 'Running' } };
    const { status } = await client.subresource(pod, 'status').update(running);
    expect(status).toMatchObject({ phase: 'Running' });
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web' } };
    const response = await client.subresource(pod, 'eviction').create(eviction);
    expect(response).toMatchObject({ kind: 'Status', status: 'Success' });
  });
});

describe('errors', () => {
  it('match HTTP for validation, admission and unknown kinds', async () => {
    await expect(client.create({ ...pod, spec: {} })).rejects.toMatchObject({
      code: 422,
      reason: 'Invalid',
      message: expect.stringContaining('spec.containers: Required value'),
    });
    const lost = { ...map('a'), metadata: { name: 'a', namespace: 'nowhere' } };
    await expect(client.create(lost)).rejects.toMatchObject({ code: 404 });
    const unknown = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'a' };
    await expect(client.get(unknown)).rejects.toMatchObject({
      code: 404,
      message: 'no matches for kind "Widget" in version "example.com/v1"',
    });
  });

  it('from the authorizer have the standard Forbidden message', async () => {
    const authorizer: Authorizer = {
      authorize: ({ verb }) => ({ allowed: verb === 'get', reason: '' }),
    };
    const reader = localClient({ ...fixture.deps, authorizer }, alice);
    await expect(reader.create(map('a'))).rejects.toMatchObject({
      code: 403,
      message:
        'configmaps is forbidden: User "alice" cannot create resource "configmaps" in API group "" in the namespace "default"',
    });
  });

  it('for a circular object have status 400', async () => {
    const circular: Record<string, unknown> = { ...map('a') };
    circular['data'] = circular;
    await expect(client.create(circular)).rejects.toMatchObject({ code: 400 });
  });

  it('for an unknown field occur only with Strict validation; the default is a warning', async () => {
    const warnings: string[] = [];
    const odd = { ...map('a'), dat: 1 };
    await client.create(odd, { onWarning: (text) => warnings.push(text) });
    expect(warnings).toEqual(['unknown field "dat"']);
    await expect(client.update(odd, { fieldValidation: 'Strict' })).rejects.toThrow(
      'strict decoding',
    );
  });
});

describe('the subresource option', () => {
  const status = { subresource: 'status' };

  it('writes the status through patch, update and apply', async () => {
    await client.create(pod);
    const patched = await client.patch(pod, { status: { message: 'patched' } }, status);
    expect(patched).toHaveProperty('status.message', 'patched');
    const updated = await client.update({ ...patched, status: { message: 'updated' } }, status);
    expect(updated).toHaveProperty('status.message', 'updated');
    const applied = await client.apply({ ...pod, status: { reason: 'Applied' } }, status);
    expect(applied).toHaveProperty('status.reason', 'Applied');
  });

  it('reads and changes a Scale', async () => {
    const labels = { app: 'web' };
    const deployment = await client.create({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template: { ...pod, metadata: { labels } } },
    });
    const scale = { subresource: 'scale' };
    await client.change(deployment, (object) => (object.spec.replicas = 3), scale);
    expect(await client.get(deployment, scale)).toMatchObject({
      kind: 'Scale',
      spec: { replicas: 3 },
    });
  });

  it('is rejected with 404 when the subresource does not exist', async () => {
    await client.create(pod);
    await expect(client.patch(pod, {}, { subresource: 'stats' })).rejects.toMatchObject({
      code: 404,
    });
  });
});

describe('an unknown option', () => {
  it('reaches onWarning on every call and the process once', async () => {
    const emitWarning = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const warnings: string[] = [];
    const options = { labelselector: 'a=b', onWarning: (text: string) => warnings.push(text) };
    await client.list(configMaps, options);
    await client.list(configMaps, options);
    const message = 'client.list() ignores the unknown option "labelselector"';
    expect(warnings).toEqual([message, message]);
    expect(emitWarning.mock.calls.map(([text]) => text)).toEqual([message]);
    emitWarning.mockRestore();
  });
});

it.each([true, 'All', ['All']].map((value) => [value]))(
  'dryRun: %j writes nothing',
  async (dryRun) => {
    await client.create(map('dry', {}), { dryRun });
    expect((await client.list(configMaps)).items).toEqual([]);
  },
);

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
  itSlow('all succeed under high concurrency', async () => {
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
