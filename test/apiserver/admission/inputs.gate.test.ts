// Tests writes whose inputs change while a webhook is called.
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { startWebhook } from '../../support/mock-servers/webhook-server.ts';
import { crd, namespace, pod } from '../../support/objects/objects.ts';
import { start } from '../../support/servers/cluster-in-process.ts';

const team = { namespace: 'team' };
const object = (kind, name, spec) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...team },
  spec,
});
const account = object('ServiceAccount', 'web');
const web = pod('web', { serviceAccountName: 'web' }, team);

/** Starts a cluster whose webhook runs `onCall` for each write of `resource`, and then allows it. */
async function startWith(resource, onCall) {
  const admin = (await start()).client();
  const hook = await startWebhook(async ({ request }) => {
    await onCall(admin, request, hook.reviews.length);
    return { allowed: true };
  });
  onTestFinished(() => hook.close());
  await admin.create(namespace('team', { finalizers: ['example.com/keep'] }));
  await admin.create(account);
  await admin.create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'hook' },
    webhooks: [
      {
        name: 'hook.example.com',
        clientConfig: { url: hook.url, caBundle: hook.caBundle },
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        timeoutSeconds: 30,
        rules: [
          {
            operations: ['CREATE', 'UPDATE'],
            apiGroups: ['*'],
            apiVersions: ['v1'],
            resources: [resource],
          },
        ],
      },
    ],
  });
  return { admin, hook };
}

const limits = [{ type: 'Pod', max: { cpu: '1' } }];

it.each([
  ['deletes its Namespace', (admin) => admin.delete(namespace('team')), 'is being terminated'],
  [
    'deletes its ServiceAccount',
    (admin) => admin.delete(account),
    'serviceaccount "web" not found',
  ],
  [
    'adds a LimitRange',
    (admin) => admin.create(object('LimitRange', 'l', { limits })),
    'maximum cpu usage',
  ],
])('a create is rejected without another call if a webhook %s', async (_, onCall, message) => {
  const { admin, hook } = await startWith('pods', onCall);
  await expect(admin.create(web)).rejects.toThrow(message);
  expect(hook.reviews).toHaveLength(1);
  await expect(admin.get(web)).rejects.toMatchObject({ code: 404 });
});

it('a custom resource is not created if a webhook deletes its CRD', async () => {
  const widgets = crd('widgets', 'Widget');
  widgets.metadata.finalizers = ['example.com/keep'];
  const { admin } = await startWith('widgets', (client) => client.delete(widgets));
  await admin.create(widgets);
  const type = { apiVersion: 'example.com/v1', kind: 'Widget' };
  await until(() =>
    admin.list(type).then(
      () => true,
      () => false,
    ),
  );
  await expect(admin.create({ ...type, metadata: { name: 'a' } })).rejects.toThrow(
    'is terminating',
  );
});

it('concurrent creates stay within a quota while each call changes their Namespace', async () => {
  const { admin, hook } = await startWith('pods', (client, { name }) =>
    client.patch(namespace('team'), { metadata: { labels: { [name]: 'seen' } } }),
  );
  const quota = await admin.create(object('ResourceQuota', 'q', { hard: { pods: '3' } }));
  await until(async () => (await admin.get(quota)).status.used?.pods === '0');
  const pods = Array.from({ length: 10 }, (_, index) => pod(`p${index}`, {}, team));
  const results = await Promise.allSettled(pods.map((each) => admin.create(each)));
  const errors = results.flatMap(({ reason }) => reason?.message ?? []);
  expect(errors).toEqual(Array(7).fill(expect.stringContaining('exceeded quota')));
  expect(hook.reviews).toHaveLength(10);
  expect((await admin.get(quota)).status.used.pods).toBe('3');
});

it("a retry that holds an object's lock does not block the writes of its webhook", async () => {
  const secret = object('Secret', 's');
  let calls = 0;
  const { admin } = await startWith('secrets', async (client, request) => {
    if (request.object.metadata.labels?.outer === undefined || ++calls > 2) return;
    await client.patch(secret, { metadata: { labels: { inner: String(calls) } } });
  });
  await admin.create(secret);
  const { metadata } = await admin.patch(secret, { metadata: { labels: { outer: 'true' } } });
  expect(metadata.labels).toEqual({ inner: '2', outer: 'true' });
});
