// Every connection attempt is intercepted, so that a regression cannot reach a real host.
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.ts';
import { testCluster } from '../../../cluster/testing/index.ts';
import { pod, simulatedCluster } from '../../support/servers/reconcile.ts';

let calledHosts;
let spy;
beforeEach(() => {
  calledHosts = [];
  spy = jest.spyOn(WebhookClient.prototype, 'call').mockImplementation(({ address }) => {
    calledHosts.push(address.host);
    return Promise.reject(new Error('intercepted'));
  });
});
afterEach(() => {
  spy.mockRestore();
});

const byService = { service: { namespace: 'default', name: 'hook' } };

const service = (spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'hook' },
  spec: { ports: [{ port: 443 }], ...spec },
});

const slice = (...hosts) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'hook', labels: { 'kubernetes.io/service-name': 'hook' } },
  addressType: 'IPv4',
  ports: [{ port: 8443 }],
  endpoints: hosts.map((host) => ({ addresses: [host] })),
});

const node = (labels) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'extra', labels },
  spec: { podCIDR: '192.0.2.0/24' },
});
const simulatedNode = node({ 'frontdesk.test/simulated': 'true' });
const selecting = service({ selector: { app: 'hook' } });
const hookPod = (spec = {}) => pod('hook', spec, { labels: { app: 'hook' } });

async function createAll(cluster, objects) {
  for (const object of objects) await cluster.client().create(object);
  await cluster.settled({ quietMs: 0 });
}

/** Resolves to the warnings of a write that passes through the webhook. */
async function admit(cluster, clientConfig, objects = [], type = 'Validating') {
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'] };
  const webhook = {
    name: 'hook.example.com',
    clientConfig,
    rules: [{ ...rule, resources: ['secrets'] }],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const configuration = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${type}WebhookConfiguration`,
    metadata: { name: 'hook' },
    webhooks: [webhook],
  };
  await createAll(cluster, [...objects, configuration]);
  const warnings = [];
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } };
  await cluster.client().create(secret, { onWarning: (text) => warnings.push(text) });
  return warnings;
}

/** Creates a custom resource in a version that is not the stored one, and reads it back. */
async function convert(cluster, objects) {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'hosts.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Host', plural: 'hosts' },
      versions: ['v1', 'v2'].map((name) => ({
        name,
        served: true,
        storage: name === 'v1',
        schema,
      })),
      conversion: {
        strategy: 'Webhook',
        webhook: { conversionReviewVersions: ['v1'], clientConfig: byService },
      },
    },
  };
  await createAll(cluster, [...objects, crd]);
  await cluster.until(crd, ({ status }) =>
    status.conditions.some(({ type, status }) => type === 'Established' && status === 'True'),
  );
  const host = { apiVersion: 'example.com/v2', kind: 'Host', metadata: { name: 'a' }, port: 80 };
  const warnings = [];
  const options = { onWarning: (text) => warnings.push(text) };
  await cluster.client().create(host, options);
  return { warnings, host: await cluster.client().get(host, options) };
}

const skipped = 'admission webhook "hook.example.com" was skipped, because';
const simulatedPods = 'the Pods of Service default/hook are simulated';

describe('webhooks with simulated nodes', () => {
  const cluster = simulatedCluster();

  it.each([
    ['selects a simulated Pod', 'Validating', [selecting, hookPod()]],
    ['selects no Pod yet', 'Mutating', [selecting]],
    ['has only simulated endpoints', 'Validating', [service(), slice('10.128.4.2', '10.127.0.1')]],
  ])('are skipped if their Service %s', async (_, type, objects) => {
    expect(await admit(cluster, byService, objects, type)).toEqual([`${skipped} ${simulatedPods}`]);
    expect(calledHosts).toEqual([]);
  });

  it.each([
    ['a Pod', '10.128.4.2'],
    ['a Pod, written as IPv6', '[::ffff:a80:402]'],
    ['a Pod in a custom range', '192.0.2.7'],
    ['a Node', '10.127.0.1'],
    ['a Node, by name', 'node-1'],
    ['a load balancer', '10.126.0.1'],
    ['a Service', '10.0.0.99'],
    ['a Service, by name', 'hook.default.svc.cluster.local'],
  ])('are skipped if their URL is that of %s', async (_, host) => {
    const objects = [service({ clusterIP: '10.0.0.99' }), simulatedNode];
    expect(await admit(cluster, { url: `https://${host}/` }, objects)).toEqual([
      `${skipped} the address ${host.replace(/[[\]]/g, '')} is simulated`,
    ]);
    expect(calledHosts).toEqual([]);
  });

  it('are skipped if an ExternalName Service points to a simulated address', async () => {
    const objects = [service({ type: 'ExternalName', externalName: 'node-2' })];
    expect(await admit(cluster, byService, objects)).toEqual([
      `${skipped} the address node-2 is simulated`,
    ]);
  });

  it('are called at the endpoint that is not simulated', async () => {
    const objects = [service(), slice('10.128.4.2', '192.0.2.7')];
    await expect(admit(cluster, byService, objects)).rejects.toThrow('intercepted');
    expect(calledHosts).toEqual(['192.0.2.7']);
  });

  it.each([
    ['does not exist', [], 'service "hook" not found'],
    ['has no selector and no endpoints', [service()], 'no endpoints available'],
    [
      'selects no Pod, and another kind of Node exists',
      [node({}), selecting],
      'no endpoints available',
    ],
    [
      'selects a Pod on another kind of Node',
      [node({}), selecting, hookPod({ nodeName: 'extra' })],
      'no endpoints available',
    ],
  ])('fail if their Service %s', async (_, objects, message) => {
    await expect(admit(cluster, byService, objects)).rejects.toThrow(message);
  });

  it('convert only the apiVersion, with a warning for each request', async () => {
    const { host, warnings } = await convert(cluster, [selecting, hookPod()]);
    expect(host).toMatchObject({ apiVersion: 'example.com/v2', port: 80 });
    const warning = `the conversion webhook was skipped, because ${simulatedPods}: only apiVersion is converted`;
    expect(warnings).toEqual([warning, warning]);
    expect(calledHosts).toEqual([]);
  });
});

describe('webhooks in strict mode', () => {
  const cluster = simulatedCluster({ simulationStrict: true });
  const refused = 'dial tcp 10.128.4.2:8443: connect: connection refused';

  it('fail at a simulated endpoint without connecting', async () => {
    const objects = [service(), slice('10.128.4.2')];
    await expect(admit(cluster, byService, objects)).rejects.toThrow(refused);
    await expect(convert(cluster, [])).rejects.toThrow(refused);
    expect(calledHosts).toEqual([]);
  });

  it('fail while their Service has no endpoints', async () => {
    await expect(admit(cluster, byService, [selecting])).rejects.toThrow('no endpoints available');
  });
});

describe('webhooks without simulated nodes', () => {
  const cluster = testCluster();

  it('are called at any address', async () => {
    await expect(admit(cluster, { url: 'https://10.128.4.2/' })).rejects.toThrow('intercepted');
  });

  it('are not called on a simulated Node that an earlier run left', async () => {
    const objects = [simulatedNode, service(), slice('192.0.2.7')];
    await expect(admit(cluster, byService, objects)).rejects.toThrow('the address is simulated');
    expect(calledHosts).toEqual([]);
  });
});
