// Gives LoadBalancer Services and Ingresses an address in 10.126.0.0/16. Nothing listens there.
import type { ClusterView, Index } from '../../controllers/framework/reconcile/object-cache.ts';
import { isTerminating, type Objects } from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  type Reconciler,
} from '../../controllers/framework/reconcile/reconciler.ts';
import { updateStatus } from '../../controllers/framework/reconcile/writes.ts';
import { formatIpv4 } from '../nodes.ts';
import { buildRoleAndBinding } from './rbac.ts';

type Service = Objects['Service'];

const network = { start: 0x0a7e0000, size: 2 ** 16 };
/** All Ingresses share one address, as they do behind one ingress controller. */
const ingressIp = formatIpv4(network.start + 1);

const addressesOf = ({ status }: Service | Objects['Ingress']): string[] =>
  (status.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname ?? '');

const byAddress: Index<Service> = addressesOf;

function findFreeIp(cluster: ClusterView): string | undefined {
  for (let offset = 2; offset < network.size - 1; offset++) {
    const ip = formatIpv4(network.start + offset);
    if (cluster.countByIndex('Service', byAddress, ip) === 0) return ip;
  }
  return undefined;
}

export const loadBalancerController: Reconciler<'Service'> = {
  kind: 'Service',
  identity: 'service-controller',
  concurrency: 1,
  filter: (service) =>
    service.spec.type === 'LoadBalancer' &&
    service.spec.loadBalancerClass === undefined &&
    addressesOf(service).length === 0 &&
    !isTerminating(service),
  reconcile: (service, { cluster }) => {
    // Webhooks at a load balancer's address are skipped, so a Service must not claim a real one.
    const { loadBalancerIP = '' } = service.spec;
    const ip = /^10\.126\.\d+\.\d+$/.test(loadBalancerIP) ? loadBalancerIP : findFreeIp(cluster);
    const onFailure = ({ message }: { message: string }) =>
      warningEvent(service, 'SyncLoadBalancerFailed', `Error syncing load balancer: ${message}`);
    if (ip === undefined) return { events: [onFailure({ message: 'no address is free' })] };
    const loadBalancer = { ingress: [{ ip, ipMode: 'VIP' }] };
    return {
      writes: [updateStatus(service, { ...service.status, loadBalancer }, { onFailure })],
      events: [
        normalEvent(service, 'EnsuringLoadBalancer', 'Ensuring load balancer'),
        normalEvent(service, 'EnsuredLoadBalancer', 'Ensured load balancer'),
      ],
    };
  },
};

export const ingressSeeds = buildRoleAndBinding('ingress-controller', [
  { verbs: ['update'], apiGroups: ['networking.k8s.io'], resources: ['ingresses/status'] },
]);

export const ingressController: Reconciler<'Ingress'> = {
  kind: 'Ingress',
  identity: 'ingress-controller',
  filter: (ingress) => addressesOf(ingress).length === 0 && !isTerminating(ingress),
  reconcile: (ingress) => ({
    writes: [updateStatus(ingress, { loadBalancer: { ingress: [{ ip: ingressIp }] } })],
  }),
};
