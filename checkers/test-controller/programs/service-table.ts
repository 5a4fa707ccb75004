// Derives what CoreDNS and kube-proxy would serve from the cluster's Services, EndpointSlices and Pods.
// The names follow https://kubernetes.io/docs/concepts/services-networking/dns-pod-service.
import { isIPv4 } from 'node:net';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { apiSocketPath } from '../pod/controller-sandbox.ts';
import { clusterDomain, type Route, type ServiceTable } from './network-protocol.ts';

type Service = Objects['Service'];
type EndpointSlice = Objects['EndpointSlice'];

export interface NetworkObjects {
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly pods: readonly Pod[];
}

const toLabel = (ip: string): string => ip.replaceAll('.', '-');

export function buildServiceTable({ services, slices, pods }: NetworkObjects): ServiceTable {
  const records = new Map<string, string[]>();
  const routes: Route[] = [];
  for (const {
    metadata: { namespace = '' },
    status: { podIP },
  } of pods)
    if (podIP !== undefined)
      records.set(`${toLabel(podIP)}.${namespace}.pod.${clusterDomain}`, [podIP]);
  for (const service of services) {
    const { namespace = '', name } = service.metadata;
    const domain = `${name}.${namespace}.svc.${clusterDomain}`;
    const { clusterIP = '' } = service.spec;
    const endpoints = listReadyEndpoints(service, slices);
    for (const { ip, hostname = toLabel(ip) } of endpoints) {
      append(records, `${hostname}.${domain}`, ip);
      if (clusterIP === 'None') append(records, domain, ip);
    }
    if (!isIPv4(clusterIP)) continue;
    records.set(domain, [clusterIP]);
    routes.push(...routesOf(service, endpoints));
  }
  return { records: Object.fromEntries(records), routes };
}

interface Endpoint {
  readonly ip: string;
  readonly hostname: string | undefined;
  readonly ports: EndpointSlice['ports'];
}

/** With `publishNotReadyAddresses`, the EndpointSlice controller marks every endpoint as ready. */
function listReadyEndpoints({ metadata }: Service, slices: readonly EndpointSlice[]): Endpoint[] {
  return slices
    .filter(({ addressType }) => addressType === 'IPv4')
    .filter((slice) => slice.metadata.namespace === metadata.namespace)
    .filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === metadata.name)
    .flatMap(({ endpoints, ports }) =>
      // The API has null in place of an empty list.
      (Array.isArray(endpoints) ? endpoints : [])
        .filter(({ conditions }) => conditions?.ready !== false)
        .map(({ addresses: [ip = ''], hostname }) => ({ ip, hostname, ports })),
    );
}

export const isApiService = ({ metadata }: Service): boolean =>
  metadata.namespace === 'default' && metadata.name === 'kubernetes';

function routesOf(service: Service, endpoints: readonly Endpoint[]): Route[] {
  const { clusterIP: host = '', ports = [] } = service.spec;
  if (isApiService(service))
    return ports.map(({ port }) => ({ host, port, endpoints: [{ path: apiSocketPath }] }));
  return ports
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    .map(({ name = '', port }) => ({
      host,
      port,
      endpoints: endpoints.flatMap((endpoint) => {
        const targetPort = endpoint.ports?.find((it) => (it.name ?? '') === name)?.port;
        return targetPort === undefined ? [] : [{ host: endpoint.ip, port: targetPort }];
      }),
    }))
    .filter((route) => route.endpoints.length > 0);
}
