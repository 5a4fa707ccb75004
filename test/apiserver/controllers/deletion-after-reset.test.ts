// If a reset restores a terminating owner and its content just as finalization completes, the
// controller must delete the content again before it removes the owner.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { bootstrap } from '../../../apiserver/bootstrap/bootstrap.js';
import { startControllers } from '../../../apiserver/controllers/registry.js';
import type { KeyValueStore, PutOp, Txn } from '../../../store/index.js';
import { withStoreLatency } from '../../support/store-latency.js';
import type { TestRequest } from '../../support/rest-fixture.js';
import { CrdFixture, crd, crdResource } from './crd-fixture.js';

let fixture: CrdFixture;
let beforeTxn: (txn: Txn, store: KeyValueStore) => Promise<void>;
beforeEach(async () => {
  beforeTxn = () => Promise.resolve();
  fixture = await new CrdFixture(undefined, (store) => ({
    ...withStoreLatency(store),
    txn: async (txn) => {
      await beforeTxn(txn, store);
      return store.txn(txn);
    },
  })).open();
  await bootstrap(fixture.deps);
  await startControllers({ rest: fixture.deps, signal: fixture.signal });
});
afterEach(() => fixture.close());

/** Returns put operations that would restore those of the keys that exist. */
const putsOf = async (store: KeyValueStore, keys: readonly string[]): Promise<PutOp[]> => {
  const found = await Promise.all(keys.map((key) => store.range({ key: Buffer.from(key) })));
  return found.flatMap(({ kvs }) => kvs.map(({ key, value }) => ({ type: 'put', key, value })));
};

/** Checks the deletion order. `keys` has the key of the owner, then the key of its content. */
async function checkOrder(
  owner: TestRequest,
  keys: readonly [string, string],
  query = '',
): Promise<void> {
  const [ownerKey, contentKey] = keys;
  const content = await putsOf(fixture.store, [contentKey]);
  expect(content).toHaveLength(1);
  const left: number[] = [];
  beforeTxn = async ({ success }, store) => {
    const deletes = (key: string): boolean =>
      success.some((op) => op.type === 'delete' && Buffer.from(op.key).toString() === key);
    // Delay the deletion of the content, so that a controller that does not wait would overtake it.
    for (let iterations = 0; iterations < 20 && deletes(contentKey); iterations++) await nextTurn();
    if (!deletes(ownerKey)) return;
    left.push((await putsOf(store, [contentKey])).length);
    if (left.length > 1) return;
    const marked = await putsOf(store, [ownerKey]);
    await store.txn({ compare: [], success: [...content, ...marked], failure: [] });
  };
  await fixture.request('delete', { ...owner, query });
  await fixture.until(async () => (await putsOf(fixture.store, [ownerKey])).length === 0);
  expect(left).toEqual([0, 0]);
}

it('a restored namespace waits for its content again', async () => {
  const body = { metadata: { name: 'team' }, spec: { finalizers: ['kubernetes'] } };
  await fixture.create({ resource: 'namespaces', body });
  const map = { metadata: { name: 'map' } };
  await fixture.create({ resource: 'configmaps', namespace: 'team', body: map });
  const keys = ['/registry/namespaces/team', '/registry/configmaps/team/map'] as const;
  await checkOrder({ resource: 'namespaces', name: 'team' }, keys);
});

it('a restored CRD waits for its custom resources again', async () => {
  await fixture.createCrd(crd([{}]));
  const body = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' } };
  await fixture.create({ group: 'example.com', resource: 'widgets', body });
  const name = 'widgets.example.com';
  const key = `/registry/customresourcedefinitions/${name}`;
  await checkOrder({ ...crdResource, name }, [key, '/registry/example.com/widgets/default/one']);
});

it('a restored owner waits for its blocking dependents again', async () => {
  const maps = { resource: 'configmaps' };
  const { metadata } = await fixture.create({ ...maps, body: { metadata: { name: 'owner' } } });
  const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid };
  const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
  await fixture.create({ ...maps, body: { metadata: { name: 'owned', ownerReferences } } });
  const keys = ['owner', 'owned'].map((name) => `/registry/configmaps/default/${name}`);
  const [owner = '', owned = ''] = keys;
  await checkOrder({ ...maps, name: 'owner' }, [owner, owned], 'propagationPolicy=Foreground');
});
