import { once } from 'node:events';
import { connect } from 'node:http2';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { maxPageBytes } from '../../../../apiserver/http/proxy/page-links.ts';
import { openSpdy } from '../../../../apiserver/http/exec/spdy.ts';
import { openWebSocket } from '../../../../apiserver/http/exec/websocket.ts';
import { startCluster, type ClusterOptions } from '../../../../cluster/index.ts';
import { isGlobalUnicast } from '../../../../apiserver/rest/subresources/proxy-targets.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import {
  echoUpgrade,
  interceptConnections,
  startBackend,
  writeFiles,
} from '../../../support/mock-servers/backend-server.ts';
import { clientOf, root, serverOf } from '../../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { Kubectl } from '../../../support/programs/kubectl.ts';
import { pod } from '../../../support/objects/objects.ts';
import { until } from '../../../support/until.ts';

const [nodeIp, podIp] = ['192.0.2.1', '192.0.2.2'];
const core = '/api/v1/namespaces/default';
const web = `${core}/pods/web`;

let dialed: string[];
beforeEach(() => {
  dialed = interceptConnections();
});

const pemOf = (kubeconfig, field) =>
  Buffer.from(new RegExp(`${field}-data: (\\S+)`).exec(kubeconfig)![1]!, 'base64').toString();

/** Starts a cluster with one Node, whose fake kubelet requires a client certificate. */
async function setUp(options: ClusterOptions = {}) {
  const cluster = await startCluster({ log: () => undefined, ...options });
  onTestFinished(() => cluster.stop());
  const api = new ApiClient(cluster.url, cluster.kubeconfig);
  onTestFinished(() => api.close());
  const ca = [pemOf(cluster.kubeconfig, 'certificate-authority'), root.certificate];
  const kubelet = await startBackend({ ...serverOf(root, [nodeIp]), ca, requestCert: true });
  const client = cluster.client();
  const setNode = (status) =>
    api.patch('/api/v1/nodes/real/status', 'merge', { status }).then(({ code }) => {
      expect(code).toBe(200);
    });
  await client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'real' } });
  await setNode({
    addresses: [{ type: 'InternalIP', address: nodeIp }],
    daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
  });
  await client.create(pod('web', { nodeName: 'real', containers: [{ name: 'app', image: 'i' }] }));
  const setPodIp = (ip) =>
    api.patch(`${web}/status`, 'merge', { status: { podIP: ip, podIPs: [{ ip }] } });
  await setPodIp(podIp);
  const kubectl = async (args, extra = {}) =>
    cluster.exec((await Kubectl.newest('', '')).path, args, extra);
  const upgrade = async (path, headers = '') => {
    const socket = await api.socket();
    onTestFinished(() => socket.destroy());
    socket.write(
      `POST ${path} HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n${headers}\r\n`,
    );
    return { socket, head: String((await once(socket, 'data'))[0]) };
  };
  return { cluster, api, client, kubelet, kubectl, setNode, setPodIp, upgrade };
}

describe('logs', () => {
  it('come from the kubelet, which may authorize the generated certificate', async () => {
    const { client, kubelet, kubectl } = await setUp({ simulatedNodes: 1 });
    kubelet.handle = (_, response) => response.end('line\n');
    expect((await kubectl(['logs', 'web', '-f', '--tail=5'])).stdout).toBe('line\n');
    const [{ url, clientName }] = kubelet.requests;
    expect(url).toBe('/containerLogs/default/web/app?follow=true&tailLines=5');
    const isAllowed = async (resourceAttributes) => {
      const spec = { user: clientName, resourceAttributes };
      const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', spec };
      return (await client.create(review)).status.allowed;
    };
    expect(await isAllowed({ verb: 'create', resource: 'nodes', subresource: 'proxy' })).toBe(true);
    expect(await isAllowed({ verb: 'get', resource: 'secrets' })).toBe(false);
  });

  it('report the errors of the kubelet as a Status', async () => {
    const { api, kubelet } = await setUp();
    for (const [sent, code, message] of [
      [400, 400, 'why'],
      [404, 404, 'why'],
      [429, 429, 'why'],
      [503, 503, 'why'],
      [401, 500, 'Internal error occurred: the kubelet responded with 401: why'],
      [302, 500, 'Internal error occurred: the kubelet responded with 302: why'],
    ]) {
      kubelet.handle = (_, response) => response.writeHead(sent, { Location: '/' }).end('why');
      expect((await api.get(`${web}/log`)).json).toMatchObject({ code, message });
    }
    kubelet.stop();
    expect((await api.get(`${web}/log`)).json.message).toContain('connect: connection refused');
  });

  it('are read only as fast as the client reads, and end when it leaves', async () => {
    const { api, kubelet } = await setUp();
    const state = { sent: 0, isClosed: false };
    const chunk = Buffer.alloc(1024 * 1024);
    kubelet.handle = (_, response) => {
      const write = () => response.write(chunk, () => state.sent++);
      response.on('drain', write).on('close', () => (state.isClosed = true));
      write();
    };
    const response = await api.open('GET', `${web}/log?follow=true`);
    await until(async () => state.sent === (await sleep(200).then(() => state.sent)));
    // Only the buffers of the four sockets fill.
    expect(state.sent).toBeLessThan(64);
    response.destroy();
    await until(() => state.isClosed);
  });

  it('are not found if the Node is gone', async () => {
    const { api, client } = await setUp();
    await client.create(pod('lost', { nodeName: 'gone' }));
    const { json } = await api.get(`${core}/pods/lost/log`);
    expect(json).toMatchObject({ code: 404, message: 'nodes "gone" not found' });
  });

  it('end normally if the kubelet disconnects', async () => {
    const { api, kubelet } = await setUp();
    kubelet.handle = (_, response) => response.write('a');
    const response = await api.open('GET', `${web}/log?follow=true`);
    kubelet.stop();
    expect(await text(response)).toMatch(/^a?$/);
  });
});

describe('exec, attach and portforward', () => {
  it.each([
    ['WebSocket', 'true', openWebSocket, 'v5.channel.k8s.io'],
    ['SPDY', 'false', openSpdy, 'v4.channel.k8s.io'],
  ])('carry the input and output of kubectl over %s', async (_, isWebSocket, open, protocol) => {
    const { kubelet, kubectl } = await setUp();
    kubelet.handleUpgrade = (request, _socket, head) => {
      const chunks: Uint8Array[] = [];
      let connection;
      open(
        { request, head },
        {
          protocol,
          channels: ['error', 'stdin', 'stdout', 'stderr'],
          onReady: (ready) => (connection = ready),
          onStdin: (bytes) => chunks.push(bytes),
          onStdinEnd: () =>
            void until(() => connection !== undefined).then(() => {
              connection.send('stdout', Buffer.concat(chunks));
              connection.send('error', Buffer.from('{"status":"Success"}'));
              connection.close();
            }),
        },
      );
    };
    const input = 'é'.repeat(200_000);
    const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: isWebSocket };
    const { stdout } = await kubectl(['exec', '-i', 'web', '--', 'cat', 'a b'], { env, input });
    expect(stdout).toBe(input);
    expect(kubelet.requests.map(({ url }) => url)).toEqual([
      '/exec/default/web/app?command=cat&command=a+b&input=1&output=1&error=1',
    ]);
  });

  it('end when either side leaves', async () => {
    const { api, kubelet, upgrade } = await setUp();
    const sockets = [];
    kubelet.handleUpgrade = (request, socket) => {
      sockets.push(socket);
      echoUpgrade(request, socket);
    };
    const first = await upgrade(`${web}/portforward?ports=80,81`);
    const second = await upgrade(`${web}/attach?stdout=True&tty=0`);
    expect(first.head).toMatch(/^HTTP\/1.1 101 .*Upgrade: SPDY\/3.1/s);
    expect(kubelet.requests.map(({ url }) => url)).toEqual([
      '/portForward/default/web?port=80%2C81',
      '/attach/default/web/app?output=1',
    ]);
    first.socket.destroy();
    await once(sockets[0], 'close');
    sockets[1].destroy();
    await once(second.socket.resume(), 'close');
    expect((await api.post(`${web}/attach`, '')).json.message).toBe('Upgrade request required');
  });

  it('pass on a refusal, and open no tunnel without a switch of protocols', async () => {
    const { kubelet, upgrade } = await setUp();
    for (const [sent, received] of [
      [403, 403],
      [200, 500],
    ]) {
      kubelet.handleUpgrade = (_, socket) => socket.end(`HTTP/1.1 ${sent} X\r\n\r\n`);
      expect((await upgrade(`${web}/exec?command=ls`)).head).toContain(`HTTP/1.1 ${received} `);
    }
  });
});

describe('the proxy subresources', () => {
  it('forward a request without the credentials or identity headers of the caller', async () => {
    const { api, cluster } = await setUp({ requestheaderUsernameHeaders: ['X-Who'] });
    const app = await startBackend();
    app.handle = async (request, response) =>
      response.writeHead(201, { Location: '/next', 'X-App': '1' }).end(await text(request));
    const prefix = `${core}/pods/web:${app.port}/proxy`;
    const headers = {
      Accept: 'text/html',
      Authorization: 'Bearer secret',
      'Impersonate-User': 'secret',
      'Impersonate-Group': 'system:masters',
      'X-Remote-User': 'secret',
      'X-Who': 'secret',
      Cookie: 'a=1; frontdesk-console-8080=secret; b=2',
      'Sec-WebSocket-Protocol': 'chat, base64url.bearer.authorization.k8s.io.secret',
      'Transfer-Encoding': 'chunked',
    };
    expect(
      await api.send('DELETE', `${prefix}/a%20b%3F/?q=%2f&x`, 'body', { headers }),
    ).toMatchObject({
      code: 201,
      text: 'body',
      headers: { location: `${prefix}/next`, 'x-app': '1' },
    });
    expect(app.requests).toMatchObject([{ method: 'DELETE', url: '/a%20b%3F/?q=%2f&x' }]);
    expect(JSON.stringify(app.requests)).not.toMatch(/secret|masters/);
    expect(app.requests[0]!.headers.cookie).toEqual(['a=1; b=2']);
    expect(dialed).toEqual([podIp]);
    expect((await api.get(`${prefix}?a`)).headers.location).toBe(`${prefix}/?a`);

    const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map(
      (field) => pemOf(cluster.kubeconfig, field),
    );
    const session = connect(cluster.url, { ca, cert, key });
    onTestFinished(() => session.destroy());
    const body = 'x'.repeat(1_000_000);
    const stream = session.request({ ':method': 'PUT', ':path': `${prefix}/` }).end(body);
    expect((await text(stream)).length).toBe(body.length);
  });

  it('forward OPTIONS, but not for a user who may only get', async () => {
    const { api, client } = await setUp();
    const app = await startBackend();
    const path = `${core}/pods/web:${app.port}/proxy/`;
    const metadata = { name: 'reader' };
    const apiVersion = 'rbac.authorization.k8s.io/v1';
    const rules = [{ apiGroups: [''], resources: ['pods/proxy'], verbs: ['get'] }];
    await client.create({ apiVersion, kind: 'Role', metadata, rules });
    const [roleRef, subject] = ['Role', 'User'].map((kind) => ({ kind, name: 'reader' }));
    await client.create({
      apiVersion,
      kind: 'RoleBinding',
      metadata,
      roleRef,
      subjects: [subject],
    });
    const asReader = { headers: { 'Impersonate-User': 'reader' } };
    expect((await api.send('GET', path, undefined, asReader)).code).toBe(200);
    expect((await api.send('OPTIONS', path, undefined, asReader)).code).toBe(403);
    expect((await api.send('OPTIONS', path)).text).toBe('ok');
    expect((await api.send('OPTIONS', `${web}/log`)).code).toBe(405);
    expect(app.requests.map(({ method }) => method)).toEqual(['GET', 'OPTIONS']);
  });

  it("rewrite the links of a whole HTML page, if they lead to the page's backend", async () => {
    const { api } = await setUp();
    const app = await startBackend();
    const prefix = `${core}/pods/web:${app.port}/proxy`;
    const get = (body, headers = {}, code = 200) => {
      const usual = { 'Content-Type': 'text/html; charset=utf-8', 'Content-Length': body.length };
      app.handle = (_, response) => response.writeHead(code, { ...usual, ...headers }).end(body);
      return api.get(`${prefix}/`);
    };
    const pageOf = (urls) => Buffer.from(urls.map((url) => `<a href="${url}">é</a>`).join(''));
    const kept = ['b', '#c', '//example.com', 'https://example.com/d', `${prefix}/e`];
    const page = pageOf(['/a?b&amp;c', `http://${podIp}:${app.port}/`, ...kept]);
    const rewritten = String(pageOf([`${prefix}/a?b&amp;c`, `${prefix}/`, ...kept]));
    expect((await get(page)).text).toBe(rewritten);
    const unzipped = await get(gzipSync(page), { 'Content-Encoding': 'gzip' });
    expect(unzipped.text).toBe(rewritten);
    expect(unzipped.headers).not.toHaveProperty('content-encoding');

    expect((await get(page, { 'Content-Type': 'text/plain' })).text).toBe(String(page));
    expect((await get(page, {}, 206)).text).toBe(String(page));
    expect((await get(page, { 'Content-Encoding': 'deflate' })).text).toBe(String(page));
    expect((await get('', { 'Content-Encoding': 'gzip' })).text).toBe('');
    const large = Buffer.concat([page, Buffer.alloc(maxPageBytes, ' '), page]);
    expect((await get(large)).text === String(large)).toBe(true);
    await expect(get(page, { 'Content-Encoding': 'gzip' })).rejects.toThrow();
    expect((await get(page)).text).toBe(rewritten);
  });

  it("present the kubelet client certificate only on the kubelet's port", async () => {
    const { api, kubelet } = await setUp();
    const other = await startBackend({
      ...serverOf(root),
      requestCert: true,
      rejectUnauthorized: false,
    });
    expect((await api.get('/api/v1/nodes/real/proxy/metrics')).text).toBe('ok');
    expect((await api.get(`/api/v1/nodes/https:real:${other.port}/proxy/`)).text).toBe('ok');
    expect([...kubelet.requests, ...other.requests]).toMatchObject([
      { url: '/metrics', clientName: 'system:kube-apiserver-kubelet-client' },
      { url: '/', clientName: undefined },
    ]);
  });

  it("reach a Service's endpoint only if it belongs to a Pod", async () => {
    const { api, client, upgrade } = await setUp();
    const app = await startBackend();
    app.handleUpgrade = echoUpgrade;
    const metadata = { name: 'web' };
    const spec = { ports: [{ name: 'http', port: 80 }] };
    await client.create({ apiVersion: 'v1', kind: 'Service', metadata, spec });
    const setEndpoint = (ip) => {
      const addresses = [{ ip, targetRef: { kind: 'Pod', name: 'web' } }];
      const subsets = [{ addresses, ports: [{ name: 'http', port: app.port }] }];
      return client.apply({ apiVersion: 'v1', kind: 'Endpoints', metadata, subsets });
    };
    await setEndpoint('192.0.2.9');
    expect((await api.get(`${core}/services/web:80/proxy/`)).code).toBe(503);
    await setEndpoint(podIp);
    expect((await api.get(`${core}/services/web:80/proxy/`)).text).toBe('ok');
    expect((await upgrade(`${core}/services/web:http/proxy/`)).head).toContain(' 101 ');
    expect(dialed).toEqual([podIp, podIp]);
  });

  it('reject a loopback address, also behind a name', async () => {
    const { api, kubelet, setNode, setPodIp } = await setUp();
    await setPodIp('127.0.0.1');
    await setNode({ addresses: [{ type: 'Hostname', address: 'localhost' }] });
    for (const path of [`${core}/pods/https:web:${kubelet.port}`, '/api/v1/nodes/real'])
      expect((await api.get(`${path}/proxy/`)).json.message).toBe('address not allowed');
    expect(kubelet.requests).toEqual([]);
  });

  it('classify addresses as Go does', () => {
    const allowed = ['10.0.0.1', '192.0.2.1', 'fd00::1'];
    const others = ['', '0.0.0.0', '::', '::1', '::ffff:127.0.0.1', '169.254.0.1', 'fe80::1'];
    expect([...allowed, ...others, '224.0.0.1'].filter(isGlobalUnicast)).toEqual(allowed);
  });
});

it('dials nothing for simulated addresses, a Node without a kubelet port or the past', async () => {
  const { api, client, kubelet, setNode, setPodIp } = await setUp({ simulatedNodes: 1 });
  const { resourceVersion } = (await client.list({ apiVersion: 'v1', kind: 'Pod' })).metadata;
  const failure = async (path) => (await api.get(path)).json.message;
  expect(await failure(`/at/${resourceVersion}${web}/log`)).toContain('no kubelet answers');
  await setNode({ daemonEndpoints: { kubeletEndpoint: { Port: 0 } } });
  expect(await failure(`${web}/log`)).toContain('no kubelet answers');
  await setNode({
    addresses: [{ type: 'InternalIP', address: '10.127.0.9' }],
    daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
  });
  await setPodIp('10.128.0.9');
  const simulated = (await api.get('/api/v1/nodes?labelSelector=frontdesk.test/simulated')).json;
  const nodeProxy = `/api/v1/nodes/${simulated.items[0].metadata.name}/proxy/`;
  for (const path of [`${web}/log`, `${core}/pods/web:${kubelet.port}/proxy/`, nodeProxy])
    expect(await failure(path)).toContain('no kubelet answers');
  expect(dialed).toEqual([]);
});

describe('the kubelet flags', () => {
  it('choose the certificates and the address', async () => {
    const { cert, key } = clientOf(root, 'custom');
    const path = await writeFiles({ cert, key, ca: root.certificate });
    const { api, kubelet, setNode } = await setUp({
      kubeletClientCertificate: path('cert'),
      kubeletClientKey: path('key'),
      kubeletCertificateAuthority: path('ca'),
      kubeletPreferredAddressTypes: ['ExternalIP', 'InternalIP'],
    });
    expect((await api.get(`${web}/log`)).text).toBe('ok');
    expect(kubelet.requests).toMatchObject([{ clientName: 'custom' }]);
    const external = { type: 'ExternalIP', address: '192.0.2.7' };
    await setNode({ addresses: [{ type: 'InternalIP', address: nodeIp }, external] });
    expect((await api.get(`${web}/log`)).json.message).toContain(`${nodeIp}, not 192.0.2.7`);
    expect((await api.get(`${web}/log?insecureSkipTLSVerifyBackend=true`)).text).toBe('ok');
  });

  it('limit the time to connect', async () => {
    const { api, setNode } = await setUp({ kubeletTimeout: '50ms' });
    const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
    onTestFinished(() => silent.close());
    await once(silent, 'listening');
    await setNode({
      daemonEndpoints: { kubeletEndpoint: { Port: silent.address().port } },
    });
    expect((await api.get(`${web}/log`)).json.message).toContain('i/o timeout');
  });

  it('reject an incomplete or mismatched key pair and an unknown address type', async () => {
    const path = await writeFiles({ cert: clientOf(root).cert, key: clientOf(root).key });
    const kubeletClientCertificate = path('cert');
    for (const [options, message] of [
      [{ kubeletClientCertificate }, 'must be specified together'],
      [{ kubeletClientCertificate, kubeletClientKey: path('key') }, 'does not match'],
      [{ kubeletPreferredAddressTypes: ['IP'] }, 'expected one of Hostname'],
    ] as const)
      await expect(startCluster(options)).rejects.toThrow(message);
  });
});
