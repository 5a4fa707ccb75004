// Finds the Pods behind a Service, for the Endpoints and EndpointSlice controllers.
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { selectorOf, type ClusterView } from '../framework/reconcile/object-cache.ts';
import {
  isPodFinished,
  isPodReady,
  isTerminating,
  type Objects,
  type Observed,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import { watch } from '../framework/reconcile/reconciler.ts';

export type Service = Objects['Service'];

export type Port = {
  name: string;
  port: number;
  protocol: string;
  appProtocol?: string | undefined;
};

export interface Backend {
  readonly pod: Pod;
  readonly ip: string;
  readonly isReady: boolean;
  /** The fields that an address in Endpoints and an endpoint in an EndpointSlice have in common. */
  readonly fields: { hostname?: string; nodeName?: string; targetRef: Record<string, string> };
}

export interface BackendGroup {
  readonly ports: Port[];
  readonly backends: Backend[];
}

export const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time';

export const hasSelector = (service: Service): boolean =>
  service.spec.type !== 'ExternalName' && selectorOf(service) !== undefined;

export const watchBackends = watch('Pod', (pod, cluster) =>
  pod.status.podIP === undefined ? [] : cluster.selecting('Service', pod).map(keyOf),
);

export const inheritedLabels = ({ metadata, spec }: Service): Record<string, string> => ({
  ...metadata.labels,
  ...(spec.clusterIP === 'None' && { 'service.kubernetes.io/headless': '' }),
});

/** Groups the Pods by their ports, which differ if a named target port does. The order is stable. */
export function groupBackends(
  service: Service,
  family: string,
  cluster: ClusterView,
): BackendGroup[] {
  const { namespace = '', name: serviceName } = service.metadata;
  const groups = new Map<string, BackendGroup>();
  const pods = cluster.select('Pod', namespace, selectorOf(service));
  const hasNamedPort = service.spec.ports?.some(({ targetPort }) => typeof targetPort === 'string');
  let group: BackendGroup | undefined;
  for (const pod of pods.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))) {
    const { podIP, podIPs = [{ ip: podIP }] } = pod.status;
    const ip = podIPs.find(({ ip }) => ip?.includes(':') === (family === 'IPv6'))?.ip;
    if (ip === undefined || isPodFinished(pod)) continue;
    // Without a named target port, every Pod has the same ports and joins the first group.
    if (group === undefined || hasNamedPort === true) {
      const ports = resolvePorts(service, pod);
      group = groups.getOrInsert(portsKey(ports), { ports, backends: [] });
    }
    const { hostname, subdomain, nodeName } = pod.spec;
    const fields = {
      ...(hostname !== undefined && subdomain === serviceName && { hostname }),
      ...(nodeName !== undefined && { nodeName }),
      targetRef: { kind: 'Pod', namespace, name: pod.metadata.name, uid: pod.metadata.uid },
    };
    const isReady =
      service.spec.publishNotReadyAddresses === true || (isPodReady(pod) && !isTerminating(pod));
    group.backends.push({ pod, ip, isReady, fields });
  }
  return [...groups.values()];
}

export const portsKey = (ports: readonly { [K in keyof Port]?: Port[K] | undefined }[]): string =>
  ports.map(({ name, port, protocol, appProtocol }) => [name, port, protocol, appProtocol]).join();

function resolvePorts({ spec }: Service, pod: Pod): Port[] {
  const { containers, initContainers = [] } = pod.spec;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  return (spec.ports ?? []).flatMap(({ name = '', protocol = 'TCP', appProtocol, ...declared }) => {
    const { targetPort = declared.port } = declared;
    const port =
      typeof targetPort === 'number'
        ? targetPort
        : [...containers, ...sidecars]
            .flatMap(({ ports = [] }) => ports)
            .find((each) => each.name === targetPort && each.protocol === protocol)?.containerPort;
    if (port === undefined) return [];
    return { name, port, protocol, ...(appProtocol !== undefined && { appProtocol }) };
  });
}

/** Nothing can be created in such a namespace, and its objects are about to be deleted. */
export const isInTerminatingNamespace = ({ metadata }: Observed, cluster: ClusterView): boolean =>
  cluster.get('Namespace', undefined, metadata.namespace ?? '')?.status?.phase === 'Terminating';
