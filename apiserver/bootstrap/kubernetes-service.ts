// Maintains the `kubernetes` Service, through which in-cluster clients reach the API server. The
// leader publishes its own address.
import { ApiError } from '../apimachinery/api-error.js';
import { equalJson } from '../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { formatTime } from '../apimachinery/time.js';
import { getIpFamily } from '../kinds/core/service/type-predicates.js';
import { serviceCidrFinalizer } from '../kinds/networking/service-cidr.js';
import type { ApiDeps } from '../api-deps.js';
import { seedMissing } from './seed.js';

export interface ServerAddress {
  /** The first address of the service range, e.g. 10.0.0.1. */
  readonly serviceIp: string;
  /** The value of --service-cluster-ip-range. If undefined, no default ServiceCIDR is created. */
  readonly serviceRanges?: readonly string[];
  /** The address on which this server listens. */
  readonly ip: string;
  readonly port: number;
}

const serviceName = 'kubernetes';

/**
 * Creates the Service if it is missing, and points its Endpoints and EndpointSlice at the current
 * address.
 */
export async function publishAddress(deps: ApiDeps, address: ServerAddress): Promise<void> {
  const endpoints = [buildEndpoints(address), buildEndpointSlice(address)];
  const ranges = address.serviceRanges;
  const now = formatTime(deps.clock.now());
  await seedMissing(deps, [
    ...(ranges === undefined ? [] : [serviceCidr(ranges, now)]),
    buildService(address),
    ...endpoints,
  ]);
  for (const desired of endpoints) await updateEndpoints(deps, desired);
}

/**
 * Updates an endpoints object, because the address can change between starts. Writes to storage
 * directly, because API validation rejects loopback endpoints.
 */
async function updateEndpoints(deps: ApiDeps, desired: KubeObject): Promise<void> {
  const group = desired.kind === 'Endpoints' ? '' : 'discovery.k8s.io';
  const resource = deps.resources.findKind(group, 'v1', desired.kind);
  if (resource === undefined) return;
  const { metadata, ...content } = desired;
  const storage = deps.storage.for(resource);
  const location = storage.locate(metadata.namespace, metadata.name ?? '');
  try {
    await storage.guaranteedUpdate(location, { isDryRun: false }, (current) => {
      const object = { ...current.object, ...content };
      if (equalJson(object, current.object)) return { type: 'unchanged', preconditions: [] };
      return { type: 'put', object, preconditions: [] };
    });
  } catch (error) {
    if (!(error instanceof ApiError && error.reason === 'NotFound')) throw error;
  }
}

const labels = { component: 'apiserver', provider: 'kubernetes' };

const buildService = ({ serviceIp, port }: ServerAddress): KubeObject => ({
  kind: 'Service',
  apiVersion: 'v1',
  metadata: { name: serviceName, namespace: 'default', labels },
  spec: {
    clusterIP: serviceIp,
    clusterIPs: [serviceIp],
    internalTrafficPolicy: 'Cluster',
    ipFamilies: [getIpFamily(serviceIp)],
    ipFamilyPolicy: 'SingleStack',
    ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: port }],
    sessionAffinity: 'None',
    type: 'ClusterIP',
  },
  status: { loadBalancer: {} },
});

const serviceCidr = (ranges: readonly string[], now: string): KubeObject => ({
  kind: 'ServiceCIDR',
  apiVersion: 'networking.k8s.io/v1',
  metadata: { name: serviceName, finalizers: [serviceCidrFinalizer] },
  spec: { cidrs: [...ranges] },
  status: {
    conditions: [
      {
        type: 'Ready',
        status: 'True',
        lastTransitionTime: now,
        reason: '',
        message: 'Kubernetes Service CIDR is ready',
      },
    ],
  },
});

const portOf = ({ port }: ServerAddress): JsonObject => ({ name: 'https', port, protocol: 'TCP' });

const buildEndpoints = (address: ServerAddress): KubeObject => ({
  kind: 'Endpoints',
  apiVersion: 'v1',
  metadata: {
    name: serviceName,
    namespace: 'default',
    labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' },
  },
  subsets: [{ addresses: [{ ip: address.ip }], ports: [portOf(address)] }],
});

const buildEndpointSlice = (address: ServerAddress): KubeObject => ({
  kind: 'EndpointSlice',
  apiVersion: 'discovery.k8s.io/v1',
  metadata: {
    name: serviceName,
    namespace: 'default',
    labels: { 'kubernetes.io/service-name': serviceName },
  },
  addressType: getIpFamily(address.ip),
  endpoints: [{ addresses: [address.ip], conditions: { ready: true } }],
  ports: [portOf(address)],
});
