// The Endpoints controller. It lists the Pods of each Service that has a selector.
import { semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { ClusterView } from '../framework/reconcile/object-cache.ts';
import { isTerminating } from '../../apiserver/kinds/objects.ts';
import {
  warningEvent,
  watchChanges,
  type ReconcileContext,
  type Reconciler,
  type Result,
} from '../framework/reconcile/reconciler.ts';
import { create, remove, update } from '../framework/reconcile/writes.ts';
import {
  groupBackends,
  hasSelector,
  inheritedLabels,
  isInTerminatingNamespace,
  triggerTimeAnnotation,
  watchBackends,
  portsKey,
  type Backend,
  type BackendGroup,
  type Service,
} from './backends.ts';

const identity = 'endpoint-controller';
const managedByLabel = 'endpoints.kubernetes.io/managed-by';
const overCapacityAnnotation = 'endpoints.kubernetes.io/over-capacity';
const maxAddresses = 1000;

/** In Endpoints, each port is in one subset, with the other ports that have the same Pods. */
function packByPort(groups: readonly BackendGroup[]): BackendGroup[] {
  if (groups.length < 2) return [...groups];
  const packed = new Map<string, BackendGroup>();
  const ports = new Map(
    groups.flatMap((group) => group.ports.map((port) => [portsKey([port]), port])),
  );
  for (const [key, port] of ports) {
    const members = groups.filter((group) => group.ports.some((each) => portsKey([each]) === key));
    const id = members.map((group) => groups.indexOf(group)).join();
    const backends = members.flatMap((group) => group.backends);
    packed.set(id, { ports: [...(packed.get(id)?.ports ?? []), port], backends });
  }
  return [...packed.values()];
}

function buildSubsets(service: Service, cluster: ClusterView) {
  const { ipFamilies = [], ports: declared = [], publishNotReadyAddresses } = service.spec;
  const groups = groupBackends(service, ipFamilies[0] ?? 'IPv4', cluster).filter(
    ({ ports }) => ports.length > 0 || declared.length === 0,
  );
  // Ready addresses come first, so that truncation drops the others before them.
  const listed = groups
    .flatMap(({ backends }) => backends)
    .filter(({ pod }) => publishNotReadyAddresses === true || !isTerminating(pod))
    .sort((a, b) => Number(b.isReady) - Number(a.isReady));
  const kept = new Set(listed.slice(0, maxAddresses));
  const addressesOf = (backends: Backend[], isReady: boolean) =>
    backends
      .filter((backend) => backend.isReady === isReady)
      .map(({ ip, fields }) => ({ ip, ...fields }))
      .sort((a, b) => (a.ip < b.ip ? -1 : 1));
  const subsets = packByPort(
    groups
      .map(({ ports, backends }) => ({
        ports,
        backends: backends.filter((each) => kept.has(each)),
      }))
      .filter(({ backends }) => backends.length > 0),
  ).map(({ ports, backends }) => ({
    addresses: addressesOf(backends, true),
    notReadyAddresses: addressesOf(backends, false),
    ports: ports.map(({ name, ...port }) => (name === '' ? port : { name, ...port })),
  }));
  return { subsets, isTruncated: listed.length > maxAddresses };
}

function reconcileEndpoints(service: Service, { cluster, now }: ReconcileContext): Result {
  const { namespace = '', name } = service.metadata;
  const old = cluster.get('Endpoints', namespace, name);
  const { subsets, isTruncated } = buildSubsets(service, cluster);
  const labels = { ...inheritedLabels(service), [managedByLabel]: identity };
  const { [overCapacityAnnotation]: mark, ...others } = old?.metadata.annotations ?? {};
  const isCurrent =
    (mark !== undefined) === isTruncated &&
    semanticDeepEqual([old?.metadata.labels ?? {}, old?.subsets ?? []], [labels, subsets]);
  if (isCurrent) return {};
  const annotations = {
    ...others,
    [triggerTimeAnnotation]: now,
    ...(isTruncated && { [overCapacityAnnotation]: 'truncated' }),
  };
  if (old !== undefined) {
    const metadata = { ...old.metadata, labels, annotations };
    return { writes: [update({ ...old, metadata, subsets })] };
  }
  if (isInTerminatingNamespace(service, cluster)) return {};
  const metadata = { namespace, name, labels, annotations };
  const prefix = `Failed to create endpoint for service ${keyOf(service)}`;
  const onFailure = ({ message }: Error) =>
    warningEvent(service, 'FailedToCreateEndpoint', `${prefix}: ${message}`);
  return {
    writes: [create({ apiVersion: 'v1', kind: 'Endpoints', metadata, subsets }, { onFailure })],
  };
}

export function createEndpointsController(): Reconciler<'Service'> {
  /**
   * The UIDs of the Endpoints whose Service was deleted, by key. Other Endpoints that a user wrote
   * are kept without a Service, because it may not have been created yet.
   */
  const abandoned = new Map<string, string>();
  return {
    kind: 'Service',
    identity,
    filter: hasSelector,
    watches: [
      watchBackends,
      watchChanges('Endpoints', (before, after) => {
        if (before !== undefined && after === undefined) abandoned.delete(keyOf(before));
        return [before ?? after ?? []].flat().map(keyOf);
      }),
      watchChanges('Service', (before, after, cluster) => {
        if (after !== undefined) abandoned.delete(keyOf(after));
        if (before === undefined || after !== undefined) return [];
        const endpoints = cluster.get('Endpoints', undefined, keyOf(before));
        if (endpoints !== undefined) abandoned.set(keyOf(before), endpoints.metadata.uid);
        return [keyOf(before)];
      }),
    ],
    reconcile: reconcileEndpoints,
    reconcileMissing: ({ namespace, name }, { cluster }) => {
      const endpoints = cluster.get('Endpoints', namespace, name);
      if (endpoints === undefined) return {};
      const { labels, uid } = endpoints.metadata;
      const isLeftOver =
        labels?.[managedByLabel] === identity || abandoned.get(keyOf(endpoints)) === uid;
      return isLeftOver ? { writes: [remove(endpoints)] } : {};
    },
  };
}
