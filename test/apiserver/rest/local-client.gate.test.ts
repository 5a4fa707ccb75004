// Tests what only the in-process client does. test/contracts/client.gate.test.ts has the rest.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { localClient } from '../../../apiserver/rest/local-client.ts';
import { systemTimer } from '../../../runtime/time/timer.ts';
import { until } from '../../support/until.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { configMaps, map } from './config-maps.ts';
import { countLargeSteps } from './open-rest.ts';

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

describe('the in-process client', () => {
  const withDeps = (deps, options) => localClient({ ...fixture.deps, ...deps }, alice, options);
  const nodes = { apiVersion: 'v1', kind: 'Node' };

  it.each(
    [
      ['get', [{ ...configMaps, name: 'a' }], ['default', 'a', '']],
      [
        'get',
        [{ ...nodes, name: 'a', namespace: 'b' }, { subresource: 'status' }],
        ['', 'a', 'status'],
      ],
      ['delete', [{ apiVersion: 'v1', kind: 'Namespace', name: 'a' }], ['a', 'a', '']],
      ['list', [nodes], ['', '', ''], { fields: [], labels: [] }],
      [
        'list',
        [nodes, { fieldSelector: 'metadata.name=a', labelSelector: 'b' }],
        ['', 'a', ''],
        { fields: [{ value: 'a' }], labels: [{ key: 'b' }] },
      ],
    ].map((row) => [...row, {}].slice(0, 4)),
  )(
    'authorizes a %s of %j for %j',
    async (verb, args, [namespace, name, subresource], selection) => {
      const authorize = jest.fn(() => ({ allowed: false, reason: '' }));
      await expect(withDeps({ authorizer: { authorize } })[verb](...args)).rejects.toMatchObject({
        code: 403,
      });
      const [[asked]] = authorize.mock.calls;
      expect(asked).toMatchObject({
        user: alice,
        verb,
        path: '',
        resource: { version: 'v1', namespace, name, subresource },
      });
      expect(asked.resource.selection?.() ?? { fields: [], labels: [] }).toMatchObject(selection);
    },
  );

  it('reports writes to the audit hook, and each request to its observers', async () => {
    const seen = [];
    const record =
      (label) =>
      ({ verb }) =>
        seen.push(`${label} ${verb}`);
    const auditHook = (request, work) => record('audit')(request) && work(request);
    const observers = {
      readObservers: new Set([record('read')]),
      writeObservers: new Set([record('write')]),
    };
    const observed = withDeps({ auditHook, ...observers }, { onRejectedWrite: record('rejected') });
    await expect(observed.get(map('a'))).rejects.toThrow('not found');
    await expect(observed.update(map('a'))).rejects.toThrow('not found');
    await observed.list(configMaps);
    await observed.watch({ apiVersion: 'v1', kind: 'Namespace' })[Symbol.asyncIterator]().next();
    expect(seen).toEqual([
      'read get',
      'audit update',
      'write update',
      'rejected update',
      'read list',
      'read watch',
    ]);
  });

  it('passes on all warnings, and lists in the request those that a real server sends', async () => {
    const [onWarning, onAnyWarning, requests] = [jest.fn(), jest.fn(), []];
    const observe = (request) => requests.push(request) && request.warn('a', 'simulation');
    const observed = withDeps(
      { writeObservers: new Set([observe]) },
      { onAnyWarning, keepsStoredFields: true },
    );
    await observed.create({ ...map('a'), b: 1 }, { onWarning });
    expect(onWarning.mock.calls.flat().sort()).toEqual(['a', 'unknown field "b"']);
    expect(onAnyWarning.mock.calls).toEqual(onWarning.mock.calls);
    await client.create({ ...map('b'), b: 1 });
    expect(requests[0]).toMatchObject({
      warnings: ['unknown field "b"'],
      userAgent: 'alice',
      keepsStoredFields: undefined,
    });
  });

  it('returns pages, only metadata on request, and a deleted object only if it remains', async () => {
    const brief = withDeps({}, { returnsOnlyMetadata: true });
    const onlyMetadata = { metadata: expect.objectContaining({ name: 'a' }) };
    expect([await brief.create(map('a')), await brief.get(map('a'))]).toEqual([
      onlyMetadata,
      onlyMetadata,
    ]);
    const kept = await client.create({
      ...configMaps,
      metadata: { name: 'b', finalizers: ['a/a'] },
    });
    const { resourceVersion } = kept.metadata;
    expect((await client.list(configMaps)).metadata).toStrictEqual({ resourceVersion });
    expect(await client.list(configMaps, { limit: 1 })).toMatchObject({
      kind: 'ConfigMapList',
      items: [onlyMetadata],
      metadata: { continue: expect.any(String), remainingItemCount: 1 },
    });
    const deleted = [map('a'), await client.create(pod), kept].map((it) => client.delete(it));
    expect(await Promise.all(deleted)).toMatchObject([undefined, undefined, configMaps]);
    await expect(client.list({ apiVersion: 'v1', kind: 'Other' })).rejects.toThrow('Other');
  });

  it.each([
    [undefined, []],
    [0, []],
    [700, [700_000]],
  ])('sets for a watch with the timeout %s the timers %j', async (timeoutSeconds, delays) => {
    const after = jest.spyOn(systemTimer, 'after');
    const events = client
      .watch({ apiVersion: 'v1', kind: 'Namespace' }, { timeoutSeconds })
      [Symbol.asyncIterator]();
    await events.next();
    await events.return();
    const seen = after.mock.calls.map(([delayMs]) => delayMs);
    after.mockRestore();
    expect(seen).toEqual(delays);
  });

  it.each([
    [1, 0],
    [70_000, 2],
  ])('yields around the parsing of %i bytes %i times', async (size, count) => {
    const created = await client.create(map('a', { a: 'x'.repeat(size) }));
    expect(await countLargeSteps(() => client.get(created))).toBe(count);
    const steps = await countLargeSteps(() =>
      client.change(created, (it) => void (it.data.b = 'b')),
    );
    expect(steps > 2 * count).toBe(count > 0);
  });
});

it('a change takes the lock after a conflict, and holds it for 20 ms of a callback', async () => {
  const created = await client.create(map('a'));
  const write = (data) => client.patch(created, { data });
  const events = [];
  let count = 0;
  const changed = client.change(created, async (object) => {
    object.data = { ...object.data, changed: 'a' };
    if (++count === 1) await write({ first: 'a' });
    else if (count === 2) await write({ second: 'a' }).then(() => events.push('written'));
  });
  await until(() => count >= 2);
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
  events.push('timeout');
  fixture.clock.advance(20);
  expect([Object.keys((await changed).data).sort(), events]).toEqual([
    ['changed', 'first', 'second'],
    ['timeout', 'written'],
  ]);
});

it.each([[undefined], [null], [1], [{}]])(
  'a change whose callback returns %j passes the size and manages the lock',
  async (result) => {
    const observe = jest.fn();
    const created = await client.create(map('a'));
    const observed = localClient({ ...fixture.deps, writeObservers: new Set([observe]) }, alice);
    await observed.change(created, (object) => {
      object.data = { a: 'a' };
      return result;
    });
    expect(observe.mock.calls[0][0]).toMatchObject({
      skipLock: true,
      keepsStoredFields: false,
      contentType: '',
      valueBytes: JSON.stringify(created).length,
    });
  },
);

it('a reply that is not an object is an error', async () => {
  await expect(client.subresource(await client.create(pod), 'log').get()).rejects.toThrow(
    'get was answered with a nothing',
  );
});
