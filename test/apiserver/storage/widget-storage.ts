// The storage of one small kind over an in-memory store, without the REST layer.
import { setImmediate } from 'node:timers/promises';
import { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import { KeyLayout } from '../../../apiserver/storage/keys.ts';
import { StorageProvider } from '../../../apiserver/storage/storage-provider.ts';
import { StoreDecorator } from '../../../apiserver/storage/store-decorator.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

export const prefix = '/registry/widgets/';
export const fresh = { type: 'fresh' };
export const parse = (bytes) => JSON.parse(Buffer.from(bytes).toString());
export const widget = (name, fields = {}) => ({
  kind: 'Widget',
  apiVersion: 'example.com/v1',
  metadata: { name },
  ...fields,
});
export const widgetResource = ({ storage, ...fields } = {}) => ({
  group: 'example.com',
  version: 'v1',
  plural: 'widgets',
  kind: 'Widget',
  scope: 'Namespaced',
  selectableFields: {},
  strategy: {},
  storage: {
    path: 'widgets',
    kubernetesPath: 'widgets',
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    ...storage,
  },
  ...fields,
});

/** A value of null deletes the key. A relative path is that of a Widget. */
export function opFor(path, value) {
  const key = Buffer.from(path.startsWith('/') ? path : prefix + path);
  if (value === null) return { type: 'delete', key };
  const text =
    typeof value === 'string' ? value : JSON.stringify(widget(path.split('/').at(-1), value));
  return { type: 'put', key, value: Buffer.from(text) };
}

/** Lets the work finish that needs no timer. */
export async function settle() {
  for (let count = 0; count < 20; count++) await setImmediate();
}

/** Returns a promise with a method that resolves it. */
export function createLatch() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

/** A test may replace its methods. */
class TestStore extends StoreDecorator {
  /** Watch events wait for this promise. The watch fails if it resolves to an error. */
  beforeEvents;

  async *watch(query, signal) {
    for await (const batch of super.watch(query, signal)) {
      const error = await this.beforeEvents;
      if (error) {
        this.beforeEvents = undefined;
        throw error;
      }
      yield batch;
    }
  }
}

/** `initial` is stored before the caches start. The other options are dependencies of the storage. */
export async function openWidgets({
  resource = widgetResource(),
  initial = {},
  isHistorical,
  limits,
  hooksOf = () => [],
  layout = new KeyLayout(),
  ...deps
} = {}) {
  const clock = new SteppedClock();
  const backend = openInMemoryStore(new SteppedClock());
  const store = new TestStore(backend);
  const term = new AbortController();
  onTestFinished(() => {
    term.abort();
    return store.close();
  });

  /** Writes values by path in one transaction, as another server would. */
  async function write(values) {
    const success = Object.entries(values).map((entry) => opFor(...entry));
    const { revision } = await backend.txn({ compare: [], success, failure: [] });
    await settle();
    return revision;
  }

  const revision = await write(initial);
  if (isHistorical) Object.assign(backend, { isHistorical, currentRevision: revision });
  const caches = new WatchCacheManager(store, layout, clock, { trace: deps.trace, limits });
  const failures = [];
  caches.onFailure = (task, error) => failures.push(`${task}: ${error.message}`);
  await caches.start(term.signal);
  const writeRulesOf = () => ({ hooks: hooksOf(store), locksPerNamespace: false });
  const provider = new StorageProvider({ store, clock, layout, caches, writeRulesOf, ...deps });
  const storage = provider.for(resource);
  const locate = (name) => storage.locate('a', name);

  return {
    clock,
    backend,
    store,
    term,
    caches,
    failures,
    provider,
    resource,
    storage,
    revision,
    write,
    cache: caches.for(resource),
    list: (query) => storage.list({ version: fresh, limit: 0, continueToken: '', ...query }),
    /** Returns the stored text of a key. */
    async read(path) {
      const [kv] = (await backend.range({ key: opFor(path).key })).kvs;
      return kv && Buffer.from(kv.value).toString();
    },
    create(object, options = {}, preconditions = []) {
      const mutation = { type: 'put', object, preconditions };
      return storage.create(locate(object.metadata.name), mutation, options, () => mutation);
    },
    /** `decide` returns the parts of the outcome that differ from a put of the same object. */
    update(name, decide, options = {}) {
      let attempts = 0;
      return storage.guaranteedUpdate(locate(name), options, async (current) => ({
        type: 'put',
        object: current.object,
        preconditions: [],
        ...(await decide(current, ++attempts > 1)),
      }));
    },
  };
}
