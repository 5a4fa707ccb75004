// Checks that informers keep working across store outages.
import { setImmediate as turn } from 'node:timers/promises';
import { startControllers } from '../../../controllers/registry.ts';
import { startInformer } from '../../../apiserver/storage/informer.ts';
import type { Op } from '../../../store/index.ts';
import { collectGarbage } from '../../support/garbage.ts';
import { StoreOutage } from '../../support/stores/interrupted-store.ts';
import { CrdFixture, crd, crdResource } from '../../controllers/crd-fixture.ts';
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';

let fixture: CrdFixture;
let interruption: StoreOutage;
beforeEach(async () => {
  interruption = new StoreOutage();
  fixture = await new CrdFixture(undefined, interruption.decorate).open();
});
afterEach(() => fixture.close());

const maps = { resource: 'configmaps' };
const make = (name: string): Promise<unknown> =>
  fixture.create({ ...maps, body: { metadata: { name } } });

const keyOf = (name: string): Uint8Array => Buffer.from(`/registry/configmaps/default/${name}`);
const deletion = (name: string): Op => ({ type: 'delete', key: keyOf(name) });
const creation = (name: string): Op => {
  const metadata = { name, namespace: 'default', uid: `another-${name}` };
  const value = JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata });
  return { type: 'put', key: keyOf(name), value: Buffer.from(value) };
};

async function until(isDone: () => boolean): Promise<void> {
  for (let turns = 0; turns < 2_000 && !isDone(); turns++) {
    fixture.clock.advance(100);
    await turn();
  }
  expect(isDone()).toBe(true);
}

/** Keeps the store unavailable until every retry loop has failed several times. */
async function interrupt(): Promise<void> {
  interruption.begin();
  const before = interruption.failedCalls;
  await until(() => interruption.failedCalls > before + 20);
  interruption.end();
  let seen = false;
  void fixture.settle().then(() => (seen = true));
  await until(() => seen);
}

describe('an informer', () => {
  const recordEvents = (): string[] => {
    const events: string[] = [];
    startInformer({
      cache: () => fixture.deps.caches.for(fixture.resource(maps)),
      clock: fixture.clock,
      signal: fixture.signal,
      onChange: ({ path, before, after }) => {
        const verb = before === undefined ? 'new' : after === undefined ? 'gone' : 'changed';
        events.push(`${verb} ${path.slice('default/'.length)}`);
      },
    });
    return events;
  };

  it('does not retain an object of its initial list after its deletion', async () => {
    for (const name of ['a', 'b']) await make(name);
    const events = recordEvents();
    await until(() => events.length === 2);
    const cache = fixture.deps.caches.for(fixture.resource(maps));
    const entry = new WeakRef(cache.at('default/a'));
    for (const name of ['a', 'b']) await fixture.request('delete', { ...maps, name });
    await until(() => events.length === 4);
    cache.dropHistory(cache.revision);
    await collectGarbage();
    expect(entry.deref()).toBeUndefined();
  });

  it('reports existing objects and then every change', async () => {
    await make('a');
    const events = recordEvents();
    await until(() => events.length === 1);
    await make('b');
    await fixture.request('delete', { ...maps, name: 'a' });
    await fixture.settle();
    expect(events).toEqual(['new a', 'new b', 'gone a']);
  });

  it('skips a stored value that is not an object, as do all controllers', async () => {
    await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
    const events = recordEvents();
    for (const [index, value] of ['garbage', '[]', '', '"ownerReferences"'].entries()) {
      const key = keyOf(`bad${index}`);
      const success: Op[] = [{ type: 'put', key, value: Buffer.from(value) }];
      await fixture.store.txn({ compare: [], success, failure: [] });
      await make(`good${index}`);
      await fixture.settle();
      expect(events.at(-1)).toBe(`new good${index}`);
    }
  });

  it.each(['before', 'after'])(
    'continues past an object that a controller cannot process, written %s startup',
    async (when) => {
      const start = (): Promise<void> =>
        startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
      if (when === 'after') await start();
      const events = recordEvents();
      const value = Buffer.from('{"metadata":{"ownerReferences":1}}');
      const success: Op[] = [{ type: 'put', key: keyOf('bad'), value }];
      await fixture.store.txn({ compare: [], success, failure: [] });
      if (when === 'before') await until(() => events.length > 0);
      const isStarted = when === 'before' ? start() : undefined;
      const missingOwner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'nobody', uid: 'nobody' };
      const metadata = { name: 'orphan', ownerReferences: [missingOwner] };
      await fixture.create({ ...maps, body: { metadata } });
      await until(() => events.includes('gone orphan'));
      await isStarted;
      expect(events).toEqual(['new bad', 'new orphan', 'gone orphan']);
    },
  );

  it('reports only the differences after an outage', async () => {
    for (const name of ['same', 'gone', 'again']) await make(name);
    const events = recordEvents();
    await until(() => events.length === 3);
    events.length = 0;
    interruption.begin();
    const success = [deletion('gone'), creation('again'), creation('late')];
    await interruption.underlying.txn({ compare: [], success, failure: [] });
    await interrupt();
    await until(() => events.length === 4);
    expect(events).toEqual(['gone gone', 'gone again', 'new again', 'new late']);
  });
});

describe('after a store outage', () => {
  it('a new CRD is established and served', async () => {
    await interrupt();
    await fixture.create({ ...crdResource, body: crd() });
    await until(() => fixture.deps.resources.find('example.com', 'v1', 'widgets') !== undefined);
  });
});
