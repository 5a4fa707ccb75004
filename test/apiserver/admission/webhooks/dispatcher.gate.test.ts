import { holdTimeouts } from '../../../support/clocks/hold-timeouts.ts';
import { startCluster, type Cluster } from '../../../../cluster/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { startWebhook, type WebhookServer } from '../../../support/mock-servers/webhook-server.ts';

// Checks that a client cannot bypass a webhook with `failurePolicy: Ignore` by overloading it or by
// provoking a large response.
describe('a slow webhook', () => {
  let hook: WebhookServer;
  let cluster: Cluster;
  beforeAll(async () => {
    hook = await startWebhook(() => ({ allowed: true }));
    cluster = await startCluster();
  });
  afterAll(async () => {
    await cluster.stop();
    await hook.close();
  });

  const configMap = (name: string, data = {}) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data,
  });

  beforeAll(async () => {
    await cluster.client().create({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'busy' },
      webhooks: [
        {
          name: 'busy.example.com',
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          failurePolicy: 'Ignore',
          timeoutSeconds: 8,
          clientConfig: { url: hook.url, caBundle: hook.caBundle },
          rules: [
            { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['configmaps'] },
          ],
        },
      ],
    });
  });

  // The wait in the queue ends, but the webhook's own timeout does not.
  beforeEach(() => holdTimeouts(8000));

  it('calls the webhook even when the same user has many slow calls in flight', async () => {
    const admin = cluster.client();
    hook.respond = ({ request }) =>
      request.name === 'bad' ? { allowed: false, status: { message: 'never' } } : undefined;
    const abortController = new AbortController();
    const { signal } = abortController;
    const slow = Array.from({ length: 70 }, (_, at) =>
      admin.create(configMap(`slow-${at}`), { signal }),
    );
    const ended = Promise.allSettled(slow);
    await expect(admin.create(configMap('bad'))).rejects.toThrow('denied the request: never');
    abortController.abort();
    await ended;
  });

  it('honors a denial whose message echoes a large object', async () => {
    hook.respond = ({ request }) => {
      const message = `not allowed: ${JSON.stringify(request.object?.['data'])}`;
      return { allowed: false, status: { message } };
    };
    const long = configMap('long', { a: ','.repeat(300_000) });
    await expect(cluster.client().create(long)).rejects.toThrow('denied the request: not allowed');
  });

  it('fails the request when the webhook response exceeds the parse limit', async () => {
    hook.respond = () => `[${'[],'.repeat(300_000)}1]`;
    await expect(cluster.client().create(configMap('a'))).rejects.toMatchObject({
      code: 500,
      message: expect.stringMatching(/json parse error: \d+ values or more/),
    });
  });
});

// Tests admission webhooks on subresource and CONNECT requests, and the limits on their mutations.
describe('webhooks for subresources', () => {
  let hook: WebhookServer;
  let cluster: Cluster;
  let api: ApiClient;
  beforeAll(async () => {
    hook = await startWebhook(() => ({ allowed: true }));
    cluster = await startCluster();
    api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  });
  afterAll(async () => {
    api.close();
    await cluster.stop();
    await hook.close();
  });
  beforeEach(async () => {
    await cluster.reset();
    hook.respond = () => ({ allowed: true });
    hook.reviews.length = 0;
  });

  const configuration = (resource: string, group = '', kind = 'Mutating') => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${kind}WebhookConfiguration`,
    metadata: { name: 'hook' },
    webhooks: [
      {
        name: 'hook.example.com',
        clientConfig: { url: hook.url, caBundle: hook.caBundle },
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        rules: [
          { operations: ['*'], apiGroups: [group], apiVersions: ['v1'], resources: [resource] },
        ],
      },
    ],
  });

  const patch = (...operations: readonly object[]) => ({
    allowed: true,
    patchType: 'JSONPatch',
    patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
  });

  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a' },
    spec: { containers: [{ name: 'a', image: 'a' }] },
  };

  it('sends a Scale for /scale and applies the mutated replicas', async () => {
    const admin = cluster.client();
    const labels = { a: 'b' };
    await admin.create({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'a' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: pod.spec },
      },
    });
    await admin.create(configuration('deployments/scale', 'apps'));
    hook.respond = () => patch({ op: 'replace', path: '/spec/replicas', value: 3 });
    const path = '/apis/apps/v1/namespaces/default/deployments/a/scale';
    const response = await api.patch(path, 'merge', { spec: { replicas: 9 } });
    expect(response.json).toMatchObject({ kind: 'Scale', spec: { replicas: 3 } });
    expect(hook.reviews[0]?.request).toMatchObject({
      kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
      options: { kind: 'UpdateOptions' },
      object: { kind: 'Scale', spec: { replicas: 9 } },
      oldObject: { kind: 'Scale', spec: { replicas: 1 } },
    });
  });

  it('sends the Binding or Eviction, but not the resulting Pod write', async () => {
    const admin = cluster.client();
    await admin.create(pod);
    await admin.create(configuration('*/*'));
    const path = '/api/v1/namespaces/default/pods/a';
    const target = { kind: 'Node', name: 'n' };
    await api.post(`${path}/binding`, { metadata: { name: 'a' }, target });
    await api.post(`${path}/eviction`, { metadata: { name: 'a' } });
    expect(hook.reviews.map(({ request }) => request)).toMatchObject([
      {
        operation: 'CREATE',
        subResource: 'binding',
        object: { kind: 'Binding', target },
        oldObject: null,
      },
      {
        operation: 'CREATE',
        subResource: 'eviction',
        object: { kind: 'Eviction' },
        oldObject: null,
      },
    ]);
  });

  it('matches a POST to /bindings as the resource bindings', async () => {
    await cluster.client().create(pod);
    await cluster.client().create(configuration('bindings'));
    hook.respond = () => ({ allowed: false });
    const binding = { metadata: { name: 'a' }, target: { kind: 'Node', name: 'n' } };
    const response = await api.post('/api/v1/namespaces/default/bindings', binding);
    expect(response.json).toMatchObject({ code: 400 });
    expect(hook.reviews.map(({ request }) => request)).toMatchObject([
      { resource: { resource: 'bindings' }, kind: { kind: 'Binding' }, operation: 'CREATE' },
    ]);
    expect(hook.reviews[0]?.request).not.toHaveProperty('subResource');
    await api.post('/api/v1/namespaces/default/pods/a/binding', binding);
    expect(hook.reviews).toHaveLength(1);
  });

  it('matches a namespace status update against the stored labels', async () => {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'n' } };
    const admin = cluster.client();
    await admin.create({ ...namespace, metadata: { name: 'n', labels: { watched: 'yes' } } });
    const { webhooks, ...others } = configuration('namespaces/*', '', 'Validating');
    const namespaceSelector = { matchLabels: { watched: 'yes' } };
    await admin.create({
      ...others,
      webhooks: webhooks.map((each) => ({ ...each, namespaceSelector })),
    });
    hook.respond = () => ({ allowed: false });
    const change = { metadata: { labels: { watched: null } } };
    await expect(admin.subresource(namespace, 'status').patch(change)).rejects.toThrow('denied');
  });

  it('skips a webhook with an objectSelector for CONNECT', async () => {
    const { webhooks, ...others } = configuration('pods/exec', '', 'Validating');
    const matchExpressions = [{ key: 'ignored', operator: 'DoesNotExist' }];
    const objectSelector = { matchExpressions };
    await cluster
      .client()
      .create({ ...others, webhooks: webhooks.map((each) => ({ ...each, objectSelector })) });
    await api.post('/api/v1/namespaces/default/pods/a/exec?command=ls&stdout=true', {});
    expect(hook.reviews).toEqual([]);
  });

  it('lets a webhook deny kubectl exec', async () => {
    await cluster.client().create(configuration('pods/exec', '', 'Validating'));
    hook.respond = () => ({ allowed: false, status: { message: 'no shells' } });
    const response = await api.post(
      '/api/v1/namespaces/default/pods/a/exec?command=ls&stdout=true',
      {},
    );
    expect(response.json).toMatchObject({
      message: 'admission webhook "hook.example.com" denied the request: no shells',
    });
    expect(hook.reviews[0]?.request).toMatchObject({
      operation: 'CONNECT',
      object: { kind: 'PodExecOptions', command: ['ls'], stdout: true },
    });
  });

  it('lets a webhook change the name of a new object, but not its namespace', async () => {
    const admin = cluster.client();
    await admin.create(configuration('configmaps'));
    hook.respond = () => patch({ op: 'replace', path: '/metadata/name', value: 'b' });
    await admin.create(configMap);
    expect((await admin.get({ ...configMap, metadata: { name: 'b' } })).metadata.name).toBe('b');
    hook.respond = () =>
      patch({ op: 'replace', path: '/metadata/namespace', value: 'kube-system' });
    await expect(admin.create(configMap)).rejects.toMatchObject({
      code: 400,
      message:
        'the namespace of the provided object does not match the namespace sent on the request',
    });
  });

  it('discards mutations of system metadata and of fields outside the requested subresource', async () => {
    const admin = cluster.client();
    await admin.create(configuration('*/*'));
    const deletionTimestamp = '2020-01-01T00:00:00Z';
    hook.respond = () =>
      patch({ op: 'add', path: '/metadata/deletionTimestamp', value: deletionTimestamp });
    expect((await admin.create(pod)).metadata).not.toHaveProperty('deletionTimestamp');
    hook.respond = () =>
      patch(
        { op: 'add', path: '/spec/activeDeadlineSeconds', value: 7 },
        { op: 'add', path: '/status/message', value: 'by the webhook' },
        { op: 'add', path: '/metadata/creationTimestamp', value: null },
      );
    const first = await admin.subresource(pod, 'status').patch({ status: { phase: 'Running' } });
    expect(first).toMatchObject({ status: { phase: 'Running', message: 'by the webhook' } });
    expect(first['spec']).not.toHaveProperty('activeDeadlineSeconds');
    hook.respond = () => patch({ op: 'add', path: '/status/message', value: 'again' });
    const second = await admin.patch(pod, { spec: { activeDeadlineSeconds: 8 } });
    expect(second).toMatchObject({
      spec: { activeDeadlineSeconds: 8 },
      status: { message: 'by the webhook' },
    });
  });

  it('reports why a patch cannot be applied', async () => {
    const admin = cluster.client();
    await admin.create(configMap);
    await admin.create(configuration('configmaps'));
    hook.respond = () => patch({ op: 'remove', path: '/nowhere' });
    await expect(admin.create({ ...configMap, metadata: { name: 'b' } })).rejects.toThrow(
      /^Internal error occurred: .*nowhere/,
    );
    await expect(admin.delete(configMap)).rejects.toThrow(
      'attempted to modify the object, which is not supported for this operation',
    );
  });
});
