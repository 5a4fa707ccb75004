// Bulk deletions run with bounded concurrency and in a single pass over the objects.
import { startControllers } from '../../controllers/registry.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { KeyValueStore } from '../../store/index.ts';
import { withStoreLatency } from '../support/stores/store-latency.ts';
import { CrdFixture, crd, crdResource } from './crd-fixture.ts';
import { defaultConcurrency } from '../../runtime/concurrency/in-parallel.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';

const maps = { resource: 'configmaps', namespace: 'full' };
const count = 130;
/** Sequential deletions would take 20 event-loop iterations each because of the store latency. */
const maxIterations = count * 5;

let fixture: CrdFixture;
let inFlight = 0;
let peakInFlight = 0;
let reads = 0;

const instrumentStore = (store: KeyValueStore): KeyValueStore => {
  const far = withStoreLatency(store);
  return {
    ...far,
    range: (query) => {
      reads += 1;
      return far.range(query);
    },
    txn: async (txn) => {
      inFlight += 1;
      peakInFlight = Math.max(peakInFlight, inFlight);
      try {
        return await far.txn(txn);
      } finally {
        inFlight -= 1;
      }
    },
  };
};

beforeEach(async () => {
  fixture = await new CrdFixture(undefined, instrumentStore).open();
  await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
  const body = { metadata: { name: 'full' }, spec: { finalizers: ['kubernetes'] } };
  await fixture.create({ resource: 'namespaces', body });
});
afterEach(() => fixture.close());

async function fill(more: object = {}): Promise<void> {
  const make = (index: number): Promise<KubeObject> =>
    fixture.create({ ...maps, body: { metadata: { name: `m${index}`, ...more } } });
  await Promise.all(Array.from({ length: count }, (_, index) => make(index)));
  peakInFlight = 0;
  reads = 0;
}

async function iterationsUntil(isDone: () => boolean): Promise<number> {
  for (let iterations = 0; ; iterations++) {
    if (isDone() || iterations > maxIterations) return iterations;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const isEmpty = (): boolean =>
  fixture.deps.caches.for(fixture.resource(maps)).all('full').length === 0;

/** Allows for a few concurrent writes to the owner or namespace itself. */
function expectBounded(): void {
  expect(peakInFlight).toBeGreaterThan(defaultConcurrency / 2);
  expect(peakInFlight).toBeLessThan(defaultConcurrency + 5);
  expect(reads).toBeLessThan(count * 5);
}

describe('objects are deleted concurrently', () => {
  it('with their namespace', async () => {
    await fill();
    await fixture.request('delete', { resource: 'namespaces', name: 'full' });
    expect(await iterationsUntil(isEmpty)).toBeLessThan(maxIterations);
    expectBounded();
  });

  it('as a collection', async () => {
    await fill();
    const deleting = fixture.handle('deletecollection', maps);
    expect(await iterationsUntil(isEmpty)).toBeLessThan(maxIterations);
    await deleting;
    expectBounded();
  });

  it.each(['Background', 'Foreground', 'Orphan'])('after their owner (%s)', async (policy) => {
    const owner = await fixture.create({ ...maps, body: { metadata: { name: 'owner' } } });
    const { name, uid } = owner.metadata;
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name, uid, blockOwnerDeletion: true };
    await fill({ ownerReferences: [reference] });
    const query = `propagationPolicy=${policy}`;
    await fixture.request('delete', { ...maps, name: 'owner', query });
    const left = (): KubeObject[] =>
      fixture.deps.caches
        .for(fixture.resource(maps))
        .all('full')
        .map((entry) => entry.parse());
    const isDone = (): boolean =>
      left().every(
        ({ metadata }) => metadata.ownerReferences === undefined && metadata.name !== name,
      );
    expect(await iterationsUntil(isDone)).toBeLessThan(maxIterations);
    expect(left()).toHaveLength(policy === 'Orphan' ? count : 0);
    expectBounded();
  });

  it('with their CRD', async () => {
    await fixture.createCrd(crd());
    const widgets = Array.from({ length: count }, (_, index) => fixture.widget(`w${index}`));
    await Promise.all(widgets.map((widget) => fixture.create(widget)));
    peakInFlight = 0;
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    const isGone = (): boolean =>
      fixture.deps.resources.find('example.com', 'v1', 'widgets') === undefined;
    expect(await iterationsUntil(isGone)).toBeLessThan(maxIterations);
    expect(peakInFlight).toBeLessThan(defaultConcurrency + 5);
  });
});
