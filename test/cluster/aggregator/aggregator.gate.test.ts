import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { readResources, readSwagger } from '../../../cluster/aggregator/documents.ts';
import { startCluster, type ClusterOptions } from '../../../cluster/index.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import {
  echoUpgrade,
  interceptConnections,
  startBackend,
  writeFiles,
} from '../../support/mock-servers/backend-server.ts';
import { clientOf, root, serverOf, team } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { configMap, crd, namespace, pod } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';

const widgetCrd = crd('widgets', 'Widget');
const { group } = widgetCrd.spec;
const prefix = `/apis/${group}/v1`;
const widget = (name, metadata = {}) => ({
  apiVersion: `${group}/v1`,
  kind: 'Widget',
  metadata: { name, ...metadata },
});
const aggregatedAccept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const authenticationInfo = configMap('extension-apiserver-authentication', undefined, {
  namespace: 'kube-system',
});

let dialed: string[];
beforeEach(() => {
  dialed = interceptConnections();
});

async function start(options: ClusterOptions) {
  const cluster = await startCluster({ log: () => undefined, ...options });
  onTestFinished(() => cluster.stop());
  const api = new ApiClient(cluster.url, cluster.kubeconfig);
  onTestFinished(() => api.close());
  const client = cluster.client();
  const exists = (ref) => client.get(ref).then(Boolean, () => false);
  return { cluster, api, client, exists };
}

const apiService = (spec = {}, [version, name] = ['v1', group]) => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: `${version}.${name}` },
  spec: {
    group: name,
    version,
    groupPriorityMinimum: 100,
    versionPriority: 10,
    service: { namespace: 'default', name: 'api' },
    ...spec,
  },
});
const service = (spec) => ({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'api' }, spec });

async function setUp(options: ClusterOptions = {}) {
  const front = await start({ enableAggregation: true, ...options });
  const { client, api } = front;
  const hasReason = async (reason, object = apiService()) => {
    const conditionOf = async () => (await client.get(object)).status?.conditions?.[0];
    await until(async () => (await conditionOf())?.reason === reason);
    return conditionOf();
  };
  const register = async (port, spec: object = { insecureSkipTLSVerify: true }) => {
    await client.apply(service({ type: 'ExternalName', externalName: 'localhost' }));
    await client.apply(
      apiService({ service: { namespace: 'default', name: 'api', port }, ...spec }),
    );
  };
  const discover = async (name = group) =>
    (await api.get('/apis', { headers: { Accept: aggregatedAccept } })).json.items.find(
      ({ metadata }) => metadata.name === name,
    )?.versions;
  const proxyCa = (await client.get(authenticationInfo)).data['requestheader-client-ca-file'];
  return { ...front, hasReason, register, discover, proxyCa };
}

/** Starts a backend that passes the availability check, and gives other requests to `handle`. */
async function startFake(ca?: string) {
  const backend = await startBackend({
    ...serverOf(root, ['api.default.svc']),
    ...(ca && { ca, requestCert: true }),
  });
  const fake = { backend, discovery: '{"resources":[]}', handle: backend.handle };
  backend.handle = (request, response) => {
    if (/^\/apis\/[^/]+\/[^/]+$/.test(request.url)) response.end(fake.discovery);
    else if (request.url.startsWith('/openapi')) response.writeHead(404).end();
    else fake.handle(request, response);
  };
  return fake;
}

describe('with a second server as the backend', () => {
  async function setUpPair() {
    const front = await setUp();
    const path = await writeFiles({ ca: front.proxyCa });
    const back = await start({
      requestheaderClientCaFile: path('ca'),
      requestheaderUsernameHeaders: ['X-Remote-User'],
      requestheaderUidHeaders: ['X-Remote-Uid'],
      requestheaderGroupHeaders: ['X-Remote-Group'],
      requestheaderExtraHeadersPrefix: ['X-Remote-Extra-'],
      controllers: ['compactor'],
      objects: [widgetCrd, namespace('team')],
    });
    await front.register(Number(new URL(back.cluster.url).port));
    await front.hasReason('Passed');
    return { ...front, back };
  }

  it('serves kubectl, discovery, OpenAPI and watches', async () => {
    const { cluster, api, back, discover } = await setUpPair();
    const { path } = await Kubectl.newest('', '');
    const watch = await api.open('GET', `${prefix}/widgets?watch=true`);
    const input = JSON.stringify(widget('a'));
    expect((await cluster.exec(path, ['apply', '-f', '-'], { input })).stdout).toContain('created');
    expect(String((await once(watch, 'data'))[0])).toContain('"ADDED"');
    watch.destroy();

    const direct = await back.api.get('/apis', { headers: { Accept: aggregatedAccept } });
    expect(await discover()).toEqual(direct.json.items.at(-1).versions);
    expect((await api.get('/apis')).json.groups.at(-1).name).toBe(group);
    expect((await api.get(`/apis/${group}`)).json.preferredVersion.version).toBe('v1');
    const { serverRelativeURL } = (await api.get('/openapi/v3')).json.paths[prefix.slice(1)];
    expect((await api.get(serverRelativeURL)).text).toBe(
      (await back.api.get(serverRelativeURL)).text,
    );
    const explain = ['explain', 'widgets', '--output=plaintext-openapiv2'];
    expect((await cluster.exec(path, explain)).stdout).toMatch(/KIND: +Widget/);
    const revision = (await api.get('/api/v1/pods')).json.metadata.resourceVersion;
    expect((await api.get(`/at/${revision}${prefix}/widgets`)).code).toBe(404);
  });

  it('collects garbage in both directions', async () => {
    const { api, client, exists, back } = await setUpPair();
    const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }) => ({
      ownerReferences: [{ apiVersion, kind, name, uid, blockOwnerDeletion: true }],
    });
    const top = await client.create(configMap('top'));
    const middle = await back.client.create(widget('middle', ownedBy(top)));
    const bottom = await client.create(configMap('bottom', {}, ownedBy(middle)));
    await client.delete(top, { propagationPolicy: 'Foreground' });
    await until(async () => !(await exists(bottom)) && !(await back.exists(middle)));
    await until(async () => !(await exists(top)));

    const owner = await back.client.create(widget('owner'));
    const orphan = await client.create(configMap('orphan', {}, ownedBy(owner)));
    await api.delete(`${prefix}/namespaces/default/widgets/owner?propagationPolicy=Orphan`);
    await until(async () => !(await back.exists(owner)));
    expect((await client.get(orphan)).metadata.ownerReferences).toBeUndefined();
  });

  it('empties a namespace, and waits for finalizers and for a dead backend', async () => {
    const { api, client, exists, back, hasReason } = await setUpPair();
    const team = await client.create(namespace('team'));
    const held = widget('held', { namespace: 'team', finalizers: ['example.com/hold'] });
    await back.client.create(held);
    const reports = (text) =>
      until(async () => JSON.stringify(await client.get(team)).includes(text));
    await client.delete(team);
    await reports(`widgets.${group} has 1 resource instances`);
    await back.client.patch(held, { metadata: { finalizers: null } });
    await until(async () => !(await exists(team)));

    await back.cluster.stop();
    expect((await api.get(`${prefix}/widgets`)).code).toBe(503);
    await hasReason('FailedDiscoveryCheck');
    await client.delete(await client.create(namespace('team')));
    await reports(`stale GroupVersion discovery: ${group}/v1`);
    await client.delete(apiService());
    await until(async () => !(await exists(team)));
  });
});

describe('a backend', () => {
  it('gets the identity of the caller and none of its credentials', async () => {
    const { api, cluster, register, hasReason, proxyCa } = await setUp();
    const { backend } = await startFake(proxyCa);
    await register(backend.port, { caBundle: btoa(root.certificate) });
    await hasReason('Passed');
    const headers = {
      Authorization: 'Bearer secret',
      'X-Remote-User': 'secret',
      'X-Remote-Extra-Scope': 'secret',
      'Impersonate-User': 'ann',
      'Impersonate-Group': 'system:masters',
      'Impersonate-Extra-a%2Fb': 'c',
    };
    expect((await api.get(`${prefix}/widgets`, { headers })).text).toBe('ok');
    expect(backend.requests.at(-1)).toMatchObject({
      clientName: 'front-proxy-client',
      headers: {
        'x-remote-user': ['ann'],
        'x-remote-group': ['system:masters', 'system:authenticated'],
        'x-remote-extra-a%2fb': ['c'],
      },
    });
    expect(JSON.stringify(backend.requests)).not.toMatch(/secret|impersonate/);
    const count = backend.requests.length;
    const bob = new ApiClient(cluster.url, await cluster.addUser({ name: 'bob' }));
    onTestFinished(() => bob.close());
    expect((await bob.get(`${prefix}/widgets`)).code).toBe(403);
    expect(backend.requests.slice(count).map(({ url }) => url)).not.toContain(`${prefix}/widgets`);

    await register(backend.port, { caBundle: btoa(team.certificate) });
    expect((await hasReason('FailedDiscoveryCheck')).message).toContain('certificate');
  });

  it('is unavailable with a message that names a caBundle without a certificate', async () => {
    const { register, hasReason } = await setUp();
    const { backend } = await startFake();
    await register(backend.port, { caBundle: btoa(btoa(root.certificate)) });
    expect((await hasReason('FailedDiscoveryCheck')).message).toBe(
      'spec.caBundle: unable to load root certificates: unable to parse bytes as PEM block',
    );
  });

  it('gets no path that leads out of the one that was authorized', async () => {
    const { api, register, hasReason } = await setUp();
    const { backend } = await startFake();
    await register(backend.port);
    await hasReason('Passed');
    for (const path of [
      `/openapi/v3${prefix}/hidden`,
      `/openapi/v3${prefix}/../../../../..${prefix}/hidden`,
      `${prefix}/namespaces/a/widgets/w/../../../b/hidden`,
      `${prefix}/namespaces/a/%2e%2e%2fb/hidden`,
    ]) {
      const socket = await api.socket();
      socket.write(`GET ${path} HTTP/1.1\r\nHost: h\r\n\r\n`);
      expect(String((await once(socket, 'data'))[0])).toMatch(/^HTTP\/1.1 404 /);
      socket.destroy();
    }
    expect(backend.requests.filter(({ url }) => url.includes('hidden'))).toEqual([]);
  });

  it.each([404, 405])(
    'that responds to a list with %i lets a namespace be deleted',
    async (code) => {
      const { client, exists, register, hasReason } = await setUp();
      const fake = await startFake();
      const resources = [{ name: 'widgets', namespaced: true, verbs: ['list', 'delete'] }];
      fake.discovery = JSON.stringify({ resources });
      fake.handle = (_, response) => response.writeHead(code).end('{"kind":"Status"}');
      await register(fake.backend.port);
      await hasReason('Passed');
      await client.delete(await client.create(namespace('team')));
      await until(async () => !(await exists(namespace('team'))));
      expect(fake.backend.requests.map(({ url }) => url)).toContain(
        `${prefix}/namespaces/team/widgets?limit=500`,
      );
    },
  );

  it('can switch protocols, and holds no APF seat while it is slow', async () => {
    const seats = { maxRequestsInflight: 1, enablePriorityAndFairness: false };
    const { api, cluster, client, register, hasReason } = await setUp(seats);
    const fake = await startFake();
    fake.backend.handleUpgrade = echoUpgrade;
    await register(fake.backend.port);
    await hasReason('Passed');
    const socket = await api.socket();
    socket.write(
      `GET ${prefix}/widgets/a/console HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\nearly`,
    );
    let received = '';
    socket.on('data', (chunk) => (received += String(chunk)));
    await until(() => /^HTTP\/1.1 101 .*early$/s.test(received));
    socket.destroy();

    await client.create({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: 'bob' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'bob' }],
    });
    const bob = new ApiClient(cluster.url, await cluster.addUser({ name: 'bob' }));
    onTestFinished(() => bob.close());
    const waiting = [];
    fake.handle = (_, response) => waiting.push(response);
    const slow = bob.get(`${prefix}/widgets`);
    await until(() => waiting.length === 1);
    expect((await bob.get('/api/v1/pods')).code).toBe(200);
    waiting[0].writeHead(302, { Location: '/elsewhere' }).end();
    expect((await slow).code).toBe(502);
  });

  it('that is malformed or has no endpoints is stale, with the reason in its status', async () => {
    const { api, client, hasReason, discover } = await setUp();
    const fake = await startFake();
    fake.discovery = '{"resources":"none"}';
    await client.create(apiService({ insecureSkipTLSVerify: true }));
    await hasReason('ServiceNotFound');
    await client.apply(service({ ports: [{ port: 80 }] }));
    await hasReason('ServicePortError');
    await client.apply(service({ ports: [{ port: 443 }] }));
    await hasReason('EndpointsNotFound');
    const setEndpoint = (ready) =>
      client.apply({
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name: 'api', labels: { 'kubernetes.io/service-name': 'api' } },
        addressType: 'IPv4',
        ports: [{ port: fake.backend.port }],
        endpoints: [{ addresses: ['192.0.2.2'], conditions: { ready } }],
      });
    await setEndpoint(false);
    await hasReason('MissingEndpoints');
    await setEndpoint(true);
    expect((await hasReason('FailedDiscoveryCheck')).message).toContain('not an APIResourceList');
    expect(await discover()).toEqual([{ version: 'v1', freshness: 'Stale' }]);
    expect((await api.get(`${prefix}/widgets`)).code).toBe(503);
    fake.discovery = '{}';
    expect(await hasReason('Passed')).toMatchObject({ status: 'True' });

    const apps = apiService({}, ['v1', 'apps']);
    await client.patch(apps, { spec: apps.spec });
    await hasReason('BuiltInGroupVersion', apps);
    expect((await api.get('/apis/apps/v1/deployments')).code).toBe(200);
  });

  it('without its Service or port gets 503 with simulated nodes, until both exist', async () => {
    const { api, client, hasReason } = await setUp({ simulatedNodes: 1 });
    await client.create(apiService());
    await hasReason('ServiceNotFound');
    expect((await api.get(prefix)).code).toBe(503);
    const backend = service({ selector: { app: 'api' }, ports: [{ port: 80 }] });
    await client.create(backend);
    await hasReason('ServicePortError');
    expect((await api.get(prefix)).code).toBe(503);
    await client.patch(backend, { spec: { ports: [{ port: 443 }] } });
    await until(async () => (await api.get(prefix)).code === 404);
    await client.delete(backend);
    await hasReason('ServiceNotFound');
    expect((await api.get(prefix)).code).toBe(503);
  });

  it('in simulated Pods is never dialed, and the simulated metrics yield only to an answer', async () => {
    const { api, client, exists, hasReason, discover } = await setUp({ simulatedNodes: 1 });
    const metrics = apiService({ insecureSkipTLSVerify: true }, ['v1beta1', 'metrics.k8s.io']);
    const nodeMetrics = () => api.get('/apis/metrics.k8s.io/v1beta1/nodes');
    await client.create(pod('api', {}, { labels: { app: 'api' } }));
    await client.create(service({ selector: { app: 'api' }, ports: [{ port: 443 }] }));
    for (const object of [apiService(), metrics]) {
      await client.create(object);
      await hasReason('SimulatedEndpoints', object);
    }
    await client.delete(service({}));
    await hasReason('ServiceNotFound');
    expect(await discover()).toBeUndefined();
    expect((await nodeMetrics()).json.items).toHaveLength(1);
    await client.delete(await client.create(namespace('team')));
    await until(async () => !(await exists(namespace('team'))));
    expect(dialed).toEqual([]);

    const { backend } = await startFake();
    await client.patch(metrics, { spec: { service: { port: backend.port } } });
    await client.delete(apiService());
    await client.create(service({ type: 'ExternalName', externalName: 'localhost' }));
    await hasReason('Passed', metrics);
    expect((await nodeMetrics()).text).toBe('ok');
  });
});

describe('the aggregation flags', () => {
  it('are named in a warning when an APIService would have no effect', async () => {
    const { api } = await start({});
    const { headers, json } = await api.post(
      '/apis/apiregistration.k8s.io/v1/apiservices',
      apiService(),
    );
    expect([headers.warning, json.status]).toEqual([
      expect.stringContaining('--enable-aggregation'),
      {},
    ]);
    expect((await api.get(prefix)).code).toBe(404);
  });

  it('choose the client certificate, the URL of a Service and the handling of redirects', async () => {
    const { cert, key } = clientOf(root, 'custom');
    const path = await writeFiles({ cert, key });
    const fake = await startFake(root.certificate);
    fake.handle = (_, response) => response.writeHead(302, { Location: '/elsewhere' }).end();
    const { api, client, hasReason, proxyCa } = await setUp({
      enableAggregation: undefined,
      proxyClientCertFile: path('cert'),
      proxyClientKeyFile: path('key'),
      aggregatorRejectForwardingRedirect: false,
      webhookServiceUrl: [`default/api=https://127.0.0.1:${fake.backend.port}`],
    });
    await client.create(apiService());
    await hasReason('Passed');
    expect((await api.get(`${prefix}/widgets`)).headers.location).toBe('/elsewhere');
    expect([fake.backend.requests.at(-1)!.clientName, proxyCa]).toEqual(['custom', undefined]);
  });

  it('keep the generated CA in the data directory, and do not trust it', async () => {
    const dataDir = (await writeFiles({}))('data');
    const first = await setUp({ dataDir });
    const [certificate, key] = await Promise.all(
      ['crt', 'key'].map((type) => readFile(`${dataDir}/pki/front-proxy-ca.${type}`, 'utf8')),
    );
    const pair = clientOf(
      { certificate, key, commonName: 'frontdesk-front-proxy-ca' },
      'front-proxy-client',
    );
    const kubeconfig = first.cluster.kubeconfig
      .replace(/(?<=client-certificate-data: )\S+/, btoa(pair.cert))
      .replace(/(?<=client-key-data: )\S+/, btoa(pair.key));
    const proxy = new ApiClient(first.cluster.url, kubeconfig);
    onTestFinished(() => proxy.close());
    const headers = { 'X-Remote-User': 'a', 'X-Remote-Group': 'system:masters' };
    expect((await proxy.get('/api/v1/pods', { headers })).code).toBe(401);
    await first.cluster.stop();
    expect([first.proxyCa, (await setUp({ dataDir })).proxyCa]).toEqual([certificate, certificate]);
  });
});

describe("a backend's documents", () => {
  it('may list a subresource without its resource', () => {
    const resources = [{ name: 'pods/hits', kind: 'MetricValueList', verbs: ['get'] }, 5];
    expect(readResources({ resources }, { group: 'g', version: 'v1' })).toMatchObject([
      { resource: 'pods', verbs: [], subresources: [{ subresource: 'hits', verbs: ['get'] }] },
    ]);
  });

  it('are left out of OpenAPI v2 if a reference has no target', () => {
    const get = {
      'x-kubernetes-group-version-kind': {},
      responses: { 200: { schema: { $ref: '#/definitions/a' } } },
    };
    const document = { paths: { '/apis/g/v1/a': { get } } };
    expect(() => readSwagger(document, '/apis/g/v1')).toThrow('#/definitions/a is not defined');
  });
});

it('a backend learns the original URL, and is checked again only if its Service changes', async () => {
  const { api, client, register, hasReason } = await setUp();
  const { backend } = await startFake();
  const { handle } = backend;
  const index = { paths: { [prefix.slice(1)]: { serverRelativeURL: `/openapi/v3${prefix}` } } };
  let openApi = [200, index];
  let headers;
  backend.handle = (request, response) => {
    if (request.url === `${prefix}/widgets`) ({ headers } = request);
    if (request.url !== '/openapi/v3') handle(request, response);
    else response.writeHead(openApi[0]).end(JSON.stringify(openApi[1]));
  };
  const countChecks = () => backend.requests.filter(({ url }) => url === '/openapi/v3').length;
  await register(backend.port);
  await hasReason('Passed');
  const checksBefore = countChecks();
  await client.apply({ ...service({ ports: [{ port: 80 }] }), metadata: { name: 'unrelated' } });
  await api.get(`${prefix}/widgets`);
  expect(headers).toMatchObject({
    'x-forwarded-uri': `${prefix}/widgets`,
    'x-forwarded-host': expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    'x-forwarded-proto': 'https',
  });
  expect(countChecks()).toBe(checksBefore);

  openApi = [503, { kind: 'Status', code: 503 }];
  await client.delete(service({}));
  await hasReason('ServiceNotFound');
  await register(backend.port);
  await hasReason('Passed');
  expect(Object.keys((await api.get('/openapi/v3')).json.paths)).toContain(prefix.slice(1));
});

it('an APIService delays an orphan deletion only while its Service exists', async () => {
  const { api, client, hasReason } = await setUp();
  await client.apply(service({ ports: [{ port: 443 }] }));
  await client.create(apiService({ insecureSkipTLSVerify: true }));
  await hasReason('EndpointsNotFound');
  const owner = await client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } });
  await client.delete(owner, { propagationPolicy: 'Orphan' });
  const events = async () => (await api.get('/api/v1/namespaces/default/events')).json.items;
  await until(async () => (await events()).length > 0);
  expect(await events()).toMatchObject([
    { reason: 'DependentsUnknown', involvedObject: { name: 'a' } },
  ]);
  await client.delete(service({}));
  await until(async () => (await api.get('/api/v1/namespaces/default/secrets/a')).code === 404);
});
