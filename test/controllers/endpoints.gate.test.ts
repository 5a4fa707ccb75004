import { endpointSliceController } from '../../controllers/endpoints/endpoint-slices.ts';
import { createEndpointsController } from '../../controllers/endpoints/endpoints.ts';
import { mirroringController } from '../../controllers/endpoints/mirroring.ts';
import { reconcile } from '../support/servers/reconcile.ts';
import { deployment, ownedPod, service, summarize } from '../support/objects/workloads.ts';

const endpointsController = createEndpointsController();
const web = service('web');
const backends = (count) =>
  Array.from({ length: count }, (_, at) => {
    const pod = ownedPod(deployment('web'), `p${at}`, { isReady: at > 0 });
    return { ...pod, status: { ...pod.status, podIP: `10.128.${at >> 8}.${at & 255}` } };
  });

test('Endpoints are cut at 1,000 addresses, starting with unready ones', () => {
  const [{ object }] = reconcile(endpointsController, [web, ...backends(1001)]).writes;
  expect(object.metadata.annotations['endpoints.kubernetes.io/over-capacity']).toBe('truncated');
  expect(object.subsets).toMatchObject([{ addresses: { length: 1000 }, notReadyAddresses: [] }]);
});

test.each([[{ selector: undefined }], [{ type: 'ExternalName' }]])(
  'a Service with %j gets no endpoints',
  (spec) => {
    for (const controller of [endpointsController, endpointSliceController])
      expect(reconcile(controller, [service('web', spec), ...backends(1)]).writes).toEqual([]);
  },
);

test('EndpointSlices hold 100 endpoints, and a change rewrites only the slice that it affects', () => {
  const pods = backends(250);
  const slices = reconcile(endpointSliceController, [web, ...pods]).writes.map(
    ({ object }, at) => ({
      ...object,
      metadata: { ...object.metadata, name: `s${at}` },
    }),
  );
  const actionsFor = (some) =>
    summarize(reconcile(endpointSliceController, [web, ...slices, ...some]));
  expect(slices.map(({ endpoints }) => endpoints.length)).toEqual([100, 100, 50]);
  expect(actionsFor(pods)).toEqual([]);
  expect(actionsFor(pods.slice(1))).toEqual(['update s0']);
  expect(actionsFor([])).toEqual(['update s0', 'delete s1', 'delete s2']);
});

test('a Service that is being deleted has its EndpointSlice updated, but gets no new one', () => {
  const pods = backends(2);
  const [{ object }] = reconcile(endpointSliceController, [web, ...pods]).writes;
  const slice = { ...object, metadata: { ...object.metadata, name: 's' } };
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const deleted = { ...web, metadata: { ...web.metadata, deletionTimestamp } };
  expect(reconcile(endpointSliceController, [deleted, slice]).writes).toMatchObject([
    { object: { metadata: { name: 's' }, endpoints: [] } },
  ]);
  expect(reconcile(endpointSliceController, [deleted, ...pods]).writes).toEqual([]);
});

test('an EndpointSlice without its owner is replaced, unless the Service is being deleted', () => {
  const pods = backends(2);
  const [{ object }] = reconcile(endpointSliceController, [web, ...pods]).writes;
  const orphan = { ...object, metadata: { ...object.metadata, name: 's', ownerReferences: [] } };
  expect(reconcile(endpointSliceController, [web, orphan, ...pods]).writes).toMatchObject([
    { verb: 'create' },
    { verb: 'delete' },
  ]);
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const deleted = { ...web, metadata: { ...web.metadata, deletionTimestamp } };
  expect(reconcile(endpointSliceController, [deleted, orphan, ...pods]).writes).toEqual([]);
});

test('Endpoints list a port once, with all Pods that have it', () => {
  const [, first, second] = backends(3);
  const ports = [{ name: 'http', containerPort: 8080, protocol: 'TCP' }];
  const named = { ...first, spec: { containers: [{ name: 'app', ports }] } };
  const both = service('web', {
    ports: [
      { name: 'a', port: 80, targetPort: 'http' },
      { name: 'b', port: 81 },
    ],
  });
  const [{ object }] = reconcile(endpointsController, [both, named, second]).writes;
  expect(object.subsets).toMatchObject([
    { ports: [{ port: 8080 }], addresses: { length: 1 } },
    { ports: [{ port: 81 }], addresses: { length: 2 } },
  ]);
});

test('trafficDistribution gives hints to ready endpoints', () => {
  const local = service('web', { trafficDistribution: 'PreferSameNode' });
  const [{ object }] = reconcile(endpointSliceController, [local, ...backends(2)]).writes;
  expect(object.endpoints.map(({ hints }) => hints)).toEqual([
    undefined,
    { forNodes: [{ name: 'node-1' }] },
  ]);
});

describe('the mirroring controller', () => {
  const manual = service('web', { selector: undefined });
  const [http, dns] = [
    { name: 'http', port: 80, protocol: 'TCP' },
    { name: 'dns', port: 53, protocol: 'UDP' },
  ];
  const at = (...ips) => ips.map((ip) => ({ ip }));
  const endpoints = (subsets, metadata = {}) => ({
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'web', ...metadata },
    subsets,
  });
  const subsets = [{ addresses: at('192.0.2.1'), ports: [http] }];
  const mirror = (...objects) => reconcile(mirroringController, objects);
  const storedSlice = () => {
    const [{ object }] = mirror(endpoints(subsets), manual).writes;
    return { ...object, metadata: { ...object.metadata, name: 's' } };
  };
  const describeSlice = ({ object }) =>
    [
      object.addressType,
      ...object.ports.map(({ name }) => name),
      ...object.endpoints.map(({ addresses, conditions }) => `${addresses}=${conditions.ready}`),
    ].join(' ');

  test.each([
    [
      'joins the ports that have the same addresses',
      [...subsets, { addresses: at('192.0.2.1'), ports: [dns] }],
      ['IPv4 http dns 192.0.2.1=true'],
    ],
    [
      'counts an address as unready if any subset of its port does',
      [
        { addresses: at('192.0.2.1'), ports: [http, dns] },
        { notReadyAddresses: at('192.0.2.1'), ports: [http] },
      ],
      ['IPv4 http 192.0.2.1=false', 'IPv4 dns 192.0.2.1=true'],
    ],
    [
      'writes canonical addresses, in a slice for each family',
      [{ addresses: at('192.000.002.001', '2001:DB8:0::1') }],
      ['IPv4 192.0.2.1=true', 'IPv6 2001:db8::1=true'],
    ],
    ['writes no slice without addresses', [], []],
  ])('%s', (_, given, expected) => {
    expect(mirror(endpoints(given), manual).writes.map(describeSlice)).toEqual(expected);
  });

  test('keeps 1,000 addresses of a subset, drops unready ones first, and warns', () => {
    const addresses = backends(1000).map(({ status }) => ({ ip: status.podIP }));
    const large = endpoints([{ addresses, notReadyAddresses: at('1.1.1.1') }]);
    const { writes, events } = mirror(large, manual);
    const readiness = writes[0].object.endpoints.map(({ conditions }) => conditions.ready);
    expect(readiness).toEqual(Array(1000).fill(true));
    expect(events).toEqual([expect.stringMatching(/^TooManyAddresses.* 1 addresses were skipped/)]);
  });

  const skipped = { labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } };
  const lock = { annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } };
  test.each([
    ['nothing has changed', [endpoints(subsets), manual], []],
    ['the port changes', [endpoints([{ ...subsets[0], ports: [dns] }]), manual], ['update s']],
    [
      'an annotation is added',
      [endpoints(subsets, { annotations: { a: '' } }), manual],
      ['update s'],
    ],
    ['the Endpoints are recreated', [endpoints(subsets, { uid: 'new' }), manual], ['update s']],
    ['the Endpoints are deleted', [manual], ['delete s']],
    ['the Service is deleted', [endpoints(subsets)], ['delete s']],
    ['the Service gets a selector', [endpoints(subsets), web], ['delete s']],
    ['the Endpoints opt out', [endpoints(subsets, skipped), manual], ['delete s']],
    ['the Endpoints are a lock', [endpoints(subsets, lock), manual], ['delete s']],
  ])('has the right writes for its slice if %s', (_, objects, expected) => {
    expect(summarize(mirror(...objects, storedSlice()))).toEqual(expected);
  });
});
