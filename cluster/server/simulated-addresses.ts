// Recognizes the addresses at which nothing listens because they belong to the simulation. They may
// belong to unrelated hosts on the real network, so webhook requests must never be sent to them.
import { BlockList, isIP } from 'node:net';
import {
  createEntryLister,
  memoizeByEntry,
  type EntryLister,
} from '../../apiserver/admission/listers.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { SimulationConfig } from '../flags/config.ts';
import type { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { WatchCacheManager } from '../../apiserver/storage/cache/watch-cache-manager.ts';
import type { SimulatedAddresses } from '../../apiserver/webhook-client/service-resolver.ts';

type HostPredicate = (host: string) => boolean;

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

/** Each pattern is a host name, an IP address or a CIDR range. */
function matchHosts(patterns: readonly string[]): HostPredicate {
  const addresses = new BlockList();
  for (const pattern of patterns) {
    const [address = '', bits] = pattern.split('/');
    if (isIP(address) === 0) continue;
    if (bits === undefined) addresses.addAddress(address, familyOf(address));
    else addresses.addSubnet(address, Number(bits), familyOf(address));
  }
  return (host) =>
    isIP(host) === 0 ? patterns.includes(host) : addresses.check(host, familyOf(host));
}

/** The ranges of load balancers, Nodes and Pods. */
const reservedRanges = ['10.126.0.0/16', '10.127.0.0/16', '10.128.0.0/9'];

const nodeHosts = memoizeByEntry((node) =>
  matchHosts([
    ...getStrings(node, 'spec', 'podCIDRs'),
    ...getObjects(node, 'status', 'addresses').map((entry) => getString(entry, 'address')),
  ]),
);

const serviceHosts = memoizeByEntry((service) => {
  const dnsName = `${service.metadata.name ?? ''}.${service.metadata.namespace ?? ''}.svc`;
  const ingress = getObjects(service, 'status', 'loadBalancer', 'ingress');
  return matchHosts([
    dnsName,
    `${dnsName}.cluster.local`,
    ...getStrings(service, 'spec', 'clusterIPs'),
    ...ingress.flatMap((entry) => [getString(entry, 'ip'), getString(entry, 'hostname')]),
  ]);
});

const isSimulatedNode = ({ labels }: StoredEntry): boolean =>
  labels['frontdesk.test/simulated'] === 'true';

const isLoopback = (host: string): boolean => /^(localhost|::1|127(\.\d+){3})$/.test(host);

async function listCore(
  list: EntryLister,
  plural: string,
  namespace?: string,
): Promise<readonly StoredEntry[]> {
  return (await list({ group: '', version: 'v1', plural }, namespace)).entries;
}

async function selectsOnlySimulatedPods(list: EntryLister, service: KubeObject): Promise<boolean> {
  const selector = Object.entries(getObject(service, 'spec', 'selector') ?? {});
  if (selector.length === 0) return false;
  const realNodes = (await listCore(list, 'nodes')).filter((node) => !isSimulatedNode(node));
  if (realNodes.length === 0) return true;
  const names = new Set(realNodes.map(({ name }) => name));
  const pods = (await listCore(list, 'pods', service.metadata.namespace)).filter((pod) =>
    selector.every(([key, value]) => pod.labels[key] === value),
  );
  // Without Pods, the webhook may be a real one that is down, and its failurePolicy must apply.
  return (
    pods.length > 0 && !pods.some((pod) => names.has(getString(pod.read(), 'spec', 'nodeName')))
  );
}

/** Without simulated nodes, it still recognizes the Nodes and Pods that an earlier run stored. */
export function createSimulatedAddresses(
  { nodeCount, isStrict }: SimulationConfig,
  resources: ResourceRegistry,
  caches: WatchCacheManager,
): SimulatedAddresses {
  const list = createEntryLister(resources, caches);
  const isReserved = nodeCount > 0 ? matchHosts(reservedRanges) : undefined;
  return {
    skipsWebhooks: nodeCount > 0 && !isStrict,
    selectsOnlySimulatedPods: (service) => selectsOnlySimulatedPods(list, service),
    includes: async (name) => {
      if (isLoopback(name)) return false;
      const host = name.replace(/\.$/, '');
      if (isReserved?.(host) === true) return true;
      const nodes = await listCore(list, 'nodes');
      if (nodes.some((node) => isSimulatedNode(node) && nodeHosts(node)(host))) return true;
      const services = nodeCount > 0 ? await listCore(list, 'services') : [];
      return services.some((service) => serviceHosts(service)(host));
    },
  };
}
