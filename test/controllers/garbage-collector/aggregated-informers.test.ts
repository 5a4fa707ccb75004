// Tests garbage collection with a model of an extension server that stores Widgets.
import { EventEmitter, on } from 'node:events';
import { expect, it } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { configMap } from '../../support/objects.js';
import { dependentOf, secret, widget } from '../../support/owners.js';
import { openFixture } from '../restart-fixture.js';

const resource = {
  isAggregated: true,
  group: 'example.com',
  version: 'v1',
  plural: 'widgets',
  kind: 'Widget',
  scope: 'Namespaced',
  verbs: ['get', 'list', 'watch', 'patch', 'delete'],
};

class ExtensionModel extends EventEmitter {
  readonly objects = new Map();
  state = { resources: [resource], unavailable: [], listCode: 200 };
  #revision = 0;

  resources = () => this.state.resources;
  unavailable = () => this.state.unavailable;

  setState(state) {
    this.state = { resources: [resource], unavailable: [], listCode: 200, ...state };
    this.emit('change');
  }

  onChange(listener) {
    this.on('change', listener);
    return () => this.off('change', listener);
  }

  put(object) {
    const { name } = object.metadata;
    const resourceVersion = String(++this.#revision);
    Object.assign(object.metadata, { namespace: 'default', uid: name, resourceVersion });
    this.objects.set(name, object);
    this.emit('event', { type: 'MODIFIED', object });
    return object;
  }

  remove(name) {
    this.emit('event', { type: 'DELETED', object: this.objects.get(name) });
    this.objects.delete(name);
  }

  /** Ends the watches, so that they miss later changes. */
  expireWatches() {
    this.emit('event', { type: 'ERROR' });
  }

  client = (_user, signal) => ({
    get: async ({ name }) => {
      if (!this.objects.has(name)) throw new ApiError(404, 'NotFound', name);
      return structuredClone(this.objects.get(name));
    },
    list: async () => {
      if (this.state.listCode !== 200) throw new ApiError(this.state.listCode, '', 'no list');
      return { items: [...this.objects.values()], resourceVersion: String(this.#revision) };
    },
    watch: () => this.#watch(signal),
    delete: async ({ name }) => this.remove(name),
    updateMetadata: async (_ref, object) => void this.put(object),
  });

  async *#watch(signal) {
    for await (const [event] of on(this, 'event', { signal })) yield event;
  }
}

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
  await fixture.settle(8);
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
