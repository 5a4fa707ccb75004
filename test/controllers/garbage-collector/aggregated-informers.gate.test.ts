// Tests garbage collection with a model of an extension server that stores Widgets.
import { AggregatedInformers } from '../../../controllers/garbage-collector/aggregated-informers.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { configMap } from '../../support/objects/objects.ts';
import { dependentOf, secret, widget } from '../../support/objects/owners.ts';
import { openFixture } from '../restart-fixture.ts';
import { ExtensionModel, resource } from './extension-model.ts';

async function open(state = {}) {
  const server = new ExtensionModel();
  server.setState(state);
  const fixture = await openFixture({ aggregatedApis: server });
  const owner = await fixture.client.create(configMap('owner'));
  return { server, fixture, owner, client: fixture.client };
}

it.each([
  ['has not answered', { resources: [], unavailable: ['example.com/v1'] }],
  ['has not listed', { listCode: 503 }],
  ['has not listed widgets', { listCode: 404 }],
])('delays only the orphan deletion while an extension server %s', async (reason, state) => {
  const { server, fixture, owner, client } = await open(state);
  server.put(widget('kept', dependentOf(owner)));
  await client.create(secret('collected', dependentOf(configMap('none', {}, { uid: '1' }))));
  await client.delete(owner, { propagationPolicy: 'Orphan' });
  await fixture.settle(40);
  expect(await fixture.events()).toEqual([
    expect.stringMatching(`^Warning DependentsUnknown owner: .*${reason}`),
  ]);
  expect(await fixture.names('configmaps')).toEqual(['owner']);
  expect(await fixture.names('secrets')).toEqual([]);
  expect(fixture.reports).toEqual([expect.stringContaining(reason)]);
  server.setState({});
  await fixture.settle(1);
  expect(await fixture.names('configmaps')).toEqual([]);
  expect(server.objects.get('kept').metadata).not.toHaveProperty('ownerReferences');
});

it.each([
  [
    'a metrics API',
    { resources: [], unavailable: ['metrics.k8s.io/v1beta1', 'custom.metrics.k8s.io/v1beta2'] },
  ],
  [
    'a read-only API',
    { resources: [{ ...resource, verbs: ['list'] }], unavailable: ['example.com/v1'] },
  ],
  ['a cluster-scoped resource', { resources: [{ ...resource, scope: 'Cluster' }], listCode: 503 }],
  ['a resource that does not serve its announced list', { listCode: 405 }],
])('does not delay an orphan deletion for %s', async (_, state) => {
  const { fixture, owner, client } = await open(state);
  await client.delete(owner, { propagationPolicy: 'Orphan' });
  await fixture.settle(0);
  expect(await fixture.names('configmaps')).toEqual([]);
});

it.each([
  ['Orphan', ['a', 'b']],
  ['Foreground', []],
  ['Background', []],
])(
  'applies the policy %s to a dependent that the watch missed',
  async (propagationPolicy, kept) => {
    const { server, fixture, owner, client } = await open();
    server.put(widget('a', dependentOf(owner)));
    server.expireWatches();
    server.put(widget('b', dependentOf(owner)));
    await client.delete(owner, { propagationPolicy });
    await fixture.settle();
    expect(await fixture.names('configmaps')).toEqual([]);
    expect([...server.objects.keys()]).toEqual(kept);
  },
);

const down = { unavailable: ['example.com/v1'], listCode: 503 };
const uninstalled = { ...down, uninstalled: ['example.com/v1'] };

describe.each([
  ['has never answered', []],
  ['has answered before', [resource]],
])('an extension server that %s', (_, resources) => {
  it.each(['Orphan', 'Foreground'])(
    'delays no %s deletion without its Service',
    async (propagationPolicy) => {
      const { fixture, owner, client } = await open({ ...uninstalled, resources });
      await client.delete(owner, { propagationPolicy });
      await fixture.settle(0);
      expect([await fixture.names('configmaps'), await fixture.events()]).toEqual([[], []]);
    },
  );

  it('delays a foreground deletion by 30 seconds, and loses its dependent later', async () => {
    const { server, fixture, owner, client } = await open({ resources });
    server.put(widget('a', dependentOf(owner)));
    await client.create(secret('child', dependentOf(owner)));
    await client.create(secret('shared', dependentOf(owner, server.put(widget('other')))));
    await fixture.settle(0);
    server.setState({ ...down, resources });
    await client.delete(owner, { propagationPolicy: 'Foreground' });
    await fixture.settle(29);
    expect(await fixture.names('configmaps')).toEqual(['owner']);
    await fixture.settle(1);
    expect([await fixture.names('configmaps'), await fixture.names('secrets')]).toEqual([
      [],
      ['shared'],
    ]);
    server.setState({});
    await fixture.settle(30);
    expect([...server.objects.keys()]).toEqual(['other']);
  });
});

it.each([
  ['Foreground', [], []],
  ['Orphan', ['owner'], ['a']],
])(
  'a %s deletion with a known dependent in an uninstalled server leaves %j',
  async (propagationPolicy, waiting, kept) => {
    const { server, fixture, owner, client } = await open();
    server.put(widget('a', dependentOf(owner)));
    await fixture.settle(0);
    server.setState(uninstalled);
    await client.delete(owner, { propagationPolicy });
    await fixture.settle(0);
    expect(await fixture.names('configmaps')).toEqual(waiting);
    server.setState({});
    await fixture.settle();
    expect([await fixture.names('configmaps'), [...server.objects.keys()]]).toEqual([[], kept]);
  },
);

it('collects the dependents of a deleted Widget, but not those of a removed APIService', async () => {
  const { server, fixture, client } = await open();
  for (const name of ['a', 'b'])
    await client.create(secret(name, dependentOf(server.put(widget(name)))));
  await fixture.settle(0);
  server.remove('a');
  await fixture.settle(0);
  server.setState({ resources: [] });
  await fixture.settle();
  expect(await fixture.names('secrets')).toEqual(['b']);
});

it('finishes the foreground deletion of an APIService whose backend does not answer', async () => {
  const { fixture, client } = await open({ resources: [], unavailable: ['example.com/v1'] });
  const apiService = await client.create({
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1.example.com' },
    spec: { group: 'example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 },
  });
  await client.delete(apiService, { propagationPolicy: 'Foreground' });
  await fixture.settle(0);
  await expect(client.get(apiService)).rejects.toMatchObject({ code: 404 });
});

it("removes an aggregated owner's finalizer, and an aggregated dependent's stale reference", async () => {
  const { server, fixture, owner, client } = await open();
  const parent = server.put(widget('parent'));
  const child = await client.create(secret('child', dependentOf(parent)));
  server.put(widget('shared', dependentOf(owner, secret('none', { uid: '1' }))));
  server.put(
    widget('parent', { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['orphan'] }),
  );
  await fixture.settle(0);
  expect(server.objects.get('parent').metadata).not.toHaveProperty('finalizers');
  expect(server.objects.get('shared').metadata).toMatchObject(dependentOf(owner));
  expect((await client.get(child)).metadata).not.toHaveProperty('ownerReferences');
});

describe('AggregatedInformers', () => {
  async function start(state = {}) {
    const server = new ExtensionModel();
    server.setState(state);
    for (const name of ['a', 'b', 'c']) server.put(widget(name));
    const clock = new SteppedClock();
    const term = new AbortController();
    onTestFinished(() => term.abort());
    const events = [];
    const record =
      (type) =>
      ({ version }, { metadata }) =>
        events.push(`${type} ${version} ${metadata.name}`);
    const onKnown = (resources) => events.push(`known ${resources.length}`);
    const informers = new AggregatedInformers({
      apis: server,
      clock,
      signal: term.signal,
      onUpsert: record('put'),
      onDelete: record('delete'),
      onKnown,
    });
    /** Returns the events since the last call. */
    async function settle(ms = 0) {
      for (const step of [0, ms, 0, 0, 0, 0]) await clock.settle(step);
      return events.splice(0);
    }
    informers.start();
    await settle();
    const stateFor = (namespace) =>
      informers.findUnseen({ resource: { group: '' }, namespace }).state;
    return { server, clock, term, settle, stateFor };
  }

  it('reports only what has changed while the watch was down, and is unknown until then', async () => {
    const { server, settle, stateFor } = await start();
    server.expireWatches();
    server.remove('a');
    server.put(widget('b'));
    server.put(widget('d'));
    expect([await settle(999), stateFor('default')]).toEqual([[], 'unknown']);
    expect(await settle(1)).toEqual(['delete v1 a', 'put v1 b', 'put v1 d', 'known 1']);
    expect(stateFor('default')).toBe('absent');
  });

  it('ignores bookmarks, and keeps its watch when another API changes', async () => {
    const { server, settle } = await start();
    server.emit('event', { type: 'BOOKMARK', object: widget('') });
    server.setState({});
    expect(await settle()).toEqual(['known 1']);
  });

  it('forgets the objects of a removed resource, and lists them once when it returns', async () => {
    const { server, settle } = await start();
    server.remove('a');
    expect(await settle()).toEqual(['delete v1 a']);
    server.put(widget('b'));
    server.setState({ resources: [] });
    expect(await settle()).toEqual(['delete v1 b', 'delete v1 c', 'known 0']);
    server.setState({ resources: [{ ...resource, version: 'v2' }] });
    expect(await settle(1000)).toEqual(['known 1', 'put v2 b', 'put v2 c', 'known 1']);
  });

  it('leaves no watch, listener or timer after the term', async () => {
    const { server, clock, term, settle } = await start();
    term.abort();
    await settle();
    expect([server.eventNames(), clock.timerCount]).toEqual([[], 0]);
  });

  it.each([
    [{ unavailable: ['example.com/v2'] }, 'unknown'],
    [{ unavailable: ['other.metrics.k8s.io/v1'] }, 'unknown'],
    [{ unavailable: ['external.metrics.k8s.io/v1'] }, 'absent'],
    [
      { resources: [resource, { ...resource, version: 'v2' }], unavailable: ['example.com/v2'] },
      'absent',
    ],
    [{ resources: [{ ...resource, scope: 'Cluster' }], listCode: 503 }, 'unknown'],
    [{ resources: [{ ...resource, verbs: ['list', 'watch'] }], listCode: 503 }, 'absent'],
  ])('with %j, finds further dependents of a cluster-scoped owner %s', async (state, result) => {
    expect((await start(state)).stateFor(undefined)).toBe(result);
  });
});
