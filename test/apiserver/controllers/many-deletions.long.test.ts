// Bulk deletions run with bounded concurrency and in a single pass over the objects.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { startControllers } from '../../../apiserver/controllers/registry.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { parallelMax, Slices } from '../../../runtime/scheduler/work-budget.js';
import type { KeyValueStore } from '../../../store/index.js';
import { distant } from '../../support/distant-store.js';
import { CustomDesk, definition, definitions } from './definitions.js';

const maps = { resource: 'configmaps', namespace: 'full' };
const count = 130;
/** Sequential deletions would take 20 event-loop iterations each because of the store latency. */
const turnsMax = count * 5;

let desk: CustomDesk;
let underWay = 0;
let mostUnderWay = 0;
let reads = 0;

const watched = (store: KeyValueStore): KeyValueStore => {
  const far = distant(store);
  return {
    ...far,
    range: (query) => {
      reads += 1;
      return far.range(query);
    },
    txn: async (txn) => {
      underWay += 1;
      mostUnderWay = Math.max(mostUnderWay, underWay);
      try {
        return await far.txn(txn);
      } finally {
        underWay -= 1;
      }
    },
  };
};

beforeEach(async () => {
  desk = await new CustomDesk(undefined, watched).open();
  await startControllers({ rest: desk.deps, signal: desk.signal });
  const body = { metadata: { name: 'full' }, spec: { finalizers: ['kubernetes'] } };
  await desk.create({ resource: 'namespaces', body });
});
afterEach(() => desk.close());

async function fill(more: object = {}): Promise<void> {
  const make = (index: number): Promise<KubeObject> =>
    desk.create({ ...maps, body: { metadata: { name: `m${index}`, ...more } } });
  await Promise.all(Array.from({ length: count }, (_, index) => make(index)));
  mostUnderWay = 0;
  reads = 0;
}

async function turnsUntil(isDone: () => boolean): Promise<number> {
  for (let turns = 0; ; turns++) {
    if (isDone() || turns > turnsMax) return turns;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const isEmpty = (): boolean => desk.deps.caches.for(desk.resource(maps)).all('full').length === 0;

/** Allows for a few concurrent writes to the owner or namespace itself. */
function expectBounded(): void {
  expect(mostUnderWay).toBeGreaterThan(parallelMax / 2);
  expect(mostUnderWay).toBeLessThan(parallelMax + 5);
  expect(reads).toBeLessThan(count * 5);
}

describe('objects are deleted concurrently', () => {
  it('with their namespace', async () => {
    await fill();
    await desk.ask('delete', { resource: 'namespaces', name: 'full' });
    expect(await turnsUntil(isEmpty)).toBeLessThan(turnsMax);
    expectBounded();
  });

  it('when the namespace contains an undecodable value', async () => {
    const key = Buffer.from('/registry/configmaps/full/garbage');
    const value = Buffer.from('garbage');
    await desk.store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
    await desk.ask('delete', { resource: 'namespaces', name: 'full' });
    const isGone = (): boolean =>
      desk.deps.caches.for(desk.resource({ resource: 'namespaces' })).at('full') === undefined;
    expect(await turnsUntil(isGone)).toBeLessThan(turnsMax);
    expect((await desk.store.range({ key })).count).toBe(0);
  });

  it('as a collection', async () => {
    await fill();
    const deleting = desk.handle('deletecollection', maps);
    expect(await turnsUntil(isEmpty)).toBeLessThan(turnsMax);
    await deleting;
    expectBounded();
  });

  it.each(['Background', 'Foreground', 'Orphan'])('after their owner (%s)', async (policy) => {
    const owner = await desk.create({ ...maps, body: { metadata: { name: 'owner' } } });
    const { name, uid } = owner.metadata;
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name, uid, blockOwnerDeletion: true };
    await fill({ ownerReferences: [reference] });
    const query = `propagationPolicy=${policy}`;
    await desk.ask('delete', { ...maps, name: 'owner', query });
    const left = (): KubeObject[] =>
      desk.deps.caches
        .for(desk.resource(maps))
        .all('full')
        .map((entry) => entry.parse());
    const isDone = (): boolean =>
      left().every(
        ({ metadata }) => metadata.ownerReferences === undefined && metadata.name !== name,
      );
    expect(await turnsUntil(isDone)).toBeLessThan(turnsMax);
    expect(left()).toHaveLength(policy === 'Orphan' ? count : 0);
    expectBounded();
  });

  it('with their CRD', async () => {
    await desk.define(definition());
    const widgets = Array.from({ length: count }, (_, index) => desk.widget(`w${index}`));
    await Promise.all(widgets.map((widget) => desk.create(widget)));
    mostUnderWay = 0;
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    const isGone = (): boolean =>
      desk.deps.catalog.find('example.com', 'v1', 'widgets') === undefined;
    expect(await turnsUntil(isGone)).toBeLessThan(turnsMax);
    expect(mostUnderWay).toBeLessThan(parallelMax + 5);
  });
});

describe('the work budget', () => {
  it('limits the bytes processed per event-loop iteration across all callers', async () => {
    const slices = new Slices();
    let taken = 0;
    const take = async (): Promise<void> => {
      await slices.step(400_000);
      taken += 1;
    };
    const all = Promise.all(Array.from({ length: 12 }, take));
    const seen: number[] = [];
    while (taken < 12) {
      await new Promise((resolve) => setImmediate(resolve));
      seen.push(taken);
    }
    await all;
    expect(seen).toEqual([6, 9, 12]);
  });
});
