// The in-process client and that of `frontdesk/client` give the same results and errors.
import { ApiError, connect } from '../../client/index.ts';
import { startCluster } from '../../cluster/index.ts';
import { map } from '../apiserver/rest/config-maps.ts';
import { websiteCrd, websites } from '../client/websites.ts';
import { onTestFinished } from '../support/cleanup.ts';

const configMaps = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'web', image: 'web:1' }] },
};

let cluster;
beforeAll(async () => {
  // This controller would add a ConfigMap to each list.
  cluster = await startCluster({ controllers: ['*', '-root-ca-certificate-publisher-controller'] });
});
afterAll(() => cluster.stop());

const clients = {
  'the in-process client': async (name, groups) => cluster.client(name, groups),
  'the client over HTTPS': async (name, groups) =>
    connect({ kubeconfig: await cluster.addUser({ name, groups }), fieldManager: name }),
};

describe.each(Object.entries(clients))('%s', (title, clientFor) => {
  let client;
  beforeAll(async () => {
    client = await clientFor('alice', ['system:masters']);
  });
  beforeEach(() => cluster.reset());

  describe('objects', () => {
    it('are created in `default`, with defaults and ownership, and read back', async () => {
      const created = await client.create(pod);
      expect(created.metadata).toMatchObject({ namespace: 'default', name: 'web' });
      expect(created.metadata.managedFields).toMatchObject([{ manager: 'alice' }]);
      expect(created.spec.containers).toMatchObject([{ imagePullPolicy: 'IfNotPresent' }]);
      expect(await client.get(created)).toEqual(created);
      expect(await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'web' })).toEqual(created);
    });

    it('require a name for get, delete and patch', async () => {
      for (const response of [
        client.get(configMaps),
        client.delete(configMaps),
        client.patch(configMaps, {}),
      ])
        await expect(response).rejects.toMatchObject({
          code: 400,
          message: 'resource name may not be empty',
        });
    });

    it('are copied, so that the caller and the server never share them', async () => {
      const input = map('a', { x: '1' });
      const before = structuredClone(input);
      const creating = client.create(input);
      input.data['x'] = 'changed while it is sent';
      const created = await creating;
      expect(created.data).toEqual(before.data);
      created.data['x'] = 'changed by its owner';
      expect((await client.get<typeof input>(created)).data).toEqual(before.data);
    });

    it('may contain Date values and undefined properties', async () => {
      const typed = { ...map('dated'), immutable: undefined, data: { time: new Date(0) } };
      expect((await client.create(typed)).data).toEqual({ time: '1970-01-01T00:00:00.000Z' });
    });

    it('are updated, with a conflict on a stale resourceVersion', async () => {
      const created = await client.create(map('a'));
      const updated = await client.update({ ...created, data: { x: '1' } });
      expect(updated.data).toEqual({ x: '1' });
      await expect(client.update({ ...created, data: { x: '2' } })).rejects.toMatchObject({
        code: 409,
        reason: 'Conflict',
      });
    });

    it('are patched with a merge patch, a JSON Patch or an explicit patch type', async () => {
      const ref = await client.create(pod);
      const labelled = await client.patch(ref, { metadata: { labels: { app: 'web' } } });
      expect(labelled.metadata.labels).toEqual({ app: 'web' });
      const steps = [{ op: 'remove', path: '/metadata/labels/app' }];
      expect((await client.patch(ref, steps)).metadata.labels).toBeUndefined();
      const image = { spec: { containers: [{ name: 'web', image: 'web:2' }] } };
      const patched = await client.patch<typeof pod>(ref, image, { type: 'strategic' });
      expect(patched.spec.containers).toMatchObject([
        { image: 'web:2', imagePullPolicy: expect.anything() },
      ]);
    });

    it('lose no update under concurrent change() calls', async () => {
      const counter = await client.create(map('counter', { count: '0' }));
      const countOne = () =>
        client.change<typeof counter>(counter, ({ data }) => {
          data['count'] = String(Number(data['count']) + 1);
        });
      await Promise.all(Array.from({ length: 8 }, countOne));
      const counted = await client.change<typeof counter>(counter, () => false);
      expect(counted.data).toEqual({ count: '8' });
    });

    it('are changed by a returned object or an asynchronous callback', async () => {
      const ref = await client.create(map('a', { x: '1' }));
      type Map = typeof ref;
      const other = await client.change<Map>(ref, (old) => ({ ...old, data: { x: '2' } }));
      expect(other.data).toEqual({ x: '2' });
      const later = await client.change<Map>(ref, async (old) => {
        await Promise.resolve();
        old.data['x'] = '3';
      });
      expect(later.data).toEqual({ x: '3' });
      // The incidental value of an assignment expression is not written as the object.
      const whole = await client.change<Map>(ref, (old) => (old.data = { x: '3' }));
      expect(whole.data).toEqual({ x: '3' });
      const part = client.change<Map>(ref, () => ({ data: { x: '4' } }));
      await expect(part).rejects.toThrow('has changed nothing and returned no ConfigMap');
      const without = { ...map('a'), data: { y: '1' } };
      let tries = 0;
      await client.change<Map>(ref, async () => {
        if (tries++ === 0) await client.patch(ref, { data: { x: 'faster' } });
        return without;
      });
      expect([tries, (await client.get<Map>(ref)).data]).toEqual([2, { y: '1' }]);
    });

    it('must be referenced with apiVersion and kind', async () => {
      // Safe because JavaScript callers can pass any value.
      const wrong = (value: unknown) => value as typeof configMaps;
      const expected = 'expected an object with apiVersion and kind';
      for (const response of [
        client.list(wrong({ kind: 'Pod' })),
        client.get(wrong('Pod')),
        client.create(wrong(undefined)),
      ])
        await expect(response).rejects.toMatchObject({
          code: 400,
          message: expect.stringContaining(expected),
        });
    });

    it('are applied with conflict detection between field managers', async () => {
      const applied = await client.apply(map('a', { x: '1' }));
      expect(applied.metadata.managedFields).toMatchObject([
        { manager: 'alice', operation: 'Apply' },
      ]);
      const other = { fieldManager: 'other' };
      await expect(client.apply(map('a', { x: '2' }), other)).rejects.toMatchObject({ code: 409 });
      const forced = await client.apply(map('a', { x: '2' }), { ...other, force: true });
      expect(forced.data).toEqual({ x: '2' });
    });

    it('are deleted immediately unless they have finalizers', async () => {
      const held = { ...map('held'), metadata: { name: 'held', finalizers: ['example.com/hold'] } };
      await client.create(held);
      await client.create(map('free'));
      expect(await client.delete(map('free'))).toBeUndefined();
      const left = await client.delete(held);
      expect(left?.metadata.deletionTimestamp).toBeDefined();
      await client.patch(held, { metadata: { finalizers: null } });
      await expect(client.get(held)).rejects.toMatchObject({ reason: 'NotFound' });
    });

    it('are not persisted or deleted by a dry run', async () => {
      const options = { dryRun: true };
      expect((await client.create(map('a', { x: '1' }), options)).data).toEqual({ x: '1' });
      expect((await client.list(configMaps)).items).toEqual([]);
      await client.create(map('a'));
      await client.delete(map('a'), options);
      expect((await client.list(configMaps)).items).toHaveLength(1);
    });
  });

  describe('lists', () => {
    beforeEach(async () => {
      for (const name of ['a', 'b', 'c'])
        await client.create(map(name, {}, { odd: String(name !== 'b') }));
    });

    it('support selectors and pagination', async () => {
      const odd = await client.list(
        { ...configMaps, namespace: 'default' },
        { labelSelector: 'odd=true' },
      );
      expect(odd.items.map(({ metadata }) => metadata.name)).toEqual(['a', 'c']);
      const first = await client.list(configMaps, { limit: 2 });
      expect(first).toMatchObject({ kind: 'ConfigMapList', metadata: { remainingItemCount: 1 } });
      const second = await client.list(configMaps, { limit: 2, continue: first.metadata.continue });
      expect(second.items.map(({ metadata }) => metadata.name)).toEqual(['c']);
    });

    it('honor a selector beside the kind', async () => {
      const odd = { ...configMaps, labelSelector: 'odd=true' };
      expect((await client.list(odd, { labelSelector: 'odd' })).items).toHaveLength(2);
      await client.deleteCollection(odd);
      expect((await client.list(configMaps)).items).toMatchObject([{ metadata: { name: 'b' } }]);
    });

    it('are deleted with deleteCollection', async () => {
      const deleted = await client.deleteCollection(configMaps, { labelSelector: 'odd=true' });
      expect(deleted.items).toHaveLength(2);
      expect((await client.list(configMaps)).items).toHaveLength(1);
    });
  });

  describe('subresources', () => {
    it('support status updates and evictions', async () => {
      await client.create(pod);
      const running = { ...pod, status: { phase: 'Running' } };
      const { status } = await client.subresource(pod, 'status').update(running);
      expect(status).toMatchObject({ phase: 'Running' });
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web' } };
      const response = await client.subresource(pod, 'eviction').create(eviction);
      expect(response).toMatchObject({ kind: 'Status', status: 'Success' });
    });
  });

  describe('errors', () => {
    it('match HTTP for validation, admission and unknown kinds', async () => {
      await expect(client.create({ ...pod, spec: {} })).rejects.toMatchObject({
        code: 422,
        reason: 'Invalid',
        message: expect.stringContaining('spec.containers: Required value'),
      });
      const lost = { ...map('a'), metadata: { name: 'a', namespace: 'nowhere' } };
      await expect(client.create(lost)).rejects.toMatchObject({ code: 404 });
      const unknown = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'a' };
      await expect(client.get(unknown)).rejects.toMatchObject({
        code: 404,
        message: 'no matches for kind "Widget" in version "example.com/v1"',
      });
    });

    it('from the authorizer have the standard Forbidden message', async () => {
      const reader = await clientFor('alice', ['dev']);
      await expect(reader.create(map('a'))).rejects.toMatchObject({
        code: 403,
        message:
          'configmaps is forbidden: User "alice" cannot create resource "configmaps" in API group "" in the namespace "default"',
      });
    });

    it('for a circular object have status 400', async () => {
      const circular: Record<string, unknown> = { ...map('a') };
      circular['data'] = circular;
      await expect(client.create(circular)).rejects.toMatchObject({ code: 400 });
    });

    it('for an unknown field in a whole object occur unless fieldValidation allows it', async () => {
      const odd = { ...map('a'), dat: 1 };
      const refusal = { code: 400, message: expect.stringContaining('unknown field "dat"') };
      await expect(client.create(odd)).rejects.toMatchObject(refusal);
      const warnings: string[] = [];
      await client.create(odd, { fieldValidation: 'Warn', onWarning: (it) => warnings.push(it) });
      expect(warnings).toEqual(['unknown field "dat"']);
      await expect(client.update(odd)).rejects.toMatchObject(refusal);
      await expect(client.change(odd, (it) => (it.dat = 1))).rejects.toMatchObject(refusal);
      await expect(client.apply(odd)).rejects.toThrow('.dat');
      await client.create(pod);
      const status = client.subresource(pod, 'status');
      await expect(status.update({ ...pod, dat: 1 })).rejects.toMatchObject(refusal);
    });

    it('for an unknown field in a patch are a warning, which is printed once', async () => {
      const warn = jest.spyOn(console, 'warn').mockReturnValue();
      onTestFinished(() => warn.mockRestore());
      const object = await client.create(map('a'));
      await client.patch(object, { [title]: 1 });
      await client.patch(object, { [title]: 1 });
      expect(warn.mock.calls).toEqual([[`frontdesk: client.patch(): unknown field "${title}"`]]);
    });
  });

  describe('the subresource option', () => {
    const status = { subresource: 'status' };

    it('writes the status through patch, update and apply', async () => {
      await client.create(pod);
      const patched = await client.patch(pod, { status: { message: 'patched' } }, status);
      expect(patched).toHaveProperty('status.message', 'patched');
      const updated = await client.update({ ...patched, status: { message: 'updated' } }, status);
      expect(updated).toHaveProperty('status.message', 'updated');
      const applied = await client.apply({ ...pod, status: { reason: 'Applied' } }, status);
      expect(applied).toHaveProperty('status.reason', 'Applied');
    });

    it('reads and changes a Scale', async () => {
      const labels = { app: 'web' };
      const deployment = await client.create({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: pod.spec },
        },
      });
      const scale = { subresource: 'scale' };
      await client.change(deployment, (object) => (object.spec.replicas = 3), scale);
      expect(await client.get(deployment, scale)).toMatchObject({
        kind: 'Scale',
        spec: { replicas: 3 },
      });
    });

    it('is rejected with 404 when the subresource does not exist', async () => {
      await client.create(pod);
      await expect(client.patch(pod, {}, { subresource: 'stats' })).rejects.toMatchObject({
        code: 404,
      });
    });
  });

  it('delete with a plain ref that has a uid spares a later object of that name', async () => {
    const { uid } = (await client.create(map('a'))).metadata;
    const ref = { ...configMaps, name: 'a', uid };
    await client.delete(ref);
    const { metadata } = await client.create(map('a'));
    const preconditions = { resourceVersion: metadata.resourceVersion };
    await expect(client.delete(ref)).rejects.toMatchObject({ code: 409 });
    await expect(client.delete(ref, { preconditions })).rejects.toMatchObject({ code: 409 });
    expect((await client.get(map('a'))).metadata.uid).toBe(metadata.uid);
  });

  describe('a call with a mistaken argument', () => {
    const ref = { ...configMaps, name: 'a' };
    const changed = map('a', { x: '2' });
    const patch = { data: changed.data };
    const priorityClasses = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass' };

    it.each([
      ['get', [ref, { namespace: 'other' }], 'does not take "namespace" in its options'],
      ['get', [ref, new AbortController().signal], 'expects an object of options'],
      ['list', [configMaps, { selector: 'a=b' }], 'which may have signal, onWarning'],
      ['list', [configMaps, { labelSelector: { a: 'b' } }], 'expected a string'],
      ['list', [configMaps, { timeoutSeconds: 1 }], '"timeoutSeconds"'],
      ['list', [ref], 'does not take "name" in its kind'],
      ['watch', [configMaps, { limit: 1 }], '"limit"'],
      ['create', [map('b'), { dryrun: true }], 'did you mean dryRun?'],
      ['create', [map('b'), { subresource: 'status' }], '"subresource"'],
      ['update', [changed, { dryRun: 'true' }], 'expected true or false'],
      ['update', [changed, { subresource: '' }], 'for subresource'],
      ['apply', [changed, { force: 'false' }], 'expected true or false'],
      ['patch', [ref, patch, { force: true }], '"force"'],
      ['patch', [ref, patch, { type: 'Merge' }], 'expected json, merge or strategic'],
      ['change', [ref, () => changed, { dryRun: 1 }], 'expected true or false'],
      ['delete', [ref, { dryrun: true }], 'did you mean dryRun?'],
      ['delete', [ref, { dryRun: 'false' }], 'expected true or false'],
      ['delete', [ref, { resourceVersion: '1' }], '"resourceVersion"'],
      ['delete', [ref, { preconditions: { UID: 'a' } }], 'for preconditions'],
      ['delete', [ref, { preconditions: { uid: undefined } }], 'for preconditions'],
      ['delete', [ref, 'other'], 'expects an object of options'],
      ['delete', [ref, {}, { dryRun: true }], 'more arguments'],
      ['delete', [{ ...ref, dryRun: true }], 'does not take "dryRun" in its ref'],
      ['delete', [{ ...ref, namespce: 'other' }], 'did you mean namespace?'],
      ['delete', [{ ...changed, name: 'b' }], 'put it in metadata'],
      ['delete', [{ ...changed, namespace: 'other' }], 'put it in metadata'],
      ['delete', [{ ...changed, dryRun: true }], 'put it in the options'],
      ['deleteCollection', [configMaps, { selector: 'a=b' }], '"selector"'],
      ['deleteCollection', [configMaps, 'a=b'], 'expects an object of options'],
      ['deleteCollection', [configMaps, { labelSelector: undefined }], 'got undefined for label'],
      ['deleteCollection', [configMaps, { fieldSelector: ' ' }], "got ' ' for fieldSelector"],
      ['deleteCollection', [{ ...configMaps, labelSelector: '' }], "got '' for labelSelector"],
      ['deleteCollection', [{ ...configMaps, selector: 'a=b' }], '"selector" in its kind'],
      ['deleteCollection', [{ ...configMaps, namespace: undefined }], 'undefined for namespace'],
      ['deleteCollection', [{ ...configMaps, namespace: '' }], "got '' for namespace"],
      ['deleteCollection', [{ ...configMaps, name: undefined }], '"name" in its kind'],
      ['deleteCollection', [map('b')], '"metadata" in its kind'],
      ['deleteCollection', [{ ...priorityClasses, namespace: 'default' }], 'is cluster-scoped'],
    ])('%s %j rejects, and changes nothing', async (method, args, message) => {
      const object = await client.create(map('a', { x: '1' }));
      const result = client[method](...args);
      await expect(method === 'watch' ? result.next() : result).rejects.toMatchObject({
        code: 400,
        message: expect.stringContaining(message),
      });
      expect((await client.list(configMaps)).items).toEqual([object]);
    });

    it('for a subresource rejects too', async () => {
      await client.create(pod);
      expect(() => client.subresource(pod, undefined)).toThrow('expects a name');
      const eviction = client.subresource(pod, 'eviction');
      await expect(eviction.create({}, { dryrun: true })).rejects.toThrow('did you mean dryRun?');
    });
  });

  it('takes an owner reference as a ref', async () => {
    const object = await client.create(map('a'));
    const owner = { ...configMaps, name: 'a', uid: object.metadata.uid, controller: true };
    expect(await client.get(owner)).toEqual(object);
  });

  it.each([true, 'All', ['All']].map((value) => [value]))(
    'dryRun: %j writes nothing',
    async (dryRun) => {
      await client.create(map('dry', {}), { dryRun });
      expect((await client.list(configMaps)).items).toEqual([]);
    },
  );

  it('returns a deleted object only while it still exists', async () => {
    expect(await client.delete(await client.create(pod))).toBeUndefined();
    const bound = await client.create({ ...pod, spec: { ...pod.spec, nodeName: 'node' } });
    expect(await client.delete(bound)).toHaveProperty('metadata.deletionGracePeriodSeconds', 30);
    expect(await client.delete(bound, { gracePeriodSeconds: 0 })).toBeUndefined();
    const namespace = await client.create({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'a' },
    });
    expect(await client.delete(namespace)).toHaveProperty('status.phase', 'Terminating');
  });

  it('finds a kind whose CRD was created after a failed call', async () => {
    await expect(client.list(websites)).rejects.toBeInstanceOf(ApiError);
    await cluster.until(await client.create(websiteCrd), ({ status }) =>
      status.conditions?.some((it) => it.type === 'Established' && it.status === 'True'),
    );
    const website = await client.create({ ...websites, metadata: { name: 'a' } });
    const { items, metadata } = await client.list(websites);
    expect([items, Object.keys(metadata)]).toEqual([[website], ['resourceVersion']]);
  });

  it('rejects with the reason of an aborted signal', async () => {
    const signal = AbortSignal.abort(new Error('enough'));
    await expect(client.list(configMaps, { signal })).rejects.toBe(signal.reason);
  });

  describe('a watch', () => {
    it('yields the changes after a resourceVersion, and ends when its signal aborts', async () => {
      const {
        metadata: { resourceVersion },
      } = await client.list(configMaps);
      const created = await client.create(map('a', { text: 'größe' }));
      await client.delete(created);
      const stop = new AbortController();
      const events = [];
      for await (const event of client.watch(configMaps, { resourceVersion, signal: stop.signal }))
        if (events.push(event) === 2) stop.abort();
      expect(events).toMatchObject([{ type: 'ADDED', object: created }, { type: 'DELETED' }]);
    });

    it('ends after timeoutSeconds', async () => {
      const events = client.watch(configMaps, { timeoutSeconds: 1 });
      expect(await events.next()).toEqual({ done: true });
    });

    it('rejects an invalid selector with 400', async () => {
      const events = client.watch(configMaps, { labelSelector: '=' });
      await expect(events.next()).rejects.toMatchObject({ name: 'ApiError', code: 400 });
    });
  });
});
