// Maintains the `kubernetes` Service, through which in-cluster clients reach the API servers.
// server-registration.ts knows which of them are live.
import { ApiError } from '../apimachinery/api-error.ts';
import { equalJson } from '../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import { formatTime } from '../apimachinery/time.ts';
import { getIpFamily } from '../kinds/core/service/type-predicates.ts';
import { serviceCidrFinalizer } from '../kinds/networking/service-cidr.ts';
import type { ApiDeps } from '../api-deps.ts';
import { decodeKey, encodeKey } from '../storage/keys.ts';
import { mapStoreErrors } from '../storage/store-errors.ts';
import { seedMissing } from './seed.ts';

/** The address at which Pods reach one server. */
export interface ServerEndpoint {
  readonly ip: string;
  readonly port: number;
}

/** This server's endpoint, and its settings for the Service. */
export interface ServerAddress extends ServerEndpoint {
  /** The first address of the service range, e.g. 10.0.0.1. */
  readonly serviceIp: string;
  /** The value of --service-cluster-ip-range. If undefined, no default ServiceCIDR is created. */
  readonly serviceRanges?: readonly string[];
}

const serviceName = 'kubernetes';

/** The servers that fit into one EndpointSlice, which has one address type and one list of ports. */
interface EndpointGroup {
  /** The name of the EndpointSlice. */
  readonly name: string;
  readonly family: string;
  readonly port: number;
  readonly ips: readonly string[];
}

/** Matches the names of all EndpointSlices but the first, such as kubernetes-ipv4-6444. */
const extraSlicePattern = /\/kubernetes-ipv[46]-\d+$/;

/** Creates the Service if it is missing, and lists `servers` in its Endpoints and EndpointSlices. */
export async function publishAddress(
  deps: ApiDeps,
  address: ServerAddress,
  servers: readonly ServerEndpoint[] = [address],
): Promise<void> {
  const groups = groupEndpoints(servers);
  const endpoints = [buildEndpoints(groups), ...groups.map(buildEndpointSlice)];
  const ranges = address.serviceRanges;
  const now = formatTime(deps.clock.now());
  await seedMissing(deps, [
    ...(ranges === undefined ? [] : [serviceCidr(ranges, now)]),
    buildService(address),
    ...endpoints,
  ]);
  for (const desired of endpoints) await updateEndpoints(deps, desired);
  await deleteUnusedSlices(deps, groups);
}

/** The order is fixed, so that every server builds the same objects. */
function groupEndpoints(servers: readonly ServerEndpoint[]): readonly EndpointGroup[] {
  const groups = new Map<string, EndpointGroup>();
  for (const { ip, port } of servers.toSorted(
    (a, b) => a.port - b.port || (a.ip < b.ip ? -1 : 1),
  )) {
    const family = getIpFamily(ip);
    const id = `${family.toLowerCase()}-${port}`;
    const name = groups.size === 0 ? serviceName : `${serviceName}-${id}`;
    const group = groups.get(id) ?? { name, family, port, ips: [] };
    if (!group.ips.includes(ip)) groups.set(id, { ...group, ips: [...group.ips, ip] });
  }
  return [...groups.values()];
}

async function deleteUnusedSlices(deps: ApiDeps, groups: readonly EndpointGroup[]): Promise<void> {
  const resource = deps.resources.findKind('discovery.k8s.io', 'v1', 'EndpointSlice');
  if (resource === undefined) return;
  const keyOf = (name: string): Uint8Array => encodeKey(deps.layout.key(resource, 'default', name));
  const range = { key: keyOf(`${serviceName}-ipv4`), end: keyOf(`${serviceName}-ipv7`) };
  const { kvs } = await mapStoreErrors(deps.store.range({ ...range, keysOnly: true }));
  const used = groups.map(({ name }) => decodeKey(keyOf(name)));
  const success = kvs
    .filter(({ key }) => extraSlicePattern.test(decodeKey(key)) && !used.includes(decodeKey(key)))
    .map(({ key }) => ({ type: 'delete', key }) as const);
  if (success.length > 0)
    await mapStoreErrors(deps.store.txn({ compare: [], success, failure: [] }));
}

/**
 * Updates an Endpoints object or an EndpointSlice. Writes to storage directly, because API
 * validation rejects loopback endpoints.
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

const portOf = ({ port }: EndpointGroup): JsonObject => ({ name: 'https', port, protocol: 'TCP' });

const buildEndpoints = (groups: readonly EndpointGroup[]): KubeObject => ({
  kind: 'Endpoints',
  apiVersion: 'v1',
  metadata: {
    name: serviceName,
    namespace: 'default',
    labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' },
  },
  subsets: groups.map((group) => ({
    addresses: group.ips.map((ip) => ({ ip })),
    ports: [portOf(group)],
  })),
});

const buildEndpointSlice = (group: EndpointGroup): KubeObject => ({
  kind: 'EndpointSlice',
  apiVersion: 'discovery.k8s.io/v1',
  metadata: {
    name: group.name,
    namespace: 'default',
    labels: { 'kubernetes.io/service-name': serviceName },
  },
  addressType: group.family,
  endpoints: group.ips.map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
  ports: [portOf(group)],
});
