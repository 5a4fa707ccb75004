// For each way in which a served object can differ from the stored one, the response to a write
// must equal a later read.
import { markStale, withStorageKey } from '../../../apiserver/storage/decryption-state.ts';
import {
  fresh,
  openWidgets,
  parse,
  prefix,
  settle,
  widget,
  widgetResource,
} from './widget-storage.ts';

const user = { name: 'ann', groups: [] };
const rename =
  (from, to) =>
  ({ [from]: value, ...object }) => ({ ...object, [to]: value });
const addDefault = (object) => object.status === undefined && Boolean((object.status = 'new'));
const conversion = {
  toStored: (object) => rename('size', 'length')({ ...object, extra: undefined }),
  fromStored: rename('length', 'size'),
};
const convert = async ([object], apiVersion) => [
  { ...conversion[apiVersion.endsWith('v1') ? 'toStored' : 'fromStored'](object), apiVersion },
];
const withWebhook = (converter) => ({
  version: 'v2',
  storage: { isConvertedByWebhook: true },
  converter: {
    stored: widgetResource({ storage: { isConvertedByWebhook: true } }),
    convert: converter,
  },
});
const sent = { size: 1, extra: 1 };

describe.each([
  ['no conversion', {}, sent, sent],
  ['another version', { version: 'v2' }, sent, sent],
  ['a conversion', { version: 'v2', storage: { conversion } }, { length: 1 }, { size: 1 }],
  ['a conversion in one version', { storage: { conversion } }, { length: 1 }, { size: 1 }],
  [
    'a field of another version',
    { storage: { pruneOtherVersions: (object) => delete object.extra } },
    { size: 1 },
    { size: 1 },
  ],
  [
    'a default status',
    { storage: { pruneAndDefault: addDefault, hasStatusDefault: true } },
    sent,
    { ...sent, status: 'new' },
  ],
])('a kind with %s', (_, fields, storedFields, servedFields) => {
  const apiVersion = `example.com/${fields.version ?? 'v1'}`;
  const served = (revision) =>
    widget('w', {
      apiVersion,
      metadata: { name: 'w', resourceVersion: revision && String(revision) },
      ...servedFields,
    });

  it.each([false, true])(
    'responds to each write as to a read (from the cache: %s)',
    async (startsFromCache) => {
      const { create, update, read, storage, cache } = await openWidgets({
        resource: widgetResource(fields),
        startsFromCache,
      });
      await cache.ready(fresh);
      const expectResult = (result, type, revision) => {
        expect([result.type, result.revision, parse(result.bytes)]).toEqual([
          type,
          revision,
          served(revision),
        ]);
        if (result.decoded) expect(result.decoded).toEqual(served(revision));
      };
      expectResult(
        await create(widget('w', { apiVersion, ...sent }), { isDryRun: true }),
        'created',
      );
      const { revision } = await create(widget('w', { apiVersion, ...sent }));
      expect(JSON.parse(await read('a/w'))).toEqual(widget('w', storedFields));
      const entry = await storage.get('a', 'w', fresh);
      for (const object of [entry.parse(), parse(entry.bytes), entry.parse()])
        expect(object).toEqual(served(revision));
      expectResult(await update('w', () => ({ type: 'unchanged' })), 'unchanged', revision);
      expectResult(await update('w', () => ({}), { isDryRun: true }), 'updated', revision);
      expectResult(
        await update('w', () => ({ type: 'delete' }), { isDryRun: true }),
        'deleted',
        revision,
      );
      expectResult(await update('w', () => ({})), 'updated', revision + 1);
      expectResult(await update('w', () => ({ type: 'delete' })), 'deleted', revision + 2);
      expectResult(await create(widget('w', { apiVersion, ...sent })), 'created', revision + 3);
    },
  );
});

it('a kind with a webhook is converted for writes, and cached as it is stored', async () => {
  const webhook = jest.fn(convert);
  const { create, update, cache } = await openWidgets({
    resource: widgetResource(withWebhook(webhook)),
    startsFromCache: true,
  });
  const changes = [];
  await cache.follow({ changed: (change) => changes.push(change), lost() {} });
  const metadata = { name: 'w', labels: { a: 'b' } };
  const created = await create(widget('w', { apiVersion: 'example.com/v2', metadata, ...sent }), {
    user,
  });
  const at = (revision) => ({ ...metadata, resourceVersion: String(revision) });
  expect(webhook.mock.calls[0][2].fairnessKey).toContain('ann');
  for (const { bytes } of [
    created,
    await update('w', () => ({ type: 'unchanged' })),
    await update('w', () => ({}), { isDryRun: true }),
  ])
    expect(parse(bytes)).toEqual(
      widget('w', { apiVersion: 'example.com/v2', metadata: at(created.revision), size: 1 }),
    );
  const { revision } = await update('w', () => ({ type: 'delete' }));
  await settle();
  expect(changes[0].after.labels).toEqual({ a: 'b' });
  expect(parse(changes[1].eventFor().object.bytes)).toEqual(
    widget('w', { metadata: at(revision), length: 1 }),
  );
});

it.each([
  ['example.com/v1beta1', false],
  ['example.com/v1', true],
])(
  'an unchanged object of %s is stored again (old encryption key: %s)',
  async (apiVersion, isStale) => {
    const { update, read, store, backend } = await openWidgets({
      initial: { 'a/w': { apiVersion } },
    });
    store.range = async (query) => {
      const result = await backend.range(query);
      if (isStale) markStale(result.kvs[0].value);
      return result;
    };
    expect((await update('w', () => ({ type: 'unchanged' }))).type).toBe('updated');
    expect(JSON.parse(await read('a/w'))).toEqual(widget('w'));
    expect((await update('w', () => ({ type: 'delete' }))).type).toBe('deleted');
  },
);

it('a write that keeps the stored fields keeps a field that was pruned from the cached object', async () => {
  const pruneAndDefault = (object) => 'retired' in object && delete object.retired;
  const { list, update, read } = await openWidgets({
    resource: widgetResource({ storage: { pruneAndDefault } }),
    startsFromCache: true,
    initial: { 'a/w': { retired: 'data' } },
  });
  expect(parse((await list()).entries[0].bytes)).not.toHaveProperty('retired');
  await update('w', () => ({}), { keepsStoredFields: true });
  expect(JSON.parse(await read('a/w')).retired).toBe('data');
});

it('zero values are added to an older value, and not looked for in a new one', async () => {
  const resource = widgetResource({ storage: { fillZeros: addDefault } });
  const { list, write, update } = await openWidgets({ resource, initial: { 'a/old': {} } });
  await list();
  await write({ 'a/recent': {} });
  expect((await list()).entries.map(({ bytes }) => parse(bytes).status)).toEqual([
    'new',
    undefined,
  ]);
  expect((await update('old', () => ({}))).object.status).toBe('new');
});

it.each([
  ['[]', 'not a Kubernetes object'],
  ['{}', 'not a Kubernetes object'],
  ['k8s:enc:aesgcm', '--encryption-provider-config is not set'],
])('the value %s fails reads and writes with its key', async (value, reason) => {
  const { update, storage } = await openWidgets({
    initial: { 'a/w': value },
    startsFromCache: true,
  });
  const message = expect.stringMatching(`unable to decode key "${prefix}a/w": .*${reason}`);
  const error = { code: 500, reason: 'InternalError', message, details: { causes: [{ message }] } };
  await expect(storage.get('a', 'w', fresh).then((entry) => entry.parse())).rejects.toMatchObject(
    error,
  );
  const thrown = await update('w', () => ({})).catch((each) => each);
  expect(thrown).toMatchObject(error);
  expect(withStorageKey(thrown, 'another')).toBe(thrown);
});
