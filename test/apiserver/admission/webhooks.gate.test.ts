// Tests admission webhooks end to end, with a real webhook server and a cluster.
import { Socket } from 'node:net';
import { holdTimeouts } from '../../support/clocks/hold-timeouts.ts';
import { startCluster, type Cluster } from '../../../cluster/index.ts';
import { configMap } from '../../support/objects/objects.ts';
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startWebhook(() => ({ allowed: true }));
  cluster = await startCluster({ webhookServiceUrl: [`default/hook=${hook.url}`] });
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});
beforeEach(async () => {
  await cluster.reset();
  hook.respond = () => ({ allowed: true });
  hook.reviews.length = 0;
});

const rule = { operations: ['*'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] };

const configuration = (kind: 'Mutating' | 'Validating', more: object = {}) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: `${kind}WebhookConfiguration`,
  metadata: { name: kind.toLowerCase() },
  webhooks: [
    {
      name: `${kind.toLowerCase()}.example.com`,
      clientConfig: { url: `${hook.url}/hook`, caBundle: hook.caBundle },
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      rules: [rule],
      ...more,
    },
  ],
});

const patch = (...operations: readonly object[]) => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
});

it('sends the request to a validating webhook and returns its denial', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Validating'));
  await admin.create(configMap('fine', { a: 'b' }));
  const { apiVersion, request } = hook.reviews[0] ?? {};
  expect(apiVersion).toBe('admission.k8s.io/v1');
  expect(request).toMatchObject({
    kind: { group: '', version: 'v1', kind: 'ConfigMap' },
    resource: { group: '', version: 'v1', resource: 'configmaps' },
    name: 'fine',
    namespace: 'default',
    operation: 'CREATE',
    userInfo: { username: 'kubernetes-admin' },
    object: { data: { a: 'b' } },
    oldObject: null,
    dryRun: false,
    options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1' },
  });
  hook.respond = () => ({
    allowed: false,
    status: { message: 'not today', code: 418, reason: 'Teapot' },
  });
  await expect(admin.delete(configMap('fine'))).rejects.toMatchObject({
    code: 418,
    reason: 'Teapot',
    message: 'admission webhook "validating.example.com" denied the request: not today',
  });
  expect(hook.reviews.at(-1)?.request).toMatchObject({
    operation: 'DELETE',
    object: null,
    oldObject: { data: { a: 'b' } },
  });
});

it('does not call a webhook if a delete precondition fails', async () => {
  const admin = cluster.client();
  await admin.create(configMap('fine'));
  await admin.create(configuration('Validating'));
  const deletion = admin.delete(configMap('fine'), { preconditions: { uid: 'of another' } });
  await expect(deletion).rejects.toMatchObject({ code: 409, reason: 'Conflict' });
  expect(hook.reviews).toEqual([]);
});

it('queues webhook calls fairly between users', async () => {
  holdTimeouts(0);
  const admin = cluster.client();
  await admin.create({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'writers' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' },
    subjects: ['otto', 'anna'].map((name) => ({ kind: 'User', name })),
  });
  await admin.create(configuration('Validating', { timeoutSeconds: 30 }));
  const otto = cluster.client('otto');
  const burst = Array.from({ length: 300 }, (_, at) => otto.create(configMap(`a${at}`)));
  await Promise.all([...burst, cluster.client('anna').create(configMap('b'))]);
  const names = hook.reviews.map(({ request }) => request.name);
  expect(names).toHaveLength(301);
  expect(names.indexOf('b')).toBeLessThan(100);
});

it('applies a mutating patch and defaults before calling validating webhooks', async () => {
  const admin = cluster.client();
  const pods = { rules: [{ ...rule, resources: ['pods'] }] };
  await admin.create(configuration('Mutating', pods));
  await admin.create(configuration('Validating', pods));
  hook.respond = ({ request }) =>
    request.object !== null && hook.reviews.length === 1
      ? patch({ op: 'add', path: '/spec/containers/-', value: { name: 'sidecar', image: 'proxy' } })
      : { allowed: true, warnings: ['seen'] };
  const warnings: string[] = [];
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'main', image: 'a' }] },
  };
  const created = await admin.create(pod, { onWarning: (text) => warnings.push(text) });
  const sidecar = { name: 'sidecar', image: 'proxy', imagePullPolicy: 'Always' };
  expect(created).toMatchObject({ spec: { containers: [{ name: 'main' }, sidecar] } });
  expect(hook.reviews[1]?.request.object).toMatchObject({
    spec: { containers: [{ name: 'main' }, sidecar] },
  });
  expect(warnings).toContain('seen');
});

it('applies a patch that is an array of bytes, as kube-rs sends it', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Mutating'));
  const bytes = [...Buffer.from('[{"op":"add","path":"/data/new","value":"größe"}]')];
  hook.respond = () => ({ allowed: true, patchType: 'JSONPatch', patch: bytes });
  expect((await admin.create(configMap('a', { a: 'b' }))).data).toEqual({ a: 'b', new: 'größe' });
  hook.respond = () => ({ allowed: true, patchType: 'JSONPatch', patch: [256] });
  await expect(admin.create(configMap('b'))).rejects.toThrow('cannot unmarshal number 256');
});

it('does not bypass the webhook when the client disconnects, even with failurePolicy Ignore', async () => {
  const admin = cluster.client();
  for (const kind of ['Mutating', 'Validating'] as const) {
    const configured = await admin.create(configuration(kind, { failurePolicy: 'Ignore' }));
    const abortController = new AbortController();
    hook.respond = () => {
      abortController.abort();
      return undefined;
    };
    const created = admin.create(configMap('left'), { signal: abortController.signal });
    await expect(created).rejects.toThrow('aborted');
    await admin.delete(configured);
  }
  await expect(admin.get(configMap('left'))).rejects.toMatchObject({ code: 404 });
});

it('calls a Service webhook at the configured URL override, even without a caBundle', async () => {
  const admin = cluster.client();
  const service = { namespace: 'default', name: 'hook', path: '/behind' };
  await admin.create(configuration('Validating', { clientConfig: { service } }));
  let requestedPath = '';
  hook.respond = (_review, path) => {
    requestedPath = path;
    return { allowed: true };
  };
  await admin.create(configMap('a'));
  expect(requestedPath).toBe('/behind?timeout=10s');
  await admin.create({
    ...configuration('Validating', { clientConfig: { service: { ...service, name: 'other' } } }),
    metadata: { name: 'other' },
  });
  await expect(admin.create(configMap('b'))).rejects.toThrow(
    'failed to call webhook: Post "https://other.default.svc:443/behind?timeout=10s": service "other" not found',
  );
});

it('resolves a Service through manually created Endpoints', async () => {
  const admin = cluster.client();
  const named = { name: 'written' };
  const ports = [{ port: 443, targetPort: 9443 }];
  await admin.create({ apiVersion: 'v1', kind: 'Service', metadata: named, spec: { ports } });
  const clientConfig = { service: { namespace: 'default', ...named } };
  await admin.create(configuration('Validating', { clientConfig, timeoutSeconds: 1 }));
  const none = 'no endpoints available for service "written"';
  await expect(admin.create(configMap('a'))).rejects.toThrow(none);
  // Endpoints cannot name a loopback address, so the connection is intercepted before it is made.
  const subsets = [{ addresses: [{ ip: '192.0.2.99' }], ports: [{ port: 9443 }] }];
  await admin.create({ apiVersion: 'v1', kind: 'Endpoints', metadata: named, subsets });
  const connect = jest.spyOn(Socket.prototype, 'connect').mockImplementation(function () {
    this.connecting = true;
    setImmediate(() => this.destroy(new Error('intercepted')));
    return this;
  });
  try {
    await expect(admin.create(configMap('a'))).rejects.toMatchObject({ code: 500 });
    const [{ host, port }] = connect.mock.calls[0].flat();
    expect(`${host}:${port}`).toBe('192.0.2.99:9443');
  } finally {
    connect.mockRestore();
  }
});

describe('a webhook is not called', () => {
  it.each<[string, object]>([
    ['if objectSelector does not match', { objectSelector: { matchLabels: { a: 'b' } } }],
    ['if namespaceSelector does not match', { namespaceSelector: { matchLabels: { a: 'b' } } }],
    [
      'when a condition is false',
      { matchConditions: [{ name: 'a', expression: `object.metadata.name != 'a'` }] },
    ],
    ['for other operations', { rules: [{ ...rule, operations: ['DELETE'] }] }],
  ])('%s', async (_what, more) => {
    const admin = cluster.client();
    await admin.create(configuration('Validating', more));
    await admin.create(configMap('a'));
    expect(hook.reviews).toEqual([]);
  });
});

describe('a webhook that does not respond', () => {
  it.each<[string, () => object | string | undefined, string]>([
    ['in time', () => undefined, 'context deadline exceeded'],
    ['with a review', () => '{}', 'received invalid webhook response: webhook response was absent'],
    [
      'with a boolean allowed field',
      () => ({ allowed: 'true' }),
      'failed to call webhook: json: cannot unmarshal string into Go struct field AdmissionResponse.response.allowed of type bool',
    ],
    ['with the request UID', () => ({ uid: 'other' }), 'expected response.uid='],
    [
      'without a patch',
      () => patch({ op: 'remove', path: '/data' }),
      'received invalid webhook response: validating webhook may not return response.patch',
    ],
    [
      'with JSON',
      () => '<html>',
      "couldn't get version/kind; json parse error: json: cannot unmarshal string into Go value",
    ],
  ])('%s fails the write unless failurePolicy is Ignore', async (_what, answer, message) => {
    const admin = cluster.client();
    hook.respond = answer;
    await admin.create(configuration('Validating', { timeoutSeconds: 1 }));
    await expect(admin.create(configMap('a'))).rejects.toMatchObject({
      code: 500,
      message: expect.stringContaining(message),
    });
    await admin.change(configuration('Validating'), (found: ReturnType<typeof configuration>) => {
      Object.assign(found.webhooks[0] ?? {}, { failurePolicy: 'Ignore' });
    });
    await admin.create(configMap('a'));
  });
});

it('passes on the details of a denial, tolerating missing fields but not wrong types', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Validating'));
  const details = { causes: [{ field: 'data.a' }, null], retryAfterSeconds: 5, more: [1] };
  hook.respond = () => ({ allowed: false, status: { message: 'no', code: 4290, details } });
  await expect(admin.create(configMap('a'))).rejects.toMatchObject({
    code: 999,
    details: { causes: [{ field: 'data.a', message: '' }, { message: '' }], retryAfterSeconds: 5 },
  });
  hook.respond = () => ({ allowed: false, status: { details: { causes: ['why'] } } });
  await expect(admin.create(configMap('a'))).rejects.toThrow(
    'json: cannot unmarshal string into Go struct field StatusDetails.response.status.details.causes of type v1.StatusCause',
  );
});

it('restores the namespace and managedFields if a webhook removes or corrupts them', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Mutating'));
  hook.respond = () =>
    patch(
      { op: 'remove', path: '/metadata/namespace' },
      { op: 'replace', path: '/metadata/managedFields', value: [{ manager: 'old' }] },
    );
  const warnings: string[] = [];
  const created = await admin.create(configMap('a'), { onWarning: (text) => warnings.push(text) });
  expect(created.metadata.namespace).toBe('default');
  expect(warnings).toEqual([expect.stringContaining('managedFields was in an invalid state')]);
});

it('drops invalid fieldsV1 keys that a webhook adds to managedFields', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Mutating'));
  const entry = { manager: 'x', operation: 'Update', apiVersion: 'v1', fieldsType: 'FieldsV1' };
  const value = [{ ...entry, fieldsV1: { 'f:data': {}, 'x:junk': '1' } }];
  hook.respond = () => patch({ op: 'add', path: '/metadata/managedFields', value });
  const { metadata } = await admin.create(configMap('a'));
  expect(metadata.managedFields).toEqual([{ ...entry, fieldsV1: { 'f:data': {} } }]);
});

it('fails the write if the patch is not a JSON Patch', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Mutating'));
  const encodedPatch = Buffer.from('{}').toString('base64');
  hook.respond = () => ({ allowed: true, patchType: 'JSONPatch', patch: encodedPatch });
  await expect(admin.create(configMap('a'))).rejects.toThrow(
    'received undecodable patch in webhook response: json: cannot unmarshal object into Go value of type jsonpatch.Patch',
  );
});

it('accepts thousands of warnings and fails closed on an oversized response', async () => {
  const admin = cluster.client();
  await admin.create(configuration('Validating', { failurePolicy: 'Ignore' }));
  const warns = (count: number) => () => ({ allowed: true, warnings: Array(count).fill('a') });
  hook.respond = warns(9_000);
  await admin.create(configMap('a'));
  hook.respond = warns(100_000);
  await expect(admin.create(configMap('b'))).rejects.toThrow('values or more');
});

it('exempts webhook configurations from webhooks and sends dry runs to NoneOnDryRun webhooks', async () => {
  const admin = cluster.client();
  hook.respond = () => ({ allowed: false });
  const everything = {
    apiGroups: ['*'],
    apiVersions: ['*'],
    operations: ['*'],
    resources: ['*/*'],
  };
  const created = {
    ...configuration('Validating'),
    webhooks: [{ ...configuration('Validating').webhooks[0], rules: [everything] }],
  };
  await admin.create(created);
  await expect(admin.create(configMap('a'))).rejects.toThrow(
    'denied the request without explanation',
  );
  await admin.delete(created);
  hook.respond = () => ({ allowed: true });
  await admin.create(configuration('Validating', { sideEffects: 'NoneOnDryRun' }));
  await admin.create(configMap('a'), { dryRun: true });
  expect(hook.reviews.at(-1)?.request['dryRun']).toBe(true);
});

it.each([
  ['Fail', 403],
  ['Ignore', 201],
])(
  'with the policy %s, a match condition that fails skips the call and gives %i',
  async (failurePolicy, expected) => {
    const admin = cluster.client();
    const matchConditions = [{ name: 'broken', expression: "object.data.missing == 'a'" }];
    await admin.create(configuration('Validating', { failurePolicy, matchConditions }));
    const { code = 201 } = await admin.create(configMap('a', { a: 'b' })).catch((error) => error);
    expect([code, hook.reviews]).toEqual([expected, []]);
  },
);
