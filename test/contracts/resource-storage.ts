// The ResourceStorage contract suite, which runs on every KeyValueStore implementation. Each case
// has a key prefix of its own, so `open` may return stores that share their data.
import * as fc from 'fast-check';
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { builtInResources } from '../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import { createStorage } from '../../cluster/server/storage-backend/create-storage.ts';
import { KeyLayout } from '../../apiserver/storage/keys.ts';
import { requireUnchanged } from '../../apiserver/storage/preconditions.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { StoreError } from '../../store/index.ts';
import { kindsOver } from '../support/objects/kinds.ts';
import { parse, WatchLog } from '../support/servers/rest-fixture.ts';
import { until } from '../support/until.ts';
import type { OpenStore } from './key-value-store.ts';
import { get, put, putOp, text } from './operations.ts';
import { Memory } from '../../runtime/memory/memory.ts';
import { seed } from '../support/seeds.ts';

const resources = new ResourceRegistry(builtInResources(kindsOver('10.0.0.0/24')));
const fresh = { type: 'fresh' };
const commit = { isDryRun: false };
const dryRun = { isDryRun: true };
let caseCount = 0;
let store, root, provider, watchCaches, configMaps, stop;

const storageOf = (plural) => provider.for(resources.find('', 'v1', plural));
const objectOf = (kind, name, fields = {}, namespace = 'default') => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace },
  ...fields,
});
const configMap = (name, data, namespace) => objectOf('ConfigMap', name, { data }, namespace);
const putOf = (object, ...preconditions) => ({ type: 'put', object, preconditions });
const removal = ({ object }) => ({ type: 'delete', object, preconditions: [] });
const increment = ({ object }) =>
  putOf({ ...object, data: { count: String(Number(object.data.count) + 1) } });
const at = (name) => configMaps.locate('default', name);
const dataOf = async (name) => (await configMaps.get('default', name, fresh))?.parse().data;

function create(object, storage = configMaps, options = commit) {
  const location = storage.locate(object.metadata.namespace, object.metadata.name);
  return storage.create(location, putOf(object), options, () => putOf(object));
}

export function resourceStorageContract(name: string, open: OpenStore, isExternal?: true): void {
  describe(`ResourceStorage on ${name}`, () => {
    beforeEach(async () => {
      store = await open();
      root = `/case-${++caseCount}`;
      stop = new AbortController();
      const layout = new KeyLayout('kubernetes', root);
      const context = { store, clock: systemClock, isExternal, memory: new Memory() };
      const { storage, caches } = createStorage(context, resources, layout);
      await caches.start(stop.signal);
      provider = storage;
      watchCaches = caches;
      configMaps = storageOf('configmaps');
    });
    afterEach(async () => {
      stop.abort();
      await store.close();
    });
    describe('reads', readCases);
    describe('a watch around a compaction', compactionCases);
    describe('create', createCases);
    describe('guaranteedUpdate and delete', updateCases);
    describe('hooks', hookCases);
  });
}

function readCases(): void {
  it('return the bytes of the write, whose resourceVersion is not stored', async () => {
    const created = await create(configMap('a', { count: '0' }));
    const entry = await configMaps.get('default', 'a', fresh);
    expect(text(entry.bytes)).toBe(text(created.bytes));
    expect(parse(entry.bytes).metadata.resourceVersion).toBe(String(created.revision));
    const stored = await get(store, `${root}/configmaps/default/a`);
    expect(JSON.parse(text(stored.value))).toEqual(configMap('a', { count: '0' }));
    expect(await configMaps.get('other', 'a', fresh)).toBeUndefined();
  });

  it('list all pages of a namespace at the revision of the first', async () => {
    for (const name of ['c', 'a', 'b']) await create(configMap(name));
    await create(configMap('d', {}, 'other'));
    const query = { namespace: 'default', version: fresh, limit: 2, continueToken: '' };
    const first = await configMaps.list(query);
    await configMaps.delete(at('c'), commit, removal);
    const second = await configMaps.list({ ...query, continueToken: first.continueToken });
    const names = [first, second].map(({ entries }) => entries.map((entry) => entry.name));
    expect(names).toEqual([['a', 'b'], ['c']]);
    expect(second.revision).toBe(first.revision);
  });

  it('watch each change after a revision, in order', async () => {
    const { revision } = await create(configMap('a', { count: '0' }));
    await configMaps.guaranteedUpdate(at('a'), commit, increment);
    const log = new WatchLog();
    const options = { bookmarks: false, timeoutMs: 60_000 };
    const stopWatch = (await configMaps.watch({ type: 'after', revision }, options)).start(log);
    await create(configMap('b'));
    await configMaps.delete(at('a'), commit, removal);
    await until(() => log.lines.length === 3);
    stopWatch();
    expect(log.lines).toEqual(['MODIFIED a', 'ADDED b', 'DELETED a']);
  });
}

const step = fc.record({
  name: fc.constantFrom('a', 'b'),
  color: fc.constantFrom('red', 'blue', undefined),
});
const histories = [
  [{ name: 'a', color: 'red' }, { name: 'a' }],
  [
    { name: 'a', color: 'red' },
    { name: 'a', color: 'blue' },
  ],
  ...(await fc.sample(fc.array(step, { minLength: 4, maxLength: 8 }), { numRuns: 6, seed })),
];

function compactionCases(): void {
  const isRed = (entry) => entry.labels.color === 'red';

  /** Writes each step, where no color means a delete. Returns the changes with their revisions. */
  async function write(steps) {
    const colors = new Map();
    const changes = [];
    for (const { name, color } of steps) {
      if (color === undefined && colors.get(name) === undefined) continue;
      const object = objectOf('ConfigMap', name);
      object.metadata.labels = { color };
      const { key } = at(name);
      const op = color
        ? putOp(key, JSON.stringify(object))
        : { type: 'delete', key: Buffer.from(key) };
      const { revision } = await store.txn({ compare: [], success: [op], failure: [] });
      changes.push({ name, revision, before: colors.get(name), after: color });
      colors.set(name, color);
    }
    return changes;
  }

  const linesOf = (changes, isSelected) =>
    changes.flatMap(({ name, before, after }) => {
      if (isSelected(after)) return `${isSelected(before) ? 'MODIFIED' : 'ADDED'} ${name}`;
      return isSelected(before) ? `DELETED ${name}` : [];
    });

  async function watchToEnd(revision, selects) {
    const log = new WatchLog();
    const options = { namespace: 'default', bookmarks: false, selects };
    const stopWatch = (await configMaps.watch({ type: 'after', revision }, options)).start(log);
    await until(() => log.isEnded || log.lines.includes('ADDED last'));
    stopWatch();
    return log;
  }

  it.each(histories.map((steps) => [steps]))('gives every change or 410 for %j', async (steps) => {
    const changes = await write([...steps, { name: 'last', color: 'red' }]);
    const lastRevision = changes.at(-1).revision;
    await configMaps.get('default', 'last', fresh);
    for (const { revision: compacted } of changes) {
      await store.compact(compacted);
      // This also drops the replays that watchers share, so each watch reads the store's history.
      watchCaches.suspendWatches('the test has compacted the store');
      watchCaches.resumeWatches();
      const starts = [compacted - 2, compacted - 1, compacted].filter(
        (it) => it > 0 && it < lastRevision,
      );
      for (const from of starts) {
        const missed = changes.filter(({ revision }) => revision > from);
        const [all, red] = await Promise.all([watchToEnd(from), watchToEnd(from, isRed)]);
        for (const [log, isSelected] of [
          [all, Boolean],
          [red, (color) => color === 'red'],
        ]) {
          const isExpired = from < compacted && log.events[0].object.code === 410;
          const expected = isExpired
            ? [expect.stringContaining('too old')]
            : linesOf(missed, isSelected);
          expect({ from, compacted, lines: log.lines }).toEqual({
            from,
            compacted,
            lines: expected,
          });
        }
      }
    }
  });
}

function createCases(): void {
  it.each([commit, dryRun])('rejects an existing name with %j', async (options) => {
    await create(configMap('a', { count: '0' }));
    const again = create(configMap('a', { count: '9' }), configMaps, options);
    await expect(again).rejects.toMatchObject({ code: 409, reason: 'AlreadyExists' });
    expect(await dataOf('a')).toEqual({ count: '0' });
  });

  it('stores nothing in a dry run', async () => {
    const result = await create(configMap('a', { count: '0' }), configMaps, dryRun);
    expect(parse(result.bytes)).toEqual(configMap('a', { count: '0' }));
    expect(await get(store, at('a').key)).toBeUndefined();
  });

  it('prepares the object again when a snapshot that it depends on is outdated', async () => {
    const { unchanged } = await configMaps.snapshot('default');
    await create(configMap('other'));
    const outdated = putOf(configMap('a', { seen: '0' }), requireUnchanged(unchanged));
    await configMaps.create(at('a'), outdated, commit, async () => {
      const { entries } = await configMaps.snapshot('default');
      return putOf(configMap('a', { seen: String(entries.length) }));
    });
    expect(await dataOf('a')).toEqual({ seen: '1' });
  });

  it('renews a failed precondition alone, and commits only its new operations', async () => {
    const key = `${root}/input`;
    await put(store, key, 'changed');
    const renew = () => ({ ...requireUnchanged(), extraOps: [putOp(key, 'renewed')] });
    const stale = {
      ...requireUnchanged({ key, revision: 0 }),
      extraOps: [putOp(key, 'stale')],
      renew,
    };
    await configMaps.create(at('a'), putOf(configMap('a'), stale), commit, () => {
      throw new Error('the object was prepared again');
    });
    expect(text((await get(store, key)).value)).toBe('renewed');
  });

  it('throws the error of a failed precondition, and stores nothing', async () => {
    const error = new ApiError(409, 'Conflict', 'the input has changed');
    const failing = {
      ...requireUnchanged({ key: `${root}/input`, revision: 1 }),
      onFailure: () => error,
    };
    const mutation = putOf(configMap('a'), failing);
    await expect(configMaps.create(at('a'), mutation, commit, () => mutation)).rejects.toBe(error);
    expect(await get(store, at('a').key)).toBeUndefined();
  });
}

function updateCases(): void {
  it.each(['guaranteedUpdate', 'delete'])('%s rejects a missing object', async (method) => {
    await expect(configMaps[method](at('a'), commit, removal)).rejects.toMatchObject({ code: 404 });
  });

  it('lose no concurrent update, and need at most two attempts for each', async () => {
    await create(configMap('a', { count: '0' }));
    let calls = 0;
    const update = () =>
      configMaps.guaranteedUpdate(at('a'), commit, (current) => {
        calls += 1;
        return increment(current);
      });
    await Promise.all(Array.from({ length: 12 }, update));
    expect(await dataOf('a')).toEqual({ count: '12' });
    expect(calls).toBeLessThanOrEqual(24);
  });

  it('keep the revision of an unchanged object', async () => {
    const { revision } = await create(configMap('a'));
    const keep = () => ({ type: 'unchanged', preconditions: [] });
    const result = await configMaps.guaranteedUpdate(at('a'), commit, keep);
    expect([result.type, result.revision]).toEqual(['unchanged', revision]);
  });

  it('decide again if the object changes before it is deleted', async () => {
    await create(configMap('a', { count: '0' }));
    let attempts = 0;
    const result = await configMaps.delete(at('a'), commit, async (current) => {
      if (++attempts === 1) await configMaps.guaranteedUpdate(at('a'), commit, increment);
      return removal(current);
    });
    expect([result.type, parse(result.bytes).data]).toEqual(['deleted', { count: '1' }]);
    expect(await dataOf('a')).toBeUndefined();
  });

  it('write nothing through the fence of a term that has ended', async () => {
    await create(configMap('a', { count: '0' }));
    provider = provider.fencedBy(() => Promise.reject(new StoreError('not-leader')));
    const update = storageOf('configmaps').guaranteedUpdate(at('a'), commit, increment);
    await expect(update).rejects.toMatchObject({ code: 503 });
    expect(await dataOf('a')).toEqual({ count: '0' });
  });
}

function hookCases(): void {
  const service = (name, ip, nodePort) =>
    objectOf('Service', name, { spec: { clusterIPs: [ip], ports: [{ port: 80, nodePort }] } });

  it('give an address to one Service, and release it with that Service', async () => {
    const services = storageOf('services');
    await create(service('a', '10.0.0.5'), services);
    await expect(create(service('b', '10.0.0.5'), services)).rejects.toThrow(
      'failed to allocate IP 10.0.0.5: provided IP is already allocated',
    );
    expect([...(await services.listAllocated('/ipaddresses/'))]).toEqual(['10.0.0.5']);
    await services.delete(services.locate('default', 'a'), commit, removal);
    expect((await create(service('b', '10.0.0.5'), services)).type).toBe('created');
  });

  it("add a node port to kube-apiserver's bitmap", async () => {
    const key = `${root}/ranges/servicenodeports`;
    await put(store, key, JSON.stringify({ range: '30000-32767', data: 'AQ==' }));
    await create(service('a', '10.0.0.5', 30_002), storageOf('services'));
    const { data } = JSON.parse(text((await get(store, key)).value));
    expect([...Buffer.from(data, 'base64')]).toEqual([0b101]);
  });

  it('count each of many concurrent writes in the quota', async () => {
    const quotas = storageOf('resourcequotas');
    const hard = { configmaps: '100' };
    const fields = { spec: { hard }, status: { hard, used: { configmaps: '0' } } };
    await create(objectOf('ResourceQuota', 'quota', fields), quotas);
    await Promise.all(Array.from('abcdefgh', (name) => create(configMap(name))));
    await configMaps.delete(at('a'), commit, removal);
    const { status } = (await quotas.get('default', 'quota', fresh)).parse();
    expect(status.used).toEqual({ configmaps: '7' });
  });
}
