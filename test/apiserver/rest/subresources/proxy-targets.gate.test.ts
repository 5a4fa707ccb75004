// This layer only chooses a target, so no test here opens a connection.
import { isGlobalUnicast } from '../../../../apiserver/rest/subresources/proxy-targets.ts';
import { pod } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';
import { storeAsIs } from '../store-as-is.ts';

const [nodeIp, podIp, otherIp] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
const kubelet = { host: nodeIp, port: 10_250, serverName: nodeIp, transport: 'kubelet' };
const internal = (address) => ({ type: 'InternalIP', address });
const endpoint = (name, ip) => ({ addresses: [ip], targetRef: { name } });

async function setUp({
  node,
  spec,
  status = { podIP: podIp },
  endpoints = [endpoint('a', podIp)],
  simulated,
  random = 0,
} = {}) {
  const slices = [{ ports: [{ name: 'web', port: 8080 }], endpoints }];
  const services = {
    simulated,
    endpointSlices: (...key) => (key.join() === 'default,a' ? slices : []),
  };
  const rest = await openRest({
    proxy: { kubeletAddressTypes: ['InternalIP', 'ExternalIP'], services },
    random: () => random,
  });
  const store = (resource, name, body) => storeAsIs(rest.fixture, { resource }, body, name);
  const addresses = [{ type: 'ExternalIP', address: otherIp }, internal(nodeIp)];
  await store('nodes', 'n', {
    status: { addresses, daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } }, ...node },
  });
  await store('pods', 'a', { ...pod('a', { nodeName: 'n', ...spec }), status });
  await store('pods', 'b', { ...pod('b'), status: { podIPs: [{ ip: otherIp }] } });
  await store('services', 'a', {
    spec: {
      ports: [
        { name: 'other', port: 1 },
        { name: 'web', port: 80 },
      ],
    },
  });
  return rest;
}

const logOptions =
  'follow=true&previous=true&timestamps=true&limitBytes=1&sinceSeconds=2&tailLines=3';
it.each([
  [`log?${logOptions}&other=1`, 'log', '/containerLogs/default/a/c', logOptions],
  [
    'log?follow=0&sinceTime=2020-01-01T00:00:00Z',
    'log',
    '/containerLogs/default/a/c',
    'sinceTime=2020-01-01T00%3A00%3A00Z',
  ],
  [
    'exec?command=a&command=b&stdin&stdout&stderr&tty',
    'stream',
    '/exec/default/a/c',
    'command=a&command=b&input=1&output=1&error=1&tty=1',
  ],
  ['attach?container=i&tty=false', 'stream', '/attach/default/a/i', ''],
  ['portforward?ports=10,20&ports=30', 'stream', '/portForward/default/a', 'port=10%2C20%2C30'],
])('%s goes to the kubelet', async (request, type, path, search) => {
  const rest = await setUp({ spec: { initContainers: [{ name: 'i' }] } });
  expect(await rest.send(`get pods/a/${request}`)).toEqual({
    type: 'proxy',
    target: { ...kubelet, type, path, search },
  });
});

it('a target has the options of the request', async () => {
  const rest = await setUp();
  expect(
    (await rest.send('get pods/a/log?insecureSkipTLSVerifyBackend')).target.skipsVerification,
  ).toBe(true);
  const { target } = await rest.send('get nodes/n/proxy', undefined, {
    subpath: '/a',
    search: 'b',
  });
  expect(target).toEqual({ ...kubelet, type: 'proxy', path: '/a', search: 'b' });
});

it.each([
  ['nodes/n:10250', {}, `kubelet://${nodeIp}:10250`],
  ['nodes/https:n:1', {}, `https://${nodeIp}:1`],
  ['pods/a', {}, `http://${podIp}:80`],
  ['pods/https:a:', { simulated: [] }, `https://${podIp}:443`],
  ['pods/http:a:65535', { status: { podIPs: [{ ip: podIp }] } }, `http://${podIp}:65535`],
  [
    'pods/a',
    { spec: { containers: [{}, { ports: [{ containerPort: 81 }] }] } },
    `http://${podIp}:81`,
  ],
  ['services/a:80', {}, `http://${podIp}:8080`],
  [
    'services/https:a:web',
    { endpoints: [endpoint('a', podIp), endpoint('b', otherIp)], random: 0.5 },
    `https://${otherIp}:8080`,
  ],
  [
    'services/a:web',
    { endpoints: [endpoint('a', podIp), endpoint('a', otherIp)], random: 0.5 },
    `http://${podIp}:8080`,
  ],
])('the proxy of %s with %j chooses %s', async (path, setup, url) => {
  const { target } = await (await setUp(setup)).send(`get ${path}/proxy`);
  expect(`${target.transport}://${target.host}:${target.port}${target.path}${target.search}`).toBe(
    url,
  );
});

const noEndpoints = '503 no endpoints available for service "a"';
const noKubelet =
  '500 Internal error occurred: error dialing backend: no kubelet answers for node n';
it.each([
  ...['0', '65536', '1e1', '+1'].map((port) => [
    `pods/a:${port}/proxy`,
    {},
    `400 invalid port "${port}"`,
  ]),
  ['pods/a/proxy', { status: {} }, '400 address not allowed'],
  ['pods/a/proxy', { status: { podIP: '127.0.0.1' } }, '400 address not allowed'],
  ['pods/a/proxy', { simulated: [podIp] }, noKubelet],
  ['pods/a/log', { simulated: [nodeIp] }, noKubelet],
  [
    'pods/a/log',
    { node: { addresses: [internal('localhost')] }, simulated: ['localhost'] },
    noKubelet,
  ],
  [
    'pods/a/log',
    { node: { addresses: [internal('localhost')] }, simulated: ['127.0.0.1'] },
    noKubelet,
  ],
  [
    'pods/a/log',
    { node: { addresses: [] } },
    '500 Internal error occurred: no preferred addresses found; known addresses: []',
  ],
  ['pods/a/log', { spec: { nodeName: 'gone' } }, '404 nodes "gone" not found'],
  [
    'nodes/n:1/proxy',
    { node: { daemonEndpoints: {} } },
    '503 error trying to reach service: no kubelet answers for node n',
  ],
  ['services/a:81/proxy', {}, '503 no service port 81 found for service "a"'],
  ['services/a:1x1/proxy', {}, noEndpoints],
  ['services/a:web/proxy', { simulated: [podIp] }, noEndpoints],
  [
    'services/a:web/proxy',
    { endpoints: [endpoint('gone', podIp), endpoint('b', podIp)] },
    noEndpoints,
  ],
])('%s with %j gets %s', async (path, setup, outcome) => {
  expect(await (await setUp(setup)).outcome(`get ${path}`)).toBe(outcome);
});

it("isGlobalUnicast classifies text as Go's net.IP does", () => {
  const global = ['192.0.2.1', '10.0.0.1', '2001:db8::1'];
  const others = [
    '',
    'name',
    '0.0.0.0',
    '127.1.0.1',
    '169.254.0.1',
    '239.0.0.1',
    '255.255.255.255',
    '::',
    '::1',
    'fe80::1',
    'ff02::1',
  ];
  expect([...global, ...others].filter(isGlobalUnicast)).toEqual(global);
});

it('a Node that the cache lacks is read consistently, and only a log has log options', async () => {
  const rest = await setUp({ spec: { nodeName: 'gone' } });
  const get = jest.spyOn(rest.storage('nodes'), 'get');
  await rest.outcome('get pods/a/exec?tailLines=x');
  expect(get.mock.calls).toEqual([[undefined, 'gone', { type: 'fresh' }]]);
  expect(await rest.outcome('get pods/a:1/exec')).toBe('404 pods "a:1" not found');
});
