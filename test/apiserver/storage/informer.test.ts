// Checks that informers keep working across store outages.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { setImmediate as turn } from 'node:timers/promises';
import { startControllers } from '../../../apiserver/controllers/registry.js';
import { inform } from '../../../apiserver/storage/informer.js';
import type { Op } from '../../../store/index.js';
import { Interruption } from '../../support/interrupted-store.js';
import { CustomDesk, definition, definitions } from '../controllers/definitions.js';

let desk: CustomDesk;
let interruption: Interruption;
beforeEach(async () => {
  interruption = new Interruption();
  desk = await new CustomDesk(undefined, interruption.around).open();
});
afterEach(() => desk.close());

const maps = { resource: 'configmaps' };
const make = (name: string): Promise<unknown> =>
  desk.create({ ...maps, body: { metadata: { name } } });

const keyOf = (name: string): Uint8Array => Buffer.from(`/registry/configmaps/default/${name}`);
const deletion = (name: string): Op => ({ type: 'delete', key: keyOf(name) });
const creation = (name: string): Op => {
  const metadata = { name, namespace: 'default', uid: `another-${name}` };
  const value = JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata });
  return { type: 'put', key: keyOf(name), value: Buffer.from(value) };
};

async function until(isDone: () => boolean): Promise<void> {
  for (let turns = 0; turns < 2_000 && !isDone(); turns++) {
    desk.clock.advance(100);
    await turn();
  }
  expect(isDone()).toBe(true);
}

/** Keeps the store unavailable until every retry loop has failed several times. */
async function interrupt(): Promise<void> {
  interruption.begin();
  const before = interruption.refused;
  await until(() => interruption.refused > before + 20);
  interruption.end();
  let seen = false;
  void desk.settle().then(() => (seen = true));
  await until(() => seen);
}

describe('an informer', () => {
  const follow = (): string[] => {
    const told: string[] = [];
    inform({
      cache: () => desk.deps.caches.for(desk.resource(maps)),
      clock: desk.clock,
      signal: desk.signal,
      tell: ({ path, before, after }) => {
        const verb = before === undefined ? 'new' : after === undefined ? 'gone' : 'changed';
        told.push(`${verb} ${path.slice('default/'.length)}`);
      },
    });
    return told;
  };

  it('reports existing objects and then every change', async () => {
    await make('a');
    const told = follow();
    await until(() => told.length === 1);
    await make('b');
    await desk.ask('delete', { ...maps, name: 'a' });
    await desk.settle();
    expect(told).toEqual(['new a', 'new b', 'gone a']);
  });

  it('skips a stored value that is not an object, as do all controllers', async () => {
    await startControllers({ rest: desk.deps, signal: desk.signal });
    const told = follow();
    for (const [index, value] of ['garbage', '[]', '', '"ownerReferences"'].entries()) {
      const key = keyOf(`bad${index}`);
      const success: Op[] = [{ type: 'put', key, value: Buffer.from(value) }];
      await desk.store.txn({ compare: [], success, failure: [] });
      await make(`good${index}`);
      await desk.settle();
      expect(told.at(-1)).toBe(`new good${index}`);
    }
  });

  it.each(['before', 'after'])(
    'continues past an object that a controller cannot process, written %s startup',
    async (when) => {
      const start = (): Promise<void> => startControllers({ rest: desk.deps, signal: desk.signal });
      if (when === 'after') await start();
      const told = follow();
      const value = Buffer.from('{"metadata":{"ownerReferences":1}}');
      const success: Op[] = [{ type: 'put', key: keyOf('bad'), value }];
      await desk.store.txn({ compare: [], success, failure: [] });
      if (when === 'before') await until(() => told.length > 0);
      const isStarted = when === 'before' ? start() : undefined;
      const nobody = { apiVersion: 'v1', kind: 'ConfigMap', name: 'nobody', uid: 'nobody' };
      const metadata = { name: 'orphan', ownerReferences: [nobody] };
      await desk.create({ ...maps, body: { metadata } });
      await until(() => told.includes('gone orphan'));
      await isStarted;
      expect(told).toEqual(['new bad', 'new orphan', 'gone orphan']);
    },
  );

  it('reports only the differences after an outage', async () => {
    for (const name of ['same', 'gone', 'again']) await make(name);
    const told = follow();
    await until(() => told.length === 3);
    told.length = 0;
    interruption.begin();
    const success = [deletion('gone'), creation('again'), creation('late')];
    await interruption.beneath.txn({ compare: [], success, failure: [] });
    await interrupt();
    await until(() => told.length === 4);
    expect(told).toEqual(['gone gone', 'gone again', 'new again', 'new late']);
  });
});

describe('after a store outage', () => {
  it('a new CRD is established and served', async () => {
    await interrupt();
    await desk.create({ ...definitions, body: definition() });
    await until(() => desk.deps.catalog.find('example.com', 'v1', 'widgets') !== undefined);
  });
});
