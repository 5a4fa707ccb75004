// The EndpointSlice controller. An endpoint stays in its slice, so one change rewrites one slice.
import { semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { ClusterView } from '../framework/reconcile/object-cache.ts';
import {
  controllerReference,
  isPodReady,
  isTerminating,
  type Objects,
} from '../../apiserver/kinds/objects.ts';
import {
  warningEvent,
  watch,
  watchChanges,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../framework/reconcile/reconciler.ts';
import { create, remove, update, type Write } from '../framework/reconcile/writes.ts';
import {
  groupBackends,
  hasSelector,
  inheritedLabels,
  isInTerminatingNamespace,
  portsKey,
  triggerTimeAnnotation,
  watchBackends,
  type Backend,
  type BackendGroup,
  type Service,
} from './backends.ts';
import { indexByService, listOf, sliceLabels, type Slice, type SliceContent } from './slices.ts';

type Endpoint = Slice['endpoints'][number];

const manager = 'endpointslice-controller.k8s.io';
const byService = indexByService(manager);
const maxEndpointsPerSlice = 100;

const isOwnedBy = ({ metadata }: Slice, service: Service): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === service.metadata.uid) === true;

const zoneOf = (node: Objects['Node'] | undefined): string | undefined =>
  node?.metadata.labels?.['topology.kubernetes.io/zone'];

function buildEndpoint(
  { pod, ip, isReady, fields }: Backend,
  { spec }: Service,
  cluster: ClusterView,
): Endpoint {
  const zone = zoneOf(cluster.get('Node', undefined, pod.spec.nodeName ?? ''));
  const { trafficDistribution } = spec;
  const hints = {
    ...(zone !== undefined && { forZones: [{ name: zone }] }),
    ...(trafficDistribution === 'PreferSameNode' &&
      fields.nodeName !== undefined && { forNodes: [{ name: fields.nodeName }] }),
  };
  const hasHints = isReady && trafficDistribution !== undefined && Object.keys(hints).length > 0;
  return {
    addresses: [ip],
    conditions: { ready: isReady, serving: isPodReady(pod), terminating: isTerminating(pod) },
    ...fields,
    ...(zone !== undefined && { zone }),
    ...(hasHints && { hints }),
  };
}

/**
 * Distributes a group over the slices that have its ports, and then over new ones. In the result,
 * a slice that does not exist yet is undefined.
 */
function distribute(
  service: Service,
  { ports, backends }: BackendGroup,
  slices: readonly Slice[],
  cluster: ClusterView,
): [Slice | undefined, Endpoint[]][] {
  const unplaced = new Map(
    backends.map((backend) => [backend.pod.metadata.uid, buildEndpoint(backend, service, cluster)]),
  );
  const take = (uid = ''): Endpoint[] => {
    const endpoint = unplaced.get(uid);
    unplaced.delete(uid);
    return endpoint ? [endpoint] : [];
  };
  const placed = slices
    .filter((slice) => portsKey(listOf(slice.ports)) === portsKey(ports))
    .map((slice): [Slice | undefined, Endpoint[]] => [
      slice,
      listOf(slice.endpoints).flatMap(({ targetRef }) => take(targetRef?.uid)),
    ]);
  const remaining = [...unplaced.values()];
  for (const [, endpoints] of placed)
    endpoints.push(...remaining.splice(0, maxEndpointsPerSlice - endpoints.length));
  while (remaining.length > 0) placed.push([undefined, remaining.splice(0, maxEndpointsPerSlice)]);
  return placed.filter(([, endpoints]) => endpoints.length > 0);
}

function reconcileSlices(service: Service, { cluster, now }: ReconcileContext): Result {
  if (isInTerminatingNamespace(service, cluster)) return {};
  const labelled = cluster
    .byIndex('EndpointSlice', byService, keyOf(service), service.metadata.namespace)
    .filter((slice) => !isTerminating(slice));
  const existing = labelled.filter((slice) => isOwnedBy(slice, service));
  // A Service that is being deleted may be orphaning its slices, which must then stay.
  const unowned = labelled.filter((slice) => !isOwnedBy(slice, service) && !isTerminating(service));
  const unused = new Set(existing);
  const wanted: [Slice | undefined, SliceContent][] = [];
  for (const addressType of service.spec.ipFamilies ?? ['IPv4']) {
    const slices = existing.filter((slice) => slice.addressType === addressType);
    const contents = groupBackends(service, addressType, cluster).flatMap((group) =>
      distribute(service, group, slices, cluster).map(
        ([slice, endpoints]): (typeof wanted)[number] => [
          slice,
          { addressType, ports: group.ports, endpoints },
        ],
      ),
    );
    // An empty slice tells clients that the Service has been processed and has no endpoints.
    if (contents.length === 0) contents.push([undefined, { addressType, endpoints: [] }]);
    for (const [slice] of contents) if (slice) unused.delete(slice);
    wanted.push(...contents);
  }
  const writes = wanted.map(([slice, content]) => {
    // An unused slice is rewritten rather than deleted while another is created.
    const target = slice ?? [...unused].find((each) => each.addressType === content.addressType);
    if (target) unused.delete(target);
    return writeSlice(service, target, content, now);
  });
  return { writes: [...writes, ...[...unused, ...unowned].map((slice) => remove(slice))] };
}

function writeSlice(
  service: Service,
  old: Slice | undefined,
  { addressType, ports = [], endpoints }: SliceContent,
  now: string,
): Write | undefined {
  const { namespace = '', name } = service.metadata;
  const labels = { ...inheritedLabels(service), ...sliceLabels(name, manager) };
  const current = [old?.metadata.labels ?? {}, listOf(old?.ports), listOf(old?.endpoints)];
  if (semanticDeepEqual(current, [labels, ports, endpoints])) return undefined;
  const annotations = { ...old?.metadata.annotations, [triggerTimeAnnotation]: now };
  const prefix = `Error updating Endpoint Slices for Service ${keyOf(service)}`;
  const onFailure = ({ message }: Error) =>
    warningEvent(service, 'FailedToUpdateEndpointSlices', `${prefix}: ${message}`);
  if (old !== undefined) {
    const metadata = { ...old.metadata, labels, annotations };
    return update({ ...old, metadata, ports, endpoints }, { onFailure });
  }
  // The garbage collector may be deleting the slices, and a new one would make it start over.
  if (isTerminating(service)) return undefined;
  const ownerReferences = [controllerReference(service)];
  const metadata = { namespace, generateName: `${name}-`, labels, annotations, ownerReferences };
  const type = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice' };
  return create({ ...type, metadata, addressType, ports, endpoints }, { onFailure });
}

export const endpointSliceController: Reconciler<'Service'> = {
  kind: 'Service',
  identity: 'endpointslice-controller',
  component: 'endpoint-slice-controller',
  filter: hasSelector,
  watches: [
    watch('EndpointSlice', byService),
    watchBackends,
    watchChanges('Node', (before, after, cluster) =>
      after === undefined || zoneOf(before) === zoneOf(after)
        ? []
        : cluster
            .podsOnNode(after.metadata.name)
            .flatMap((pod) => cluster.selecting('Service', pod).map(keyOf)),
    ),
  ],
  reconcile: reconcileSlices,
};
