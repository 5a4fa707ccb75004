// Tests writes that start from the watch cache, as they do on an external etcd.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import { KeyLayout } from '../../../apiserver/storage/keys.ts';
import { createStorage } from '../../../cluster/server/storage-backend/create-storage.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../../store/index.ts';
import { get, put, text } from '../../contracts/operations.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { kinds } from '../../support/objects/kinds.ts';
import { configMap } from '../../support/objects/objects.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

const resources = new ResourceRegistry(builtInResources(kinds));
const key = '/registry/configmaps/default/a';
let store, storage, seen;

/** Writes the object as another API server would. */
const storeCount = (count) =>
  put(store, key, JSON.stringify({ kind: 'ConfigMap', ...configMap('a', { count }) }));
const storedCount = async () => JSON.parse(text((await get(store, key)).value)).data.count;
const withCount = (object, count) => ({
  type: 'put',
  object: { ...object, data: { count } },
  preconditions: [],
});
const increment = (object) => withCount(object, object.data.count + 1);
const unchanged = { type: 'unchanged', preconditions: [] };

const update = (decide, options) =>
  storage.guaranteedUpdate(
    storage.locate('default', 'a'),
    { isDryRun: false, ...options },
    ({ object }) => {
      seen.push(object.data.count);
      return decide(object);
    },
  );

beforeEach(async () => {
  store = openInMemoryStore();
  seen = [];
  await storeCount(1);
  const context = { store, clock: systemClock, isExternal: true, memory: new Memory() };
  storage = createStorage(context, resources, new KeyLayout()).storage.for(
    resources.find('', 'v1', 'configmaps'),
  );
  // The store watch is not started, so the cache keeps the count 1.
  await storage.get('default', 'a', { type: 'any' });
});
afterEach(() => store.close());

it('an update of a cached object does not read the store, but the next one does', async () => {
  const reads = jest.spyOn(store, 'range');
  await update(increment);
  expect(reads).toHaveBeenCalledTimes(0);
  await update(increment);
  expect(seen).toEqual([1, 2]);
  expect(await storedCount()).toBe(3);
});

it.each([
  ['a write', (object) => withCount(object, 100)],
  ['a no-op', () => unchanged],
  ['an error', () => Promise.reject(new ApiError(409, 'Conflict', 'stale'))],
])('%s that is based on a stale object is decided again', async (_, onStale) => {
  await storeCount(5);
  await update((object) => (object.data.count === 1 ? onStale(object) : increment(object)));
  expect(seen).toEqual([1, 5]);
  expect(await storedCount()).toBe(6);
});

it('an error or a no-op that is based on the current object is decided once', async () => {
  const error = new ApiError(422, 'Invalid', 'invalid');
  await expect(update(() => Promise.reject(error))).rejects.toBe(error);
  expect((await update(() => unchanged)).type).toBe('unchanged');
  expect(seen).toEqual([1, 1]);
});

it('a no-op on a cached object that has been deleted gives 404', async () => {
  await store.txn({
    compare: [],
    success: [{ type: 'delete', key: Buffer.from(key) }],
    failure: [],
  });
  await expect(update(() => unchanged)).rejects.toMatchObject({ code: 404 });
});

it('a conditional update skips a cached object of another revision', async () => {
  await update(increment, { expectedRevision: await storeCount(5) });
  expect(seen).toEqual([5]);
});

it('a write with an unknown outcome is not repeated', async () => {
  const txn = store.txn.bind(store);
  jest.spyOn(store, 'txn').mockImplementationOnce(async (request) => {
    await txn(request);
    throw new StoreError('timeout');
  });
  await expect(update(increment)).rejects.toMatchObject({ code: 504 });
  expect(await storedCount()).toBe(2);
});
