// Tests updates of LoadBalancer Services and deprecation warnings.
import { expect, it } from '@jest/globals';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { contextOf, lines, objectOf, set, strategyOf, updated } from './support.js';

const services = strategyOf('services');
const loadBalancerService = objectOf('Service', 'web', {
  spec: {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 30_002,
    clusterIP: '10.96.1.1',
    clusterIPs: ['10.96.1.1'],
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    ports: [{ port: 80, nodePort: 30_001 }],
  },
  status: { loadBalancer: { ingress: [{ ip: '1.2.3.4', ipMode: 'VIP' }] } },
});
const own = { '/ranges/servicenodeports/': ['30001', '30002'] };

const allocated = async (change: (service: KubeObject) => void): Promise<string[]> => {
  const next = updated(services, loadBalancerService, change);
  return lines((await services.allocate?.(next, loadBalancerService, contextOf(own))) ?? []);
};

it('clears the load balancer status when the type changes to ClusterIP', () => {
  const next = updated(services, loadBalancerService, (service) => {
    set(service, 'spec.type', 'ClusterIP');
  });
  expect(next['status']).toEqual({ loadBalancer: {} });
});

it('rejects a nodePort that equals healthCheckNodePort', async () => {
  const taken = (port: number): string[] => [
    `spec.ports[0].nodePort: Invalid value: ${port}: provided port is already allocated`,
  ];
  const withPort = (port: number) => (service: KubeObject) => {
    set(service, 'spec.ports.0.nodePort', port);
  };
  expect(await allocated(withPort(30_002))).toEqual(taken(30_002));
  expect(await allocated(withPort(30_001))).toEqual([]);
  expect(await allocated(withPort(30_003))).toEqual([]);
});

it('rejects an unknown ipMode in the load balancer status', () => {
  const next = updated(services, loadBalancerService, () => undefined);
  set(next, 'status.loadBalancer.ingress.0.ipMode', 'other');
  expect(lines(services.validateStatusUpdate?.(next, loadBalancerService) ?? [])).toEqual([
    'status.loadBalancer.ingress[0].ipMode: Unsupported value: "other": supported values: "Proxy", "VIP"',
  ]);
});

it('warns about deprecated Service and CSIDriver settings', () => {
  const spec = { clusterIP: 'None', clusterIPs: ['None'], trafficDistribution: 'PreferClose' };
  expect(services.warnings?.(objectOf('Service', 'old', { spec }), undefined)).toEqual([
    'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
  ]);
  const drivers = strategyOf('csidrivers.storage.k8s.io');
  const driver = objectOf('CSIDriver', 'x.y', { spec: { tokenRequests: [{ audience: 'a' }] } });
  expect(drivers.warnings?.(driver, undefined)).toHaveLength(1);
  expect(drivers.warnings?.(driver, driver)).toEqual([]);
});
