// The expected values follow KEP-1880, which defines ServiceCIDR and IPAddress.
import { contextOf, created, objectOf, strategyOf } from '../../support.ts';

const strategy = strategyOf('services');
const service = (spec, metadata) =>
  created(
    strategy,
    objectOf('Service', 'web', { metadata, spec: { ports: [{ port: 80 }], ...spec } }),
  );
const cidr = (name, range, status = 'True', metadata = {}) => ({
  name,
  key: name,
  revision: 7,
  parse: () => ({
    metadata,
    spec: { cidrs: [range] },
    status: { conditions: [{ type: 'Ready', status }] },
  }),
});
const cidrs = [
  cidr('deleted', '10.1.0.0/30', 'True', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
  cidr('early', '10.2.0.0/30', 'False'),
  cidr('extra', '10.3.0.0/30'),
  cidr('kubernetes', '10.4.0.0/30'),
  cidr('more', '10.5.0.0/30'),
];

it.each([
  ['', [], '10.4.0.1', 'kubernetes'],
  ['', ['10.4.0.1', '10.4.0.2'], '10.3.0.1', 'extra'],
  ['10.5.0.2', [], '10.5.0.2', 'more'],
])(
  'a Service that asks for %j while %j are taken gets %s, if the ServiceCIDR %s is unchanged',
  async (clusterIP, taken, address, key) => {
    const object = service({ clusterIP });
    const stored = async (group, plural) =>
      `${plural}.${group}` === 'servicecidrs.networking.k8s.io' ? cidrs : [];
    const context = { ...contextOf({ '/ipaddresses/': taken }), stored };
    expect(await strategy.allocate(object, undefined, context)).toEqual([]);
    expect(object.spec.clusterIP).toBe(address);
    expect(context.preconditions).toMatchObject([{ conditions: [{ key, revision: 7 }] }]);
  },
);

it('a Service holds an IPAddress for each address, and each node port once', () => {
  const creationTimestamp = '2026-01-01T00:00:00Z';
  const ports = ['TCP', 'UDP'].map((protocol) => ({ port: 80, protocol, nodePort: 30_001 }));
  const spec = {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    clusterIPs: ['10.96.0.5', 'FD00::5'],
    ports,
    healthCheckNodePort: 30_002,
  };
  const allocations = strategy.allocations(service(spec, { creationTimestamp }));
  const owner = { namespace: 'default', name: 'web' };
  expect(allocations.map(({ key, conflictError }) => [key, conflictError.field])).toEqual([
    ['/ipaddresses/10.96.0.5', 'spec.clusterIPs'],
    ['/ipaddresses/fd00::5', 'spec.clusterIPs'],
    ['/ranges/servicenodeports/30001', 'spec.ports[0].nodePort'],
    ['/ranges/servicenodeports/30002', 'spec.healthCheckNodePort'],
  ]);
  expect(allocations[0].conflictError.message).toMatch(/FD00::5.*provided IP is already allocated/);
  expect(allocations[1].value).toEqual({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: {
      name: 'fd00::5',
      uid: expect.stringMatching(/^\w{8}-\w{4}-8\w{3}-[89ab]\w{3}-\w{12}$/),
      creationTimestamp,
      labels: {
        'ipaddress.kubernetes.io/ip-family': 'IPv6',
        'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io',
      },
    },
    spec: { parentRef: { group: '', resource: 'services', ...owner } },
  });
  expect(allocations[1].value.metadata.uid).not.toBe(allocations[0].value.metadata.uid);
  expect(allocations[2].value).toEqual({ service: { ...owner, uid: 'uid-1' } });
});

it.each([
  {},
  { type: 'NodePort' },
  { type: 'LoadBalancer', externalTrafficPolicy: 'Local' },
  { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false },
])(
  'an update of a Service with %j that needs nothing new does not read the allocations',
  async (spec) => {
    const old = service(spec);
    await strategy.allocate(old, undefined, contextOf());
    const context = { ...contextOf(), listAllocated: () => Promise.reject(new Error('read')) };
    expect(await strategy.allocate(structuredClone(old), old, context)).toEqual([]);
  },
);
