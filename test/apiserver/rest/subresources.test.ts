import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { pod as podManifest } from '../../support/objects/objects.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const pods = { resource: 'pods' };
const merge = 'application/merge-patch+json';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

const pod = (name: string, spec: object = {}): Promise<KubeObject> =>
  fixture.create({ ...pods, body: podManifest(name, spec, { labels: { app: 'web' } }) });

describe('/status', () => {
  it('changes status and annotations, never spec; the main endpoint never changes status', async () => {
    const created = await pod('p');
    const input = {
      metadata: { annotations: { seen: 'yes' } },
      spec: { nodeName: 'n' },
      status: { phase: 'Running' },
    };
    const { object } = await fixture.request('patch', {
      ...pods,
      name: 'p',
      subresource: 'status',
      body: input,
      contentType: merge,
    });
    expect(object['status']).toMatchObject({ phase: 'Running' });
    expect(object['spec']).toEqual(created['spec']);
    expect(object.metadata.annotations).toEqual({ seen: 'yes' });
    expect(object.metadata.generation).toBe(1);
    const put = await fixture.request('update', {
      ...pods,
      name: 'p',
      body: { ...object, status: {} },
    });
    expect(put.object).toEqual(object);
    const owners = object.metadata.managedFields ?? [];
    expect(owners.map((entry) => entry.subresource)).toContain('status');
  });

  it.each([
    ['as it is', 'resourcequotas', {}, 'labels annotations finalizers ownerReferences'],
    [
      'without owners',
      'pods',
      { containers: [{ name: 'c', image: 'i' }] },
      'labels annotations finalizers',
    ],
    [
      'not at all',
      'volumeattachments.storage.k8s.io',
      { attacher: 'a', nodeName: 'n', source: { persistentVolumeName: 'v' } },
      '',
    ],
  ])('accepts metadata %s: %s', async (_how, kind, spec, taken) => {
    const [resource = '', ...group] = kind.split('.');
    const target = { resource, group: group.join('.') };
    await fixture.create({ ...target, body: { metadata: { name: 'a' }, spec } });
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'o', uid: 'u' };
    const texts = { x: 'y' };
    const metadata = {
      labels: texts,
      annotations: texts,
      finalizers: ['example.com/x'],
      ownerReferences: [owner],
    };
    const { object } = await fixture.request('patch', {
      ...target,
      name: 'a',
      subresource: 'status',
      body: { metadata },
      contentType: merge,
    });
    const found = Object.keys(metadata).filter((field) => object.metadata[field] !== undefined);
    expect(found.join(' ')).toBe(taken);
  });

  it('returns 404 for a kind without a status subresource', async () => {
    const error = await fixture.refusal('get', {
      resource: 'configmaps',
      name: 'a',
      subresource: 'status',
    });
    expect([error.code, error.message]).toEqual([
      404,
      'the server could not find the requested resource',
    ]);
  });
});

describe('a pod', () => {
  it('can be bound only once', async () => {
    await pod('p');
    const body = { metadata: { name: 'p' }, target: { kind: 'Node', name: 'n1' } };
    const binding = { ...pods, name: 'p', subresource: 'binding', body };
    expect((await fixture.request('create', binding)).code).toBe(201);
    const bound = await fixture.get({ ...pods, name: 'p' });
    expect(bound['spec']).toMatchObject({ nodeName: 'n1' });
    expect(bound.metadata.generation).toBe(1);
    expect(JSON.stringify(bound['status'])).toContain('"PodScheduled"');
    const again = await fixture.refusal('create', binding);
    expect(again.message).toContain('pod p is already assigned to node "n1"');
  });

  it('cannot be bound while it has scheduling gates', async () => {
    await pod('held', { schedulingGates: [{ name: 'example.com/quota' }] });
    const body = { metadata: { name: 'held' }, target: { name: 'n1' } };
    const rejection = await fixture.refusal('create', {
      ...pods,
      name: 'held',
      subresource: 'binding',
      body,
    });
    expect([rejection.code, rejection.message]).toEqual([
      409,
      'Operation cannot be fulfilled on pods/binding "held": pod held has non-empty .spec.schedulingGates',
    ]);
  });

  it('cannot be bound by a Binding with a different name', async () => {
    await pod('p');
    for (const metadata of [{}, { name: 'q' }]) {
      const body = { metadata, target: { name: 'n1' } };
      const rejection = await fixture.refusal('create', {
        ...pods,
        name: 'p',
        subresource: 'binding',
        body,
      });
      expect([rejection.code, rejection.message]).toEqual([
        400,
        'name in URL does not match name in Binding object',
      ]);
    }
  });

  it('cannot be bound if the UID or resourceVersion of the Binding differs', async () => {
    await pod('p');
    const binding = { ...pods, name: 'p', subresource: 'binding' };
    for (const seen of [{ uid: 'x' }, { resourceVersion: '1' }]) {
      const body = { metadata: { name: 'p', ...seen }, target: { name: 'n1' } };
      const rejection = await fixture.refusal('create', { ...binding, body });
      expect([rejection.code, rejection.message]).toEqual([
        409,
        expect.stringContaining('in precondition: '),
      ]);
    }
    expect((await fixture.get({ ...pods, name: 'p' }))['spec']).not.toHaveProperty('nodeName');
  });

  it('is deleted immediately if unscheduled, and gracefully otherwise', async () => {
    await pod('free');
    await fixture.request('delete', { ...pods, name: 'free' });
    await pod('bound', { nodeName: 'n1' });
    const { object } = await fixture.request('delete', { ...pods, name: 'bound' });
    expect(object.metadata).toMatchObject({
      deletionGracePeriodSeconds: 30,
      deletionTimestamp: '2026-01-01T00:00:30Z',
      generation: 2,
    });
    const query = 'gracePeriodSeconds=5';
    const shorter = await fixture.request('delete', { ...pods, name: 'bound', query });
    expect(shorter.object.metadata.deletionTimestamp).toBe('2026-01-01T00:00:05Z');
    const longer = await fixture.request('delete', {
      ...pods,
      name: 'bound',
      query: 'gracePeriodSeconds=60',
    });
    expect(longer.object).toEqual(shorter.object);
    await fixture.request('delete', { ...pods, name: 'bound', query: 'gracePeriodSeconds=0' });
    expect((await fixture.list(pods)).names).toEqual([]);
  });

  it.each<[string, object, string]>([
    ['its spec', { terminationGracePeriodSeconds: 9e18 }, ''],
    ['the query', {}, 'gracePeriodSeconds=300000000000'],
  ])(
    'gets a representable deletionTimestamp for a huge grace period in %s',
    async (_where, spec, query) => {
      await pod('bound', { nodeName: 'n1', ...spec });
      const { object } = await fixture.request('delete', { ...pods, name: 'bound', query });
      expect(object.metadata.deletionTimestamp).toBe('2318-04-12T23:47:16Z');
      const again = { ...pods, name: 'bound', query: 'gracePeriodSeconds=5' };
      const { metadata } = (await fixture.request('delete', again)).object;
      expect(metadata.deletionTimestamp).toBe('2026-01-01T00:00:05Z');
    },
  );

  it('can be deleted with the maximum int64 grace period', async () => {
    await pod('bound', { nodeName: 'n1' });
    const body = '{"gracePeriodSeconds": 9223372036854775807}';
    const { object } = await fixture.request('delete', { ...pods, name: 'bound', body });
    expect(object.metadata.deletionGracePeriodSeconds).toBe(9_223_372_036);
  });

  it('accepts ephemeral containers, which cannot be changed or removed', async () => {
    await pod('p');
    const at = { ...pods, name: 'p', subresource: 'ephemeralcontainers', contentType: merge };
    const one = { name: 'debug', image: 'busybox' };
    const labels = { app: 'other' };
    const body = { metadata: { labels }, spec: { ephemeralContainers: [one] } };
    const { object } = await fixture.request('patch', { ...at, body });
    expect(object.metadata.labels).toEqual({ app: 'web' });
    const patchError = async (ephemeralContainers: object[]): Promise<string> =>
      (await fixture.refusal('patch', { ...at, body: { spec: { ephemeralContainers } } })).message;
    const existing = 'existing ephemeral containers "debug" may not be';
    expect(await patchError([])).toContain(`${existing} removed`);
    expect(await patchError([{ ...one, image: 'alpine' }])).toContain(
      `${existing} changed\n- image: "busybox"\n+ image: "alpine"`,
    );
  });

  it('that is a mirror Pod rejects ephemeral containers', async () => {
    const metadata = { name: 'static', annotations: { 'kubernetes.io/config.mirror': 'x' } };
    const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] };
    await fixture.request('create', {
      ...pods,
      body: { apiVersion: 'v1', kind: 'Pod', metadata, spec },
    });
    const error = await fixture.refusal('patch', {
      ...pods,
      name: 'static',
      subresource: 'ephemeralcontainers',
      contentType: merge,
      body: { spec: { ephemeralContainers: [{ name: 'debug', image: 'busybox' }] } },
    });
    expect([error.code, error.message]).toEqual([
      422,
      'Pod "static" is invalid: []: Forbidden: static pods do not support ephemeral containers',
    ]);
  });

  it('without a node has no logs and rejects exec', async () => {
    await pod('p');
    const error = await fixture.refusal('create', { ...pods, name: 'p', subresource: 'exec' });
    expect([error.code, error.message]).toEqual([400, 'pod p does not have a host assigned']);
    const log = { ...pods, name: 'p', subresource: 'log' };
    expect(await fixture.handle('get', log)).toEqual({ type: 'nothing' });
    const missing = await fixture.refusal('get', { ...log, name: 'q' });
    expect(missing.message).toBe('pods "q" not found');
  });

  it.each([
    ['tailLines=0&limitBytes=1&sinceSeconds=1', 404, 'pods "q" not found'],
    ['sinceTime=2020-01-01T00:00:00Z', 404, 'pods "q" not found'],
    ['tailLines=-1', 422, 'PodLogOptions "q" is invalid: tailLines: Invalid value: -1: must be'],
    ['limitBytes=0', 422, 'limitBytes: Invalid value: 0: must be greater than 0'],
    ['sinceSeconds=0', 422, 'sinceSeconds: Invalid value: 0: must be greater than 0'],
    ['sinceSeconds=0&sinceTime=', 422, 'is invalid: []: Forbidden: at most one of'],
    ['stream=Stdout', 422, 'stream: Forbidden: may not be specified'],
    ['tailLines=x', 400, 'strconv.ParseInt: parsing "x": invalid syntax'],
    ['sinceTime=x', 400, 'cannot parse "x" as "2006"'],
  ])('is looked up only after its log options are validated: %s', async (query, code, message) => {
    const error = await fixture.refusal('get', { ...pods, name: 'q', subresource: 'log', query });
    expect(error.code).toBe(code);
    expect(error.message).toContain(message);
  });

  it('requires a valid container name for logs', async () => {
    const container = (name: string) => ({ name, image: 'i' });
    const spec = { containers: ['a', 'b'].map(container), initContainers: [container('first')] };
    const metadata = { name: 'two' };
    await fixture.request('create', {
      ...pods,
      body: { apiVersion: 'v1', kind: 'Pod', metadata, spec },
    });
    const log = { ...pods, name: 'two', subresource: 'log' };
    const messageFor = async (query: string): Promise<string> =>
      (await fixture.refusal('get', { ...log, query })).message;
    expect(await messageFor('')).toBe(
      'a container name must be specified for pod two, choose one of: [first a b]',
    );
    expect(await messageFor('container=c')).toBe('container c is not valid for pod two');
    const first = await fixture.handle('get', { ...log, query: 'container=first' });
    expect(first.type).toBe('nothing');
  });

  it.each([
    ['https:p:443', 'pod p does not have a host assigned'],
    ['q:80', 'pods "q" not found'],
    ['ftp:p:80', 'invalid pod request "ftp:p:80"'],
    ['a:b:c:d', 'invalid pod request "a:b:c:d"'],
  ])('is resolved from the proxy name %s', async (name, message) => {
    await pod('p');
    const error = await fixture.refusal('get', { ...pods, name, subresource: 'proxy' });
    expect(error.message).toBe(message);
  });
});

describe('reviews', () => {
  it('return the user identity and access decisions', async () => {
    const self = await fixture.create({
      resource: 'selfsubjectreviews',
      group: 'authentication.k8s.io',
      body: {},
    });
    expect(self['status']).toEqual({
      userInfo: { username: 'admin', groups: ['system:masters'] },
    });
    expect(self.metadata.creationTimestamp).toBe('2026-01-01T00:00:00Z');
    const access = await fixture.create({
      resource: 'selfsubjectaccessreviews',
      group: 'authorization.k8s.io',
      body: { spec: { resourceAttributes: { verb: 'list', resource: 'pods' } } },
    });
    expect(access['status']).toMatchObject({ allowed: true });
    const tokens = { resource: 'tokenreviews', group: 'authentication.k8s.io' };
    const good = await fixture.create({ ...tokens, body: { spec: { token: 'good' } } });
    expect(good['status']).toMatchObject({ authenticated: true, user: { username: 'admin' } });
    const bad = await fixture.create({ ...tokens, body: { spec: { token: 'bad' } } });
    expect(bad['status']).not.toHaveProperty('authenticated');
    const empty = await fixture.refusal('create', {
      resource: 'selfsubjectaccessreviews',
      group: 'authorization.k8s.io',
      body: { spec: {} },
    });
    expect(empty.code).toBe(422);
  });

  it('of access must have empty metadata', async () => {
    const spec = { user: 'jane', resourceAttributes: { verb: 'list', resource: 'pods' } };
    const input = { resource: 'subjectaccessreviews', group: 'authorization.k8s.io' };
    const named = { metadata: { name: 'x' }, spec };
    expect(await fixture.refusal('create', { ...input, body: named })).toMatchObject({
      code: 422,
      message:
        '.authorization.k8s.io "" is invalid: metadata: Invalid value: {"name":"x"}: must be empty',
    });
    const path = { metadata: {}, spec: { user: 'jane', nonResourceAttributes: { path: '/a' } } };
    const local = { ...input, resource: 'localsubjectaccessreviews', namespace: 'default' };
    expect((await fixture.refusal('create', { ...local, body: path })).message).toContain(
      'Invalid value: {"Path":"/a","Verb":""}: disallowed on this kind of request',
    );
    // System-managed metadata is ignored.
    const sent = { metadata: { namespace: 'default', uid: 'x' }, spec };
    expect(await fixture.create({ ...input, body: sent })).toMatchObject({ metadata: {} });
    const labels = { metadata: { creationTimestamp: null, labels: {} }, spec };
    expect(await fixture.create({ ...input, body: labels })).toHaveProperty('status.allowed');
  });

  it('cannot be listed', async () => {
    const error = await fixture.refusal('list', {
      resource: 'tokenreviews',
      group: 'authentication.k8s.io',
    });
    expect(error.code).toBe(405);
  });
});

describe('namespaces/finalize', () => {
  it('updates spec.finalizers and deletes a terminating namespace when the last is removed', async () => {
    const namespaces = { resource: 'namespaces', name: 'work' };
    const created = await fixture.create({
      ...namespaces,
      body: { metadata: { name: 'work' }, spec: { finalizers: ['kubernetes'] } },
    });
    const finalize = { ...namespaces, subresource: 'finalize' };
    const extra = { ...created, spec: { finalizers: ['kubernetes', 'example.com/x'] } };
    const put = await fixture.request('update', { ...finalize, body: extra });
    expect(put.object['spec']).toEqual(extra.spec);
    const { object } = await fixture.request('delete', namespaces);
    expect(object['status']).toMatchObject({ phase: 'Terminating' });
    await fixture.request('update', { ...finalize, body: { ...object, spec: {} } });
    expect((await fixture.list({ resource: 'namespaces' })).names).toEqual(['default']);
  });
});
