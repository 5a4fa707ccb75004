import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { listMatchingKeys } from '../../../../console/ui/view-model/key-list.ts';

const pods = Array.from({ length: 50 }, (_, n) => `/registry/pods/shop/p${n}`);
const map = '/registry/configmaps/pods/a';
const eventStore = new EventStore();
eventStore.addListedKeys(
  [map, ...pods].map((key) => ({ key, bytes: 1, create: 1, mod: 1, version: 1, summary: '' })),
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
