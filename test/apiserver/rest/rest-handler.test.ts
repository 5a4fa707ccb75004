import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';

const configMaps = { resource: 'configmaps' };
const map = (name: string, data: Record<string, string> = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
});

describe('an object', () => {
  let fixture: RestFixture;
  beforeEach(async () => {
    fixture = await new RestFixture().open();
  });
  afterEach(() => fixture.close());

  it('is created with UID, creationTimestamp, namespace and resourceVersion under its storage key', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a', { x: '1' }) });
    expect(created.metadata).toMatchObject({
      name: 'a',
      namespace: 'default',
      creationTimestamp: '2026-01-01T00:00:00Z',
    });
    expect(created.metadata.uid).toMatch(/^[0-9a-f-]{36}$/);
    const { kvs } = await fixture.store.range({
      key: Buffer.from('/registry/configmaps/default/a'),
    });
    expect(String(kvs[0]!.modRevision)).toBe(created.metadata.resourceVersion);
    expect(Buffer.from(kvs[0]!.value).toString()).not.toContain('resourceVersion');
    expect(await fixture.get({ ...configMaps, name: 'a' })).toEqual(created);
  });

  it('gets a name from generateName', async () => {
    const body = { metadata: { generateName: 'job-' } };
    const created = await fixture.create({ ...configMaps, body });
    expect(created.metadata.name).toMatch(/^job-[bcdfghjklmnpqrstvwxz2456789]{5}$/);
  });

  it('cannot be created twice', async () => {
    await fixture.create({ ...configMaps, body: map('a') });
    const error = await fixture.refusal('create', { ...configMaps, body: map('a') });
    expect([error.code, error.reason, error.message]).toEqual([
      409,
      'AlreadyExists',
      'configmaps "a" already exists',
    ]);
  });

  it('that does not exist returns 404 with its name', async () => {
    const error = await fixture.refusal('get', { ...configMaps, name: 'none' });
    expect([error.code, error.message]).toEqual([404, 'configmaps "none" not found']);
  });

  it('is not created in a namespace that does not exist', async () => {
    const error = await fixture.refusal('create', {
      ...configMaps,
      namespace: 'nowhere',
      body: map('a'),
    });
    expect([error.code, error.message]).toEqual([404, 'namespaces "nowhere" not found']);
  });

  it('that is invalid returns all errors in one 422', async () => {
    const error = await fixture.refusal('create', {
      ...configMaps,
      body: { metadata: { name: 'Bad_Name', labels: { 'a b': 'c' } } },
    });
    expect(error.code).toBe(422);
    expect(error.message).toContain(
      'ConfigMap "Bad_Name" is invalid: [metadata.name: Invalid value',
    );
    expect(error.details?.causes?.map((cause) => cause.field)).toEqual([
      'metadata.name',
      'metadata.labels',
    ]);
  });

  it('is replaced, and a stale resourceVersion conflicts', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a', { x: '1' }) });
    const body = { ...created, data: { x: '2' } };
    const { object } = await fixture.request('update', { ...configMaps, name: 'a', body });
    expect(object['data']).toEqual({ x: '2' });
    expect(object.metadata.uid).toBe(created.metadata.uid);
    const error = await fixture.refusal('update', { ...configMaps, name: 'a', body });
    expect(error.message).toBe(
      'Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again',
    );
  });

  it('keeps its resourceVersion when nothing changes', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a', { x: '1' }) });
    fixture.clock.advance(60_000);
    const put = await fixture.request('update', {
      ...configMaps,
      name: 'a',
      body: map('a', { x: '1' }),
    });
    expect(put.object.metadata.resourceVersion).toBe(created.metadata.resourceVersion);
    const patch = await fixture.request('patch', {
      ...configMaps,
      name: 'a',
      body: { data: { x: '1' } },
      contentType: 'application/merge-patch+json',
    });
    expect(patch.object).toEqual(created);
  });

  it('is rejected if its name or namespace differs from the URL', async () => {
    await fixture.create({ ...configMaps, body: map('a') });
    const name = await fixture.refusal('update', { ...configMaps, name: 'a', body: map('b') });
    expect(name.message).toBe('the name of the object (b) does not match the name on the URL (a)');
    const namespace = await fixture.refusal('create', {
      ...configMaps,
      body: { metadata: { name: 'b', namespace: 'other' } },
    });
    expect(namespace.message).toBe(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  });

  it('is not changed by a dry run', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a', { x: '1' }) });
    await fixture.create({ ...configMaps, query: 'dryRun=All', body: map('b') });
    const patch = { body: { data: { x: '2' } }, contentType: 'application/merge-patch+json' };
    const query = 'dryRun=All';
    const { object } = await fixture.request('patch', {
      ...configMaps,
      name: 'a',
      query,
      ...patch,
    });
    expect(object['data']).toEqual({ x: '2' });
    await fixture.request('delete', { ...configMaps, name: 'a', query });
    expect((await fixture.list(configMaps)).items).toEqual([created]);
    const exists = await fixture.refusal('create', { ...configMaps, query, body: map('a') });
    expect(exists.reason).toBe('AlreadyExists');
  });

  it('may have a resourceVersion on create only in a dry run', async () => {
    const versioned = { ...map('a'), metadata: { name: 'a', resourceVersion: '5' } };
    const created = await fixture.create({ ...configMaps, query: 'dryRun=All', body: versioned });
    expect(created.metadata.name).toBe('a');
    const rejection = await fixture.refusal('create', { ...configMaps, body: versioned });
    expect(rejection.message).toBe('resourceVersion should not be set on objects to be created');
  });

  it.each([
    ['an apply', 'patch', { contentType: 'application/apply-patch+yaml', query: 'fieldManager=a' }],
    ['a PUT', 'update', {}],
  ] as const)(
    'is created by %s only if its resourceVersion is a number',
    async (_, verb, options) => {
      const request = (resourceVersion: string) => ({
        ...options,
        resource: 'endpoints',
        name: 'a',
        body: { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'a', resourceVersion } },
      });
      expect((await fixture.refusal(verb, request('web'))).message).toContain(
        'parsing "web": invalid syntax',
      );
      expect((await fixture.request(verb, request('5'))).code).toBe(201);
    },
  );

  it('without finalizers is deleted immediately, with a Status that identifies it', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a') });
    const { code, object } = await fixture.request('delete', { ...configMaps, name: 'a' });
    expect([code, object]).toEqual([
      200,
      {
        kind: 'Status',
        apiVersion: 'v1',
        metadata: {},
        status: 'Success',
        details: { name: 'a', kind: 'configmaps', uid: created.metadata.uid },
      },
    ]);
    expect((await fixture.list(configMaps)).names).toEqual([]);
  });

  it('with finalizers is deleted when the last one is removed', async () => {
    const body = { metadata: { name: 'a', finalizers: ['example.com/hold'] } };
    await fixture.create({ ...configMaps, body });
    const { object } = await fixture.request('delete', { ...configMaps, name: 'a' });
    expect(object.metadata.deletionTimestamp).toBe('2026-01-01T00:00:00Z');
    expect((await fixture.list(configMaps)).names).toEqual(['a']);
    await fixture.request('patch', {
      ...configMaps,
      name: 'a',
      body: { metadata: { finalizers: null } },
      contentType: 'application/merge-patch+json',
    });
    expect((await fixture.list(configMaps)).names).toEqual([]);
  });

  it('is not deleted if a precondition fails', async () => {
    const created = await fixture.create({ ...configMaps, body: map('a') });
    const error = await fixture.refusal('delete', {
      ...configMaps,
      name: 'a',
      body: { preconditions: { uid: 'other' } },
    });
    expect([error.code, error.message]).toEqual([
      409,
      `Operation cannot be fulfilled on ConfigMap "a": the UID in the precondition (other) does not match the UID in record (${created.metadata.uid ?? ''}). The object might have been deleted and then recreated`,
    ]);
  });

  it('gets the garbage collector finalizer for its propagation policy', async () => {
    await fixture.create({ ...configMaps, body: map('a') });
    const body = { propagationPolicy: 'Foreground' };
    const { object } = await fixture.request('delete', { ...configMaps, name: 'a', body });
    expect(object.metadata.finalizers).toEqual(['foregroundDeletion']);
    const bad = await fixture.refusal('delete', {
      ...configMaps,
      name: 'a',
      body: { propagationPolicy: 'Sideways' },
    });
    expect(bad.code).toBe(422);
  });

  it('is deleted with its collection, by label', async () => {
    for (const [name, app] of Object.entries({ a: 'x', b: 'y', c: 'x' })) {
      await fixture.create({ ...configMaps, body: { metadata: { name, labels: { app } } } });
    }
    const reply = await fixture.handle('deletecollection', {
      ...configMaps,
      query: 'labelSelector=app%3Dx',
    });
    expect(reply.type === 'list' && reply.page.entries.length).toBe(2);
    expect((await fixture.list(configMaps)).names).toEqual(['b']);
  });

  it('is returned by deletecollection in its state before deletion', async () => {
    const created = await fixture.create({
      ...configMaps,
      body: { metadata: { name: 'a', finalizers: ['example.com/hold'] } },
    });
    const reply = await fixture.handle('deletecollection', configMaps);
    const [entry] = reply.type === 'list' ? reply.page.entries : [];
    expect(JSON.parse(Buffer.from(entry!.bytes).toString())).toEqual(created);
    expect(
      (await fixture.get({ ...configMaps, name: 'a' })).metadata.deletionTimestamp,
    ).toBeDefined();
  });

  it('is rejected with 413 if it exceeds the store request limit', async () => {
    const error = await fixture.refusal('create', {
      resource: 'endpoints',
      body: {
        metadata: { name: 'big', annotations: {} },
        subsets: [
          {
            addresses: Array.from({ length: 45_000 }, () => ({
              ip: '192.0.2.1',
              hostname: 'h'.repeat(30),
            })),
            ports: [{ port: 1 }],
          },
        ],
      },
    });
    expect([error.code, error.reason, error.message]).toEqual([
      413,
      'RequestEntityTooLarge',
      'Request entity too large: etcdserver: request is too large',
    ]);
  });

  it('is rejected with 413 if it has too many nested arrays, even with few commas', async () => {
    const lists = `${'['.repeat(20)}${']'.repeat(20)},`.repeat(45_000);
    const error = await fixture.refusal('create', {
      ...configMaps,
      body: `{"metadata":{"name":"a"},"unknown":[${lists}1]}`,
    });
    expect(error.code).toBe(413);
    await fixture.create({ ...configMaps, body: { metadata: { name: 'a' } } });
    const patch = { ...configMaps, name: 'a', contentType: 'application/merge-patch+json' };
    const patchError = await fixture.refusal('patch', {
      ...patch,
      body: `{"unknown":[${lists}1]}`,
    });
    expect(patchError.code).toBe(413);
    const nulls = Array.from({ length: 60_000 }, (_, at) => `"${at}${'x'.repeat(20)}":null`);
    expect(
      await fixture.request('patch', { ...patch, body: `{"data":{${nulls.join()}}}` }),
    ).toMatchObject({
      code: 200,
    });
  });

  it('is rejected if the body has a different kind', async () => {
    const error = await fixture.refusal('create', {
      resource: 'namespaces',
      body: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x' } },
    });
    expect(error.code).toBe(400);
    expect(error.message).toContain('Pod in version "v1" cannot be handled as a Namespace');
    const junk = await fixture.refusal('create', {
      resource: 'namespaces',
      body: 'apiVersion: v1',
    });
    expect(junk.message).toContain(
      'the object provided is unrecognized (must be of type Namespace)',
    );
  });

  it('is created by apply, unchanged by the same apply, and conflicts with another manager', async () => {
    const applyRequest = {
      ...configMaps,
      name: 'a',
      contentType: 'application/apply-patch+yaml',
    };
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { x: '1' } };
    const created = await fixture.request('patch', {
      ...applyRequest,
      query: 'fieldManager=one',
      body,
    });
    expect(created.code).toBe(201);
    const again = await fixture.request('patch', {
      ...applyRequest,
      query: 'fieldManager=one',
      body,
    });
    expect([again.code, again.object]).toEqual([200, created.object]);
    const other = { ...body, data: { x: '2' } };
    const error = await fixture.refusal('patch', {
      ...applyRequest,
      query: 'fieldManager=two',
      body: other,
    });
    expect([error.code, error.details?.causes?.[0]?.field]).toEqual([409, '.data.x']);
    const unnamed = await fixture.refusal('patch', { ...applyRequest, body });
    expect(unnamed.message).toContain('fieldManager: Required value: is required for apply patch');
  });
});

// Tests kind-specific behavior of the generic verbs. The expectations match kube-apiserver.
describe('kind strategies', () => {
  let fixture: RestFixture;
  beforeEach(async () => {
    fixture = await new RestFixture().open();
  });
  afterEach(() => fixture.close());

  describe('a PUT of a missing object', () => {
    it.each<[TestRequest, JsonObject]>([
      [{ resource: 'services' }, { spec: { ports: [{ port: 80 }] } }],
      [{ resource: 'limitranges' }, { spec: { limits: [] } }],
      [{ resource: 'runtimeclasses', group: 'node.k8s.io' }, { handler: 'runc' }],
      [{ resource: 'leases', group: 'coordination.k8s.io' }, {}],
    ])('creates it: %j', async (target, rest) => {
      const body = { metadata: { name: 'new' }, ...rest };
      expect((await fixture.request('update', { ...target, name: 'new', body })).code).toBe(201);
      expect((await fixture.get({ ...target, name: 'new' })).metadata.name).toBe('new');
    });

    it('conflicts if the body has the UID of a deleted object', async () => {
      const leases = { resource: 'leases', group: 'coordination.k8s.io' };
      const held = await fixture.create({ ...leases, body: { metadata: { name: 'a' } } });
      await fixture.request('delete', { ...leases, name: 'a' });
      const error = await fixture.refusal('update', { ...leases, name: 'a', body: held });
      expect(error).toMatchObject({ code: 409, reason: 'Conflict' });
      const { uid, ...metadata } = held.metadata;
      const created = await fixture.request('update', {
        ...leases,
        name: 'a',
        body: { ...held, metadata },
      });
      expect([created.code, uid]).toEqual([201, expect.any(String)]);
    });

    it('returns 404 for most kinds', async () => {
      const body = { metadata: { name: 'new' } };
      const error = await fixture.refusal('update', { resource: 'configmaps', name: 'new', body });
      expect(error.code).toBe(404);
    });
  });

  describe('priority classes', () => {
    const classes = { resource: 'priorityclasses', group: 'scheduling.k8s.io' };
    const critical = { ...classes, name: 'system-node-critical' };

    it('of the system cannot be deleted', async () => {
      await fixture.create({
        ...classes,
        body: { metadata: { name: critical.name }, value: 2_000_001_000 },
      });
      const error = await fixture.refusal('delete', critical);
      expect(error.code).toBe(403);
      expect(error.message).toBe(
        'priorityclasses.scheduling.k8s.io "system-node-critical" is forbidden: this is a system priority class and cannot be deleted',
      );
    });

    it('default to value 0 and do not increment their generation', async () => {
      const created = await fixture.create({ ...classes, body: { metadata: { name: 'low' } } });
      expect(created).toMatchObject({ value: 0, metadata: { generation: 1 } });
      const body = { ...created, description: 'for the night' };
      const { object } = await fixture.request('update', { ...classes, name: 'low', body });
      expect(object).toMatchObject({ description: 'for the night', metadata: { generation: 1 } });
    });
  });

  it('returns a force-deleted Pod with its deletion timestamp', async () => {
    const pods = { resource: 'pods' };
    const spec = { containers: [{ name: 'a', image: 'a' }] };
    await fixture.create({ ...pods, body: { metadata: { name: 'p' }, spec } });
    const deleted = await fixture.request('delete', {
      ...pods,
      name: 'p',
      query: 'gracePeriodSeconds=0',
    });
    expect(deleted.object.metadata).toMatchObject({
      generation: 2,
      deletionGracePeriodSeconds: 0,
      deletionTimestamp: '2026-01-01T00:00:00Z',
    });
  });

  it('maintains lastPhaseTransitionTime on a PersistentVolume', async () => {
    const volumes = { resource: 'persistentvolumes' };
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: '/a' },
    };
    const created = await fixture.create({ ...volumes, body: { metadata: { name: 'v' }, spec } });
    const first = '2026-01-01T00:00:00Z';
    expect(created['status']).toEqual({ phase: 'Pending', lastPhaseTransitionTime: first });
    const updateStatus = async (status: JsonObject): Promise<unknown> => {
      const target = { ...volumes, name: 'v', subresource: 'status' };
      return (
        await fixture.request('update', {
          ...target,
          body: { metadata: { name: 'v' }, spec, status },
        })
      ).object['status'];
    };
    fixture.clock.advance(5000);
    expect(await updateStatus({ phase: 'Pending', message: 'm' })).toMatchObject({
      lastPhaseTransitionTime: first,
    });
    expect(await updateStatus({ phase: 'Bound', lastPhaseTransitionTime: first })).toMatchObject({
      lastPhaseTransitionTime: '2026-01-01T00:00:05Z',
    });
    const explicitTime = '2020-01-01T00:00:00Z';
    expect(
      await updateStatus({ phase: 'Failed', lastPhaseTransitionTime: explicitTime }),
    ).toMatchObject({
      lastPhaseTransitionTime: explicitTime,
    });
  });
});
