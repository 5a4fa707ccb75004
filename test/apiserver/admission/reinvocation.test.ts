// Tests `reinvocationPolicy`, and the state of a new object during mutating admission.
import { startCluster, type Cluster } from '../../../cluster/index.ts';
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import { ReinvocationContext } from '../../../apiserver/admission/reinvocation.ts';

let hook: WebhookServer;
let cluster: Cluster;
/** Webhook names in call order. */
let calls: string[];
beforeAll(async () => {
  hook = await startWebhook(() => ({ allowed: true }));
  cluster = await startCluster();
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});
beforeEach(async () => {
  await cluster.reset();
  hook.reviews.length = 0;
  calls = [];
});

const admission = { apiVersion: 'admissionregistration.k8s.io/v1' };
const rule = {
  operations: ['CREATE'],
  apiGroups: [''],
  apiVersions: ['v1'],
  resources: ['configmaps'],
};

const webhooks = (kind: 'Mutating' | 'Validating', ...hooks: readonly object[]) => ({
  ...admission,
  kind: `${kind}WebhookConfiguration`,
  metadata: { name: kind.toLowerCase() },
  webhooks: hooks.map((more, index) => ({
    name: `hook${index}.example.com`,
    clientConfig: { url: `${hook.url}/${index}`, caBundle: hook.caBundle },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    rules: [rule],
    ...more,
  })),
});

/** Makes the webhook at each index respond with a patch that adds `value` at `path`. */
function respondWith(
  ...patches: readonly (readonly [path: string, value: string | object] | undefined)[]
) {
  hook.respond = (_review, path) => {
    const index = Number(path.slice(1, 2));
    calls.push(`hook${index}`);
    const [at, value] = patches[index] ?? [];
    if (at === undefined) return { allowed: true };
    const patch = JSON.stringify([{ op: 'add', path: at, value }]);
    return { allowed: true, patchType: 'JSONPatch', patch: Buffer.from(patch).toString('base64') };
  };
}

const configMap = (metadata: object = { name: 'a' }) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata,
  data: { a: 'b' },
});

it('sends a mutating webhook a new object without generated name, UID or creationTimestamp', async () => {
  const admin = cluster.client();
  respondWith(['/metadata/generateName', 'new-']);
  await admin.create(webhooks('Mutating', {}));
  const clientConfig = { url: `${hook.url}/1`, caBundle: hook.caBundle };
  await admin.create(webhooks('Validating', { clientConfig }));
  const created = await admin.create(configMap({ generateName: 'old-' }));
  const [before, after] = hook.reviews.map(({ request }) => request);
  expect(before?.name).toBeUndefined();
  expect(before?.object?.metadata).toMatchObject({ generateName: 'old-', namespace: 'default' });
  for (const field of ['name', 'uid', 'creationTimestamp'])
    expect(before?.object?.metadata[field]).toBeUndefined();
  const { name, uid, creationTimestamp } = created.metadata;
  expect(name).toMatch(/^new-.{5}$/);
  expect(after).toMatchObject({ name, object: { metadata: { name, uid, creationTimestamp } } });
});

it('reinvokes an IfNeeded webhook if the object changed after its call', async () => {
  const admin = cluster.client();
  const again = { reinvocationPolicy: 'IfNeeded' };
  respondWith(undefined, undefined, ['/data/x', 'y'], undefined);
  await admin.create(webhooks('Mutating', again, {}, again, again));
  await admin.create(configMap());
  expect(calls).toEqual(['hook0', 'hook1', 'hook2', 'hook3', 'hook0']);
});

it('reinvokes no webhook if the object did not change', async () => {
  const admin = cluster.client();
  respondWith(['/data/a', 'b'], undefined);
  const again = { reinvocationPolicy: 'IfNeeded' };
  await admin.create(webhooks('Mutating', again, again));
  await admin.create(configMap());
  expect(calls).toEqual(['hook0', 'hook1']);
});

it('does not call a webhook or policy in the second pass that did not match in the first', async () => {
  const admin = cluster.client();
  const again = { reinvocationPolicy: 'IfNeeded' };
  const objectSelector = { matchLabels: { is: 'late' } };
  respondWith(['/data/hook', 'y'], ['/metadata/labels', { is: 'late' }]);
  await admin.create(webhooks('Mutating', { ...again, objectSelector }, {}));
  const late = policy('late', 'IfNeeded');
  const matchConditions = [{ name: 'late', expression: 'has(object.metadata.labels)' }];
  await admin.create({ ...late, spec: { ...late.spec, matchConditions } });
  await admin.create(binding('late'));
  expect(await admin.create(configMap())).toMatchObject({
    metadata: { labels: { is: 'late' } },
    data: { a: 'b' },
  });
  expect(calls).toEqual(['hook1']);
});

it('reinvokes a webhook if a built-in plugin changes the object in the second pass', async () => {
  const admin = cluster.client();
  const ofPods = { ...rule, resources: ['pods'] };
  const again = { rules: [ofPods], reinvocationPolicy: 'IfNeeded' };
  respondWith(['/spec/tolerations', []]);
  await admin.create(webhooks('Mutating', again));
  const pod = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers: [{ name: 'a', image: 'a' }] },
  });
  await admin.create(pod('a'));
  expect(calls).toEqual(['hook0', 'hook0']);
  respondWith(['/metadata/labels', { a: 'b' }]);
  await admin.create(pod('b'));
  expect(calls).toEqual(['hook0', 'hook0', 'hook0']);
});

const policy = (name: string, reinvocationPolicy: string) => ({
  ...admission,
  kind: 'MutatingAdmissionPolicy',
  metadata: { name },
  spec: {
    matchConstraints: { resourceRules: [rule] },
    reinvocationPolicy,
    mutations: [
      {
        patchType: 'ApplyConfiguration',
        applyConfiguration: {
          expression: `Object{data: {"${name}": string(size(object.data))}}`,
        },
      },
    ],
  },
});
const binding = (policyName: string) => ({
  ...admission,
  kind: 'MutatingAdmissionPolicyBinding',
  metadata: { name: policyName },
  spec: { policyName },
});

it('reinvokes a policy after a webhook mutation, and then the webhook', async () => {
  const admin = cluster.client();
  respondWith(['/data/x', 'y']);
  await admin.create(webhooks('Mutating', { reinvocationPolicy: 'IfNeeded' }));
  for (const [name, again] of [
    ['often', 'IfNeeded'],
    ['once', 'Never'],
  ] as const) {
    await admin.create(policy(name, again));
    await admin.create(binding(name));
  }
  const created = await admin.create(configMap());
  expect(created).toMatchObject({ data: { a: 'b', x: 'y', often: '4' } });
  expect(calls).toEqual(['hook0', 'hook0']);
});

it('evaluates the match conditions of a policy after earlier mutations', async () => {
  const admin = cluster.client();
  const matchConditions = [{ name: 'a', expression: `'first' in object.data` }];
  const second = policy('second', 'Never');
  await admin.create(policy('first', 'Never'));
  await admin.create({ ...second, spec: { ...second.spec, matchConditions } });
  for (const name of ['first', 'second']) await admin.create(binding(name));
  const created = await admin.create(configMap());
  expect(created).toMatchObject({ data: { first: '1', second: '2' } });
});

it('exposes params to match conditions only if the policy has a paramKind', async () => {
  const admin = cluster.client();
  const matchConditions = [{ name: 'a', expression: `params.data.a == 'b'` }];
  const created = policy('p', 'Never');
  const unknown = { ...created, spec: { ...created.spec, matchConditions } };
  await expect(admin.create(unknown)).rejects.toThrow("undeclared reference to 'params'");
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
  await admin.create({ ...unknown, spec: { ...unknown.spec, paramKind } });
  const labels = { of: 'p' };
  const paramRef = {
    selector: { matchLabels: labels },
    namespace: 'default',
    parameterNotFoundAction: 'Allow',
  };
  const bound = binding('p');
  await admin.create({ ...bound, spec: { ...bound.spec, paramRef } });
  const first = configMap({ name: 'a', labels });
  expect(await admin.create(first)).toMatchObject({ data: { a: 'b' } });
  expect(await admin.create(configMap({ name: 'b' }))).toMatchObject({ data: { a: 'b', p: '1' } });
});

it.each([
  [true, {}, true],
  [false, {}, false],
  [true, undefined, false],
])(
  'if a webhook has opted in (%s), a change of %j between the passes counts: %s',
  async (hasOptedIn, object, expected) => {
    const context = new ReinvocationContext();
    if (hasOptedIn) context.markReinvocable('a');
    await context.startSecondPass(object);
    await context.beginPlugin({ changed: true });
    expect([context.isChanged, context.shouldInvoke('a')]).toEqual([expected, expected]);
  },
);
