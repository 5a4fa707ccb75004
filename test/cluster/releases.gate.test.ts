// A server of another release, with feature gates and --runtime-config, and data that outlives it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../cluster/index.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { onTestFinished } from '../support/cleanup.ts';

async function start(options) {
  const logged: object[] = [];
  const cluster = await startCluster({ ...options, log: (line) => logged.push(line) });
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  onTestFinished(async () => {
    api.close();
    await cluster.stop();
  });
  return { cluster, api, client: cluster.client(), logged };
}

function createDataDir() {
  const dataDir = mkdtempSync(join(tmpdir(), 'frontdesk-releases-'));
  onTestFinished(() => {
    rmSync(dataDir, { recursive: true });
  });
  return dataDir;
}

const pods = '/api/v1/namespaces/default/pods';
const app = { name: 'app', image: 'shop:1' };
const labels = { app: 'web' };
const pod = (spec, name = 'web') => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [app], ...spec },
});
const deployment = (spec) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [app], ...spec } },
  },
});
const deviceClass = { apiVersion: 'resource.k8s.io/v1', kind: 'DeviceClass' };

describe('a server of an older release', () => {
  it('reports its version, and hides newer kinds from every client', async () => {
    const { api, client } = await start({ kubernetesVersion: 'v1.32.4-eks-1' });
    expect((await api.get('/version')).json).toMatchObject({ gitVersion: 'v1.32.0+frontdesk' });
    expect((await api.get('/apis/resource.k8s.io/v1/deviceclasses')).code).toBe(404);
    expect((await api.get(`${pods}/web/resize`)).json.message).toMatch(/requested resource/);
    await expect(client.list(deviceClass)).rejects.toThrow('no matches for kind "DeviceClass"');
    const { definitions } = (await api.get('/openapi/v2')).json;
    const fields = Object.keys(definitions['io.k8s.api.core.v1.PodSpec'].properties);
    expect(fields).toContain('resources');
    expect(fields).not.toContain('hostnameOverride');
  });

  it('rejects a newer kind in the option `objects`', async () => {
    const objects = [{ ...deviceClass, metadata: { name: 'gpu' }, spec: {} }];
    await expect(start({ kubernetesVersion: '1.32', objects })).rejects.toThrow(
      'no matches for kind "DeviceClass"',
    );
  });

  it('treats a newer field as unknown in each kind of write', async () => {
    const { api } = await start({ kubernetesVersion: '1.33' });
    const newer = pod({ hostnameOverride: 'db' });
    const unknown = 'unknown field "spec.hostnameOverride"';
    const strict = 'fieldValidation=Strict';
    expect((await api.post(`${pods}?${strict}`, newer)).json.message).toContain(unknown);
    const applied = await api.patch(`${pods}/web?fieldManager=test`, 'apply', newer);
    expect(applied.json.message).toContain('.spec.hostnameOverride: field not declared in schema');
    const created = await api.post(pods, newer);
    expect(created.json.spec).not.toHaveProperty('hostnameOverride');
    const changed = { ...created.json, spec: { ...created.json.spec, hostnameOverride: 'db' } };
    expect((await api.put(`${pods}/web?${strict}`, changed)).json.message).toContain(unknown);
    const patched = await api.patch(`${pods}/web?${strict}`, 'merge', { spec: changed.spec });
    expect(patched.json.message).toContain(unknown);
  });

  it('runs workloads on simulated nodes', async () => {
    const { cluster, client, logged } = await start({
      kubernetesVersion: '1.30',
      simulatedNodes: 1,
    });
    const web = await client.create(deployment({}));
    await cluster.settled({ timeoutMs: '25s' });
    await client.patch(web, { spec: { replicas: 2, template: { spec: { hostname: 'a' } } } });
    await cluster.settled({ timeoutMs: '25s' });
    const { status } = await client.get(web);
    expect(status).toMatchObject({ replicas: 2, updatedReplicas: 2, availableReplicas: 2 });
    expect(status).not.toHaveProperty('terminatingReplicas');
    const node = await client.get({ apiVersion: 'v1', kind: 'Node', name: 'node-1' });
    expect(node).toHaveProperty('status.nodeInfo.kubeletVersion', 'v1.30.0+frontdesk');
    expect(logged).toEqual([]);
  });

  it('establishes a CRD, without the newer observedGeneration', async () => {
    const { api } = await start({
      kubernetesVersion: '1.31',
      crds: 'docs/examples/buggy-operator/crd.yaml',
    });
    const { items } = (await api.get('/apis/apiextensions.k8s.io/v1/customresourcedefinitions'))
      .json;
    expect(items[0].status.conditions).toContainEqual(
      expect.objectContaining({ type: 'Established', status: 'True' }),
    );
    expect(JSON.stringify(items[0].status)).not.toContain('observedGeneration');
  });

  it('comes from FRONTDESK_KUBERNETES_VERSION unless the option names one', async () => {
    const minorOf = async (options) =>
      (await (await start(options)).api.get('/version')).json.minor;
    onTestFinished(() => {
      delete process.env['FRONTDESK_KUBERNETES_VERSION'];
    });
    process.env['FRONTDESK_KUBERNETES_VERSION'] = '1.31';
    expect([await minorOf({}), await minorOf({ kubernetesVersion: '1.35' })]).toEqual(['31', '35']);
    process.env['FRONTDESK_KUBERNETES_VERSION'] = '';
    expect(await minorOf({})).toBe('36');
    process.env['FRONTDESK_KUBERNETES_VERSION'] = '1.3';
    await expect(startCluster()).rejects.toThrow(
      'invalid value "1.3" for FRONTDESK_KUBERNETES_VERSION: expected a release from 1.30 to',
    );
  });
});

describe('feature gates', () => {
  it('switch a field and a value in both directions', async () => {
    const { api } = await start({
      kubernetesVersion: '1.32',
      featureGates: ['UserNamespacesSupport=true', 'RelaxedEnvironmentVariableValidation=false'],
    });
    expect((await api.post(pods, pod({ hostUsers: false }))).json.spec.hostUsers).toBe(false);
    const variable = pod({ containers: [{ ...app, env: [{ name: 'A:B' }] }] }, 'other');
    expect((await api.post(pods, variable)).json.message).toContain(
      'spec.containers[0].env[0].name: Invalid value: "A:B": this value requires the feature gate RelaxedEnvironmentVariableValidation',
    );
  });

  it('WatchList=false refuses a streaming list', async () => {
    const { api } = await start({ featureGates: ['WatchList=false'] });
    const query = 'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan';
    expect((await api.get(`${pods}?${query}`)).json).toMatchObject({
      code: 422,
      message: expect.stringContaining('unless the WatchList feature gate is enabled'),
    });
  });
});

describe('--runtime-config', () => {
  it('lets the most specific key decide what is served', async () => {
    const runtimeConfig = ['apps/v1/daemonsets=true', 'apps/v1=false', 'batch/v1=false'];
    const { api } = await start({ runtimeConfig, simulatedNodes: 1 });
    const paths = ['apps/v1/daemonsets', 'apps/v1/deployments', 'batch/v1/jobs', 'batch'];
    const responses = await Promise.all(paths.map((path) => api.get(`/apis/${path}`)));
    expect(responses.map(({ code }) => code)).toEqual([200, 404, 404, 404]);
  });

  it('keeps a stored webhook in force while its API is switched off', async () => {
    const dataDir = createDataDir();
    const apiVersion = 'admissionregistration.k8s.io/v1';
    const first = await start({ dataDir });
    const webhook = {
      name: 'pods.example.com',
      clientConfig: { service: { namespace: 'default', name: 'missing' } },
      rules: [
        { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] },
      ],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    await first.client.create({
      apiVersion,
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'pods' },
      webhooks: [webhook],
    });
    await first.cluster.stop();

    const { client } = await start({ dataDir, runtimeConfig: [`${apiVersion}=false`] });
    await expect(client.create(pod({}))).rejects.toThrow(
      'failed calling webhook "pods.example.com"',
    );
  });

  it('warns of the versions that api/beta=true does not get', async () => {
    const { logged } = await start({ runtimeConfig: ['api/beta=true'] });
    expect(logged).toMatchObject([
      { level: 'warn', versions: expect.stringContaining('resource.k8s.io/v1beta1') },
    ]);
    expect(JSON.stringify(logged)).not.toContain('alpha');
  });

  it('warns of a named version and a feature gate that have no effect', async () => {
    const { logged } = await start({
      runtimeConfig: ['resource.k8s.io/v1beta2=true', 'resource.k8s.io/v1beta1=false'],
      featureGates: ['APIServerIdentity=false'],
    });
    expect(logged).toMatchObject([
      { level: 'warn', settings: '--feature-gates=APIServerIdentity=false' },
      { level: 'warn', versions: 'resource.k8s.io/v1beta2' },
    ]);
  });

  it.each([
    ['batch/v1/job=false', 'batch/v1/job is not a resource'],
    ['resource.k8s.io/v1=true', 'Kubernetes 1.33 does not serve resource.k8s.io/v1'],
  ])('rejects %s, which would have no effect', async (item, message) => {
    const options = { kubernetesVersion: '1.33', runtimeConfig: [item] };
    await expect(startCluster(options)).rejects.toThrow(message);
  });
});

it('a directory loses nothing when an older release opens it in between', async () => {
  const dataDir = createDataDir();
  const newerFields = {
    hostnameOverride: 'db',
    hostUsers: false,
    dnsConfig: { searches: ['_sip.example.com'] },
  };
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'doomed' } };
  const claimIn = (name) => ({
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaim',
    metadata: { name: 'gpu', namespace: name },
    spec: { devices: {} },
  });

  const first = await start({ dataDir });
  const web = await first.client.create(deployment(newerFields));
  await first.client.create(namespace);
  await first.client.create(claimIn('doomed'));
  const claim = await first.client.create(claimIn('default'));
  const { apiVersion, kind, metadata } = claim;
  const ownerReferences = [{ apiVersion, kind, name: 'gpu', uid: metadata.uid }];
  const dependent = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', ownerReferences },
  };
  await first.client.create(dependent);
  await first.cluster.stop();

  const older = await start({ dataDir, kubernetesVersion: '1.30', simulatedNodes: 1 });
  await older.cluster.settled({ timeoutMs: '25s' });
  const path = '/apis/apps/v1/namespaces/default/deployments/web?fieldValidation=Strict';
  const { json: stored } = await older.api.get(path);
  const responses = [
    await older.api.put(path, { ...stored, metadata: { name: 'web', labels } }),
    await older.api.patch(path, 'merge', { spec: { template: { spec: { hostname: 'a' } } } }),
    await older.api.patch(`${path}&fieldManager=test`, 'apply', deployment(newerFields)),
  ];
  expect(responses.map(({ code }) => code)).toEqual([200, 200, 200]);
  await older.client.delete(namespace);
  await older.cluster.untilGone(namespace);
  await older.cluster.settled({ timeoutMs: '25s' });
  await older.cluster.stop();

  const { client } = await start({ dataDir });
  expect(await client.get(web)).toMatchObject({ spec: { template: { spec: newerFields } } });
  const sets = await client.list({ apiVersion: 'apps/v1', kind: 'ReplicaSet' });
  expect(sets.items).toHaveLength(2);
  expect((await client.list({ apiVersion, kind })).items).toEqual([claim]);
  expect(await client.get(dependent)).toMatchObject(dependent);
});

it('1.37 can update a template whose image volume was stored without a reference', async () => {
  const dataDir = createDataDir();
  const first = await start({ dataDir });
  const web = await first.client.create(deployment({ volumes: [{ name: 'v', image: {} }] }));
  await first.cluster.stop();

  const { client } = await start({ dataDir, kubernetesVersion: '1.37' });
  expect(await client.patch(web, { spec: { replicas: 0 } })).toHaveProperty('spec.replicas', 0);
});

it('a resource of --runtime-config that the release lacks is accepted, with a log line', async () => {
  const resource = 'resource.k8s.io/v1/devicetaintrules';
  const lines = [];
  const cluster = await startCluster({
    runtimeConfig: [`${resource}=true`, 'apps/v1/deployments=true'],
    log: (line) => lines.push(JSON.stringify(line)),
  });
  await cluster.stop();
  expect(lines.filter((line) => line.includes('are not served'))).toEqual([
    expect.stringContaining(resource),
  ]);
});

it('without the log option, prints the gates and API versions that it ignores', async () => {
  const warn = jest.spyOn(console, 'warn').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const cluster = await startCluster({
    featureGates: ['NodeSwap=false'],
    runtimeConfig: ['resource.k8s.io/v1beta1=true'],
  });
  await cluster.stop();
  expect(warn.mock.calls).toEqual([
    ['frontdesk: settings are ignored: --feature-gates=NodeSwap=false'],
    ['frontdesk: API versions of --runtime-config are not served: resource.k8s.io/v1beta1'],
  ]);
});
