// Tests the garbage collector's rules of safety. `settle(0)` shows that a step needs no timer.
import { describe, expect, it, jest } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { configMap, namespace, pod } from '../../support/objects.js';
import { dependentOf, held, secret, serving, widget, widgetCrd } from '../../support/owners.js';
import { openFixture } from '../restart-fixture.js';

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
