import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { listMatchingKeys } from '../../../../console/ui/view-model/key-list.ts';

const pods = Array.from({ length: 50 }, (_, n) => `/registry/pods/shop/p${n}`);
const map = '/registry/configmaps/pods/a';
const eventStore = new EventStore();
eventStore.addListedKeys(
  [map, ...pods].map((key) => ({ key, bytes: 1, create: 1, mod: 1, version: 1, summary: '' })),
  1,
);

it.each([
  ['/', ['/registry/configmaps/', '/registry/pods/']],
  ['/registry/', ['/registry/configmaps/', '/registry/pods/']],
  ['/registry/pods/', ['/registry/pods/shop/']],
  ['pods/', ['/registry/pods/shop/']],
  ['/registry/configmaps/', [map]],
  ['shop/', ['/registry/pods/']],
  ['/registry/secrets/', []],
])('listMatchingKeys finds for %s the rows %j', (filter, keys) => {
  expect(listMatchingKeys(eventStore, 1, filter).map(({ key }) => key)).toEqual(keys);
});

it('listMatchingKeys lists deleted keys last, leaves them out of sums, and drops compacted ones', () => {
  const store = new EventStore();
  const deleted = '/registry/pods/shop/a';
  for (const key of [deleted, ...pods])
    store.keyHistories.addChange(2, { key, type: 'put', bytes: 10, version: 1, summary: '' });
  store.keyHistories.addChange(3, {
    key: deleted,
    type: 'delete',
    bytes: 0,
    version: 0,
    summary: '',
  });
  expect(listMatchingKeys(store, 3, 'shop/a')).toEqual([{ key: deleted, count: 0, bytes: 0 }]);
  expect(listMatchingKeys(store, 3, 'pods/shop/').at(-1).key).toBe(deleted);
  expect(listMatchingKeys(store, 3, 'pods/')).toEqual([
    { key: '/registry/pods/shop/', count: 50, bytes: 500 },
  ]);
  store.oldestRevision = 3;
  expect(listMatchingKeys(store, 3, 'shop/a')).toEqual([]);
});
