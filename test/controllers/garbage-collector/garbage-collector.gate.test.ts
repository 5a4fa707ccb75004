// Tests the garbage collector's rules of safety. `settle(0)` shows that a step needs no timer.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { toApiError } from '../../../apiserver/storage/index.ts';
import { StoreError } from '../../../store/index.ts';
import { InterruptedDeletions } from '../../../controllers/garbage-collector/interrupted-deletions.ts';
import { ItemClient } from '../../../controllers/garbage-collector/item-client.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configMap, namespace, pod } from '../../support/objects/objects.ts';
import {
  dependentOf,
  held,
  secret,
  serving,
  widget,
  widgetCrd,
} from '../../support/objects/owners.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { openFixture } from '../restart-fixture.ts';

const widgets = 'example.com/widgets';
const serve = (client, ...versions) =>
  client.patch(widgetCrd, serving(...versions), { type: 'merge' });

async function openWithWidgets() {
  const fixture = await openFixture();
  await fixture.client.create(widgetCrd);
  await fixture.settle(0);
  return fixture;
}

/** Calls `onRequest` with each write that reaches validating admission. */
const intercept = (fixture, onRequest) =>
  jest.spyOn(fixture.rest.deps.admission, 'validate').mockImplementation(onRequest);

/** Each `hide` makes the Widgets unknown, and returns the function that ends it. */
const causes = [
  {
    reason: 'the list of example.com/widgets is incomplete',
    async hide(fixture) {
      const release = fixture.delayList('widgets');
      await fixture.restart();
      return release;
    },
  },
  {
    reason: 'the Widget default/a cannot be decrypted or decoded',
    async hide(fixture) {
      fixture.undecryptable = 'widgets';
      await fixture.restart();
      return () => fixture.reloadKeys();
    },
  },
  {
    reason:
      'the CRD widgets.example.com has stored objects, but it serves no version or cannot be read',
    async hide({ client }) {
      await serve(client);
      return () => serve(client, 'v1');
    },
  },
];

describe.each(causes)('while $reason', ({ reason, hide }) => {
  it.each([
    ['Orphan', ['a']],
    ['Foreground', []],
  ])('a deletion with the policy %s waits and says why', async (propagationPolicy, remaining) => {
    const fixture = await openWithWidgets();
    const owner = await fixture.client.create(configMap('owner'));
    await fixture.client.create(widget('a', dependentOf(owner)));
    const reveal = await hide(fixture);
    await fixture.client.delete(owner, { propagationPolicy });
    await fixture.settle(8);
    expect(await fixture.names('configmaps')).toEqual(['owner']);
    expect(fixture.reports).toContain(`garbage-collector: ${reason}`);
    await reveal();
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual([]);
    expect(await fixture.names(widgets)).toEqual(remaining);
  });

  it("a Widget's dependent stays, and other background deletions continue", async () => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    const hidden = await client.create(widget('a'));
    const reveal = await hide(fixture);
    const owner = await client.create(configMap('owner'));
    await client.create(secret('kept', dependentOf(hidden)));
    await client.create(secret('collected', dependentOf(owner)));
    await client.delete(owner);
    await fixture.settle();
    expect(await fixture.names('secrets')).toEqual(['kept']);
    await fixture.writeKey(`${widgets}/default/a`);
    await reveal();
    await fixture.settle(0);
    expect(await fixture.names('secrets')).toEqual([]);
  });
});

describe('an orphan deletion', () => {
  it('ignores unreadable objects in other namespaces, and resumes when its own is deleted', async () => {
    const fixture = await openFixture();
    await fixture.writeKey('secrets/default-2/damaged', 'damaged');
    await fixture.writeKey('secrets/default/damaged', 'damaged');
    await fixture.writeKey('priorityclasses/damaged', 'damaged');
    const owner = await fixture.client.create(configMap('owner'));
    await fixture.client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle();
    expect(await fixture.names('configmaps')).toEqual(['owner']);
    await fixture.writeKey('secrets/default/damaged');
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual([]);
  });

  it('waits for a cache that is loaded again during the term', async () => {
    const fixture = await openFixture();
    const { client, rest } = fixture;
    const release = fixture.delayList('secrets');
    rest.deps.caches.for(rest.resource({ resource: 'secrets' })).reset();
    const owner = await client.create(configMap('owner'));
    await client.create(secret('kept', dependentOf(owner)));
    await client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle();
    release();
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual([]);
    expect(await fixture.names('secrets')).toEqual(['kept']);
  });

  it.each([
    [
      'a dependent is created',
      (client, owner) => client.create(widget('b', dependentOf(owner))),
      ['a', 'b'],
    ],
    ["the dependent's version is retired", (client) => serve(client, 'v2'), ['a']],
    ['an update fails with 404', () => Promise.reject(new ApiError(404, 'NotFound', '')), ['a']],
  ])('keeps all dependents if %s in the middle of it', async (_, disturb, remaining) => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    const owner = await client.create(configMap('owner'));
    await client.create(widget('a', dependentOf(owner)));
    const spy = intercept(fixture, async ({ name }) => {
      if (name !== 'a') return;
      spy.mockRestore();
      await disturb(client, owner);
    });
    await client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle();
    expect(await fixture.names('configmaps')).toEqual([]);
    expect(await fixture.names(widgets)).toEqual(remaining);
  });
});

describe('a foreground deletion', () => {
  it('stops waiting when blockOwnerDeletion is removed from a terminating dependent', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owner = await client.create(configMap('owner'));
    const child = await client.create(configMap('child', {}, dependentOf(owner)));
    await client.create(secret('grandchild', { ...dependentOf(child), ...held }));
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle();
    expect(await fixture.names('configmaps')).toEqual(['child', 'owner']);
    await client.change(child, ({ metadata }) => {
      metadata.ownerReferences[0].blockOwnerDeletion = false;
    });
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual(['child']);
  });

  it('does not wait for a reference from another namespace', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    await client.create(namespace('other'));
    const owner = await client.create(configMap('owner'));
    await client.create(secret('a', { namespace: 'other', ...dependentOf(owner), ...held }));
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual([]);
  });
});

describe("an owner's CRD", () => {
  it('is awaited, with one log entry, before the dependents are collected', async () => {
    const fixture = await openFixture();
    for (const name of ['a', 'b'])
      await fixture.client.create(secret(name, dependentOf(widget('none', { uid: '1' }))));
    await fixture.settle();
    expect(await fixture.names('secrets')).toEqual(['a', 'b']);
    expect(fixture.reports).toEqual([expect.stringContaining('Widget of example.com/v1 is not')]);
    await fixture.client.create(widgetCrd);
    await fixture.settle(0);
    expect(await fixture.names('secrets')).toEqual([]);
  });

  it("is deleted while admission rejects a dependent's deletion, which follows later", async () => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    await client.create(secret('child', dependentOf(await client.create(widget('a')))));
    const spy = intercept(fixture, ({ name }) => {
      if (name === 'child') throw new ApiError(403, 'Forbidden', 'denied');
    });
    await client.delete(widgetCrd);
    await fixture.settle();
    await expect(client.get(widgetCrd)).rejects.toMatchObject({ code: 404 });
    expect(await fixture.names('secrets')).toEqual(['child']);
    spy.mockRestore();
    await fixture.settle(4);
    expect(await fixture.names('secrets')).toEqual([]);
  });
});

it('removes a Pod five seconds after another server stopped between its two writes', async () => {
  const fixture = await openFixture();
  const deletionTimestamp = new Date(fixture.rest.clock.now()).toISOString();
  for (const [name, deletionGracePeriodSeconds] of [
    ['interrupted', 0],
    ['graceful', 30],
  ]) {
    const object = await fixture.client.create(pod(name));
    delete object.metadata.resourceVersion;
    Object.assign(object.metadata, { deletionTimestamp, deletionGracePeriodSeconds });
    await fixture.writeKey(`pods/default/${name}`, JSON.stringify(object));
  }
  await fixture.settle(4);
  expect(await fixture.names('pods')).toEqual(['graceful', 'interrupted']);
  await fixture.settle(1);
  expect(await fixture.names('pods')).toEqual(['graceful']);
});

const clusterRole = (name, metadata) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name, ...metadata },
});
const missing = configMap('none', {}, { uid: '1' });
const setMetadata = (client, object, metadata) =>
  client.patch(object, { metadata }, { type: 'merge' });

/** Calls `onCall` with the item before each call of one of the collector's requests. */
function beforeRequest(method, onCall) {
  const original = ItemClient.prototype[method];
  const spy = jest.spyOn(ItemClient.prototype, method).mockImplementation(async function (
    item,
    ...rest
  ) {
    await onCall(item, ...rest);
    return original.call(this, item, ...rest);
  });
  onTestFinished(() => spy.mockRestore());
  return spy;
}

describe('a dependent', () => {
  it.each(['Background', 'Foreground', 'Orphan'])(
    'with a second owner loses only its reference in a %s deletion',
    async (propagationPolicy) => {
      const fixture = await openFixture();
      const { client } = fixture;
      const [owner, other] = [
        await client.create(configMap('owner')),
        await client.create(clusterRole('other')),
      ];
      const child = await client.create(secret('child', dependentOf(owner, other)));
      await fixture.settle(0);
      await client.delete(owner, { propagationPolicy });
      await fixture.settle(0);
      expect((await client.get(child)).metadata).toMatchObject(dependentOf(other));
      expect(await fixture.names('configmaps')).toEqual([]);
      await client.delete(other);
      await fixture.settle(0);
      expect([await fixture.names('secrets'), fixture.reports]).toEqual([[], []]);
    },
  );

  it.each(['get', 'delete'])(
    "stays if its references are removed just before the collector's %s",
    async (method) => {
      const fixture = await openFixture();
      beforeRequest(method, () =>
        setMetadata(fixture.client, secret('a'), { ownerReferences: null }),
      );
      await fixture.client.create(secret('a', dependentOf(missing)));
      await fixture.settle(0);
      expect([await fixture.names('secrets'), fixture.reports]).toEqual([['a'], []]);
    },
  );

  it("is collected if its owner's name belongs to another object, with the policy of its finalizer", async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    await client.create(configMap('none'));
    const child = await client.create(secret('child', { finalizers: ['orphan'] }));
    await client.create(secret('grandchild', dependentOf(child)));
    await setMetadata(client, child, dependentOf(missing));
    await fixture.settle(0);
    expect(await fixture.names('secrets')).toEqual(['grandchild']);
  });

  it('is not retried if it is deleted while it is queued', async () => {
    const fixture = await openFixture();
    const reads = beforeRequest('get', () => fixture.writeKey('secrets/default/a'));
    await fixture.client.create(secret('a', dependentOf(missing)));
    await fixture.settle();
    expect(reads).toHaveBeenCalledTimes(1);
  });

  it('stays if it is cluster-scoped and names a namespaced owner', async () => {
    const fixture = await openFixture();
    const role = await fixture.client.create(clusterRole('a', dependentOf(missing)));
    await fixture.client.create(secret('a', dependentOf(widget('none', { uid: '2' }))));
    await fixture.settle(0);
    expect(await fixture.client.get(role)).toEqual(role);
    expect(fixture.reports).toEqual([
      expect.stringMatching(/not served as a cluster-scoped kind$/),
      expect.stringMatching(/not served$/),
    ]);
  });

  it('causes no request while its owner exists, also after a restart with a late list', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const reads = beforeRequest('get', () => {});
    await client.create(secret('child', dependentOf(await client.create(configMap('owner')))));
    await client.delete(await client.create(pod('terminating', {}, held)));
    await fixture.settle(0);
    const release = fixture.delayList('configmaps');
    await fixture.restart();
    release();
    await fixture.settle(6);
    expect(reads).not.toHaveBeenCalled();
  });

  it.each([
    ['Foreground', { child: 'Foreground', leaf: 'Background' }],
    ['Background', { child: 'Background', leaf: 'Background' }],
  ])('inherits the policy %s only if it has dependents', async (propagationPolicy, expected) => {
    const fixture = await openFixture();
    const { client } = fixture;
    const policies = {};
    beforeRequest('delete', ({ name }, options) => (policies[name] = options.propagationPolicy));
    const owner = await client.create(configMap('owner'));
    await client.create(
      secret('leaf', dependentOf(await client.create(secret('child', dependentOf(owner))))),
    );
    await client.delete(owner, { propagationPolicy });
    await fixture.settle(0);
    expect([policies, fixture.reports]).toEqual([expected, []]);
  });
});

describe('a terminating owner', () => {
  it.each([
    ['Orphan', ['child']],
    ['Foreground', []],
    ['Background', ['child']],
  ])('keeps its other finalizers in a %s deletion', async (propagationPolicy, remaining) => {
    const fixture = await openFixture();
    const { client } = fixture;
    const parent = await client.create(configMap('parent'));
    const owner = await client.create(configMap('owner', {}, { ...held, ...dependentOf(parent) }));
    const {
      ownerReferences: [reference],
    } = dependentOf(owner);
    await client.create(
      secret('child', { ownerReferences: [{ ...reference, blockOwnerDeletion: false }] }),
    );
    await client.delete(owner, { propagationPolicy });
    await fixture.settle(0);
    expect((await client.get(owner)).metadata).toMatchObject(held);
    expect(await fixture.names('secrets')).toEqual(remaining);

    const writes = beforeRequest('changeIfUnchanged', () => {});
    await client.delete(parent);
    await fixture.settle(0);
    expect(writes).not.toHaveBeenCalled();
  });

  it('collects a late dependent, and stops waiting for one that drops its references', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owner = await client.create(configMap('owner'));
    const child = await client.create(secret('child', dependentOf(owner)));
    intercept(fixture, ({ name, operation }) => {
      if (name === 'child' && operation === 'DELETE')
        throw new ApiError(403, 'Forbidden', 'denied');
    });
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    await client.create(
      secret('late', {
        ownerReferences: [{ ...child.metadata.ownerReferences[0], blockOwnerDeletion: false }],
      }),
    );
    await fixture.settle(0);
    expect([await fixture.names('configmaps'), await fixture.names('secrets')]).toEqual([
      ['owner'],
      ['child'],
    ]);
    await setMetadata(client, child, { ownerReferences: null });
    await fixture.settle(0);
    expect([await fixture.names('configmaps'), await fixture.names('secrets')]).toEqual([
      [],
      ['child'],
    ]);
  });

  it.each([1, 2, 4])('is deleted in the foreground in a cycle of %i objects', async (length) => {
    const fixture = await openFixture();
    const { client } = fixture;
    const chain = [await client.create(secret('0'))];
    while (chain.length < length)
      chain.push(await client.create(secret(`${chain.length}`, dependentOf(chain.at(-1)))));
    await setMetadata(client, chain[0], dependentOf(chain.at(-1)));
    await client.delete(chain[0], { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    expect([await fixture.names('secrets'), fixture.reports]).toEqual([[], []]);
  });

  it('waits for its dependents if only its own owners form a cycle or are stale', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const top = await client.create(configMap('top'));
    await setMetadata(client, top, dependentOf(top));
    const owner = await client.create(configMap('owner'));
    const child = await client.create(secret('child', dependentOf(owner)));
    await client.create(secret('leaf', { ...dependentOf(child), ...held }));
    fixture.stop();
    await setMetadata(
      client,
      owner,
      dependentOf(top, missing, secret('leaf', { uid: '2' }), widget('a', { uid: '3' })),
    );
    for (const object of [owner, child])
      await client.delete(object, { propagationPolicy: 'Foreground' });
    await fixture.restart();
    expect([await fixture.names('configmaps'), fixture.reports]).toEqual([['owner', 'top'], []]);
  });

  it('waits for a late cluster-scoped list only if it is cluster-scoped itself', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owners = [
      await client.create(configMap('owner')),
      await client.create(clusterRole('owner')),
    ];
    const release = fixture.delayList('storageclasses');
    await fixture.restart();
    for (const owner of owners) await client.delete(owner, { propagationPolicy: 'Orphan' });
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual([]);
    expect((await client.get(owners[1])).metadata.finalizers).toEqual(['orphan']);
    release();
    await fixture.settle(0);
    await expect(client.get(owners[1])).rejects.toMatchObject({ code: 404 });
  });

  it('waits for a child whose own dependents are unknown', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owner = await client.create(configMap('owner'));
    const child = await client.create(configMap('child', {}, dependentOf(owner)));
    await client.create(secret('leaf', { ...dependentOf(child), ...held }));
    fixture.undecryptable = 'secrets';
    await fixture.restart();
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    fixture.reloadKeys();
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual(['child', 'owner']);
  });

  it('waits for a blocking dependent that becomes unreadable during the decision', async () => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owner = await client.create(configMap('owner'));
    await client.delete(await client.create(secret('child', { ...dependentOf(owner), ...held })));
    let readCount = 0;
    // The first read is the child's own reconciliation.
    beforeRequest(
      'get',
      ({ name }) =>
        name === 'child' &&
        ++readCount === 2 &&
        fixture.writeKey('secrets/default/child', 'damaged'),
    );
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual(['owner']);
  });
});

describe('the deletion of a CRD', () => {
  it.each([
    ['listed', (fixture) => fixture.delayList('secrets')],
    [
      'decrypted',
      (fixture) => {
        fixture.undecryptable = 'secrets';
        return () => fixture.reloadKeys();
      },
    ],
    [
      'examined',
      () => {
        let release;
        const released = new Promise((resolve) => (release = resolve));
        beforeRequest('get', () => released);
        return release;
      },
    ],
  ])('waits until the dependents of its objects are %s', async (_, hide) => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    await client.create(secret('child', dependentOf(await client.create(widget('a')))));
    const reveal = hide(fixture);
    await fixture.restart();
    await client.delete(widgetCrd);
    await fixture.settle(0);
    expect((await client.get(widgetCrd)).metadata.finalizers).toHaveLength(1);
    expect(fixture.reports.join()).not.toContain('is incomplete');
    reveal();
    await fixture.settle();
    expect(await fixture.names('secrets')).toEqual([]);
    await expect(client.get(widgetCrd)).rejects.toMatchObject({ code: 404 });
  });

  it('keeps the dependents of an object with the finalizer orphan', async () => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    const owner = await client.create(widget('a', { finalizers: ['orphan'] }));
    const child = await client.create(secret('child', dependentOf(owner)));
    await client.delete(widgetCrd);
    await fixture.settle(0);
    expect((await client.get(child)).metadata).not.toHaveProperty('ownerReferences');
    await expect(client.get(widgetCrd)).rejects.toMatchObject({ code: 404 });
  });

  it("waits while the store fails a dependent's deletion", async () => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    await client.create(secret('child', dependentOf(await client.create(widget('a')))));
    beforeRequest('delete', () => Promise.reject(toApiError(new StoreError('timeout'))));
    await client.delete(widgetCrd);
    await fixture.settle(0);
    expect((await client.get(widgetCrd)).metadata.finalizers).toHaveLength(1);
  });

  it('is followed by the collection of objects of a new CRD with another scope', async () => {
    const fixture = await openWithWidgets();
    const { client } = fixture;
    await client.delete(widgetCrd);
    await fixture.settle(0);
    await client.create({ ...widgetCrd, spec: { ...widgetCrd.spec, scope: 'Cluster' } });
    await fixture.settle(0);
    const child = await client.create(widget('a', dependentOf(clusterRole('none', { uid: '1' }))));
    await fixture.settle(0);
    await expect(client.get(child)).rejects.toMatchObject({ code: 404 });
  });
});

describe('a Pod whose deletion was interrupted', () => {
  const deletion = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 };

  async function open() {
    const fixture = await openFixture();

    const store = (metadata) =>
      fixture.writeKey(
        'pods/default/a',
        JSON.stringify(pod('a', {}, { namespace: 'default', uid: '1', ...metadata })),
      );
    await store(deletion);
    await fixture.settle(0);
    return { fixture, store };
  }

  it('is removed by the next leader without the delay', async () => {
    const { fixture } = await open();
    await fixture.restart();
    expect(await fixture.names('pods')).toEqual([]);
  });

  it.each(['get', 'delete'])(
    "stays if it is restored just before the collector's %s",
    async (method) => {
      const { fixture, store } = await open();
      beforeRequest(method, () => store({}));
      await fixture.settle(5);
      expect([await fixture.names('pods'), fixture.reports]).toEqual([['a'], []]);
    },
  );

  it('causes no request once its own server has removed it', async () => {
    const { fixture } = await open();
    const reads = beforeRequest('get', () => {});
    await fixture.writeKey('pods/default/a');
    await fixture.settle(5);
    expect(reads).not.toHaveBeenCalled();
  });

  it('has one timer, which the end of the term cancels', () => {
    const [clock, term] = [new SteppedClock(), new AbortController()];
    const deletions = new InterruptedDeletions({ clock, signal: term.signal });
    for (const path of ['pods', 'pods', 'secrets'])
      deletions.onTerminating({ id: path, resource: { storage: { path } } }, deletion, false);
    expect(clock.timerCount).toBe(1);
    term.abort();
    expect(clock.timerCount).toBe(0);
  });
});

it.each([
  ['Namespace', [], 'Orphan', ['child']],
  ['Namespace', ['orphan'], undefined, ['child']],
  ['Namespace', ['orphan'], 'Background', []],
  ['Namespace', [], 'Foreground', []],
  ['CRD', [], 'Orphan', ['child']],
  ['CRD', ['orphan'], 'Background', ['child']],
  ['CRD', ['orphan'], 'Foreground', ['child']],
  ['CRD', [], 'Foreground', []],
])(
  'the deletion of a %s with the finalizers %j and the policy %s leaves the dependents %j',
  async (kind, finalizers, propagationPolicy, remaining) => {
    const fixture = await openFixture();
    const { client } = fixture;
    const owner = await client.create(kind === 'CRD' ? widgetCrd : namespace('owner'));
    await setMetadata(client, owner, { finalizers });
    await client.create(secret('child', dependentOf(owner)));
    await client.delete(owner, { propagationPolicy });
    await fixture.settle();
    expect(await fixture.names('secrets')).toEqual(remaining);
    await expect(client.get(owner)).rejects.toMatchObject({ code: 404 });
  },
);

it("a second deletion does not cancel the orphaning of a namespace's dependents", async () => {
  const fixture = await openFixture();
  const owner = await fixture.client.create(namespace('owner'));
  await fixture.client.create(secret('child', dependentOf(owner)));
  fixture.stop();
  for (const propagationPolicy of ['Orphan', 'Background'])
    await fixture.client.delete(owner, { propagationPolicy });
  await fixture.restart();
  expect(await fixture.names('secrets')).toEqual(['child']);
});

describe('the foreground deletion of an owner with another finalizer', () => {
  async function deleteOwner(fixture, dependentCount) {
    const { client } = fixture;
    const owner = await client.create(configMap('owner', {}, held));
    const ownerReferences = [
      { ...dependentOf(owner).ownerReferences[0], blockOwnerDeletion: false },
    ];
    for (let index = 0; index < dependentCount; index++)
      await client.create(secret(`${index}`, { ownerReferences }));
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(0);
    return [(await client.get(owner)).metadata.finalizers, await fixture.names('secrets')];
  }

  it('deletes more non-blocking dependents than the queue has workers', async () => {
    expect(await deleteOwner(await openFixture(), 200)).toEqual([held.finalizers, []]);
  });

  it('deletes a non-blocking dependent that changes, and does not wait for a denied one', async () => {
    const fixture = await openFixture();
    const labels = ['a', 'b', 'c'];
    beforeRequest('delete', async ({ name }) => {
      if (name === '0') throw new ApiError(403, 'Forbidden', 'denied');
      if (labels.length > 0)
        await setMetadata(fixture.client, secret(name), { labels: { step: labels.pop() } });
    });
    expect(await deleteOwner(fixture, 2)).toEqual([held.finalizers, ['0']]);
  });
});

it('records an Event for each reference to an owner in another namespace, and for no other', async () => {
  const fixture = await openFixture();
  const { client } = fixture;
  await client.create(namespace('other'));
  const owner = await client.create(configMap('none', {}, { namespace: 'other' }));
  await client.create(secret('copy', dependentOf(owner)));
  await client.create(secret('stale', dependentOf(missing)));
  await client.create(clusterRole('role', dependentOf(owner)));
  await fixture.settle(0);
  const message = (scope) =>
    `ownerRef [v1/ConfigMap, namespace: ${scope}, name: none, uid: ${owner.metadata.uid}] does not exist in namespace "${scope}"`;
  expect(await fixture.names('secrets')).toEqual([]);
  expect(await fixture.events()).toEqual([
    `Warning OwnerRefInvalidNamespace copy: ${message('default')}`,
    `Warning OwnerRefInvalidNamespace role: ${message('')}`,
  ]);
});

it("collects a dependent that names its owner's kind in lower case, once that is served", async () => {
  const fixture = await openFixture();
  await fixture.client.create(
    secret('a', dependentOf({ ...widget('none', { uid: '1' }), kind: 'widget' })),
  );
  await fixture.settle(0);
  await fixture.client.create(widgetCrd);
  await fixture.settle(0);
  expect(await fixture.names('secrets')).toEqual([]);
});

describe('overlapping deletions in a chain whose last object has a finalizer', () => {
  async function open() {
    const fixture = await openFixture();
    const { client } = fixture;
    const a = await client.create(secret('a'));
    const b = await client.create(secret('b', dependentOf(a)));
    const c = await client.create(secret('c', dependentOf(b)));
    await client.create(secret('d', { ...dependentOf(c), ...held }));
    async function deleteInForeground(...objects) {
      for (const object of objects) {
        await client.delete(object, { propagationPolicy: 'Foreground' });
        await fixture.settle(0);
      }
      return fixture.names('secrets');
    }
    return { fixture, client, a, b, c, deleteInForeground };
  }

  it('do not wait for an object whose dependent was already in foreground deletion', async () => {
    const { a, c, deleteInForeground } = await open();
    expect(await deleteInForeground(c, a)).toEqual(['b', 'c', 'd']);
  });

  it('wait in a cycle in which one reference does not block', async () => {
    const { client, a, b, c, deleteInForeground } = await open();
    await deleteInForeground(c, b, a);
    const ownerReferences = [{ ...dependentOf(c).ownerReferences[0], blockOwnerDeletion: false }];
    await setMetadata(client, a, { ownerReferences });
    expect(await deleteInForeground(a)).toEqual(['a', 'b', 'c', 'd']);
  });

  it('end in a cycle whose objects all wait for each other', async () => {
    const { fixture, client, a, b, deleteInForeground } = await open();
    fixture.stop();
    await setMetadata(client, a, dependentOf(b));
    await deleteInForeground(a, b);
    await fixture.restart();
    expect(await fixture.names('secrets')).toEqual(['b', 'c', 'd']);
  });
});

it('the deletion of a namespace ends the foreground deletions in it', async () => {
  const fixture = await openFixture();
  const { client } = fixture;
  await client.create(namespace('shop'));
  const owner = await client.create(secret('owner', { namespace: 'shop' }));
  await client.create(secret('child', { namespace: 'shop', ...dependentOf(owner), ...held }));
  await client.delete(owner, { propagationPolicy: 'Foreground' });
  await client.delete(namespace('shop'));
  await fixture.settle(0);
  await expect(client.get(owner)).rejects.toMatchObject({ code: 404 });
});
