// The EndpointSlice mirroring controller. It copies the Endpoints of a Service without a selector
// to EndpointSlices, because kube-proxy and most other clients read only those.
import { semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { formatIp, parseLegacyIp } from '../../apiserver/apimachinery/ip.ts';
import { keyFor, keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { controllerReference, isTerminating, type Objects } from '../../apiserver/kinds/objects.ts';
import { selectorOf, type ClusterView } from '../framework/reconcile/object-cache.ts';
import {
  warningEvent,
  watch,
  type ReconcileContext,
  type Reconciler,
  type Result,
} from '../framework/reconcile/reconciler.ts';
import { create, remove, update, type Write } from '../framework/reconcile/writes.ts';
import { isInTerminatingNamespace, portsKey, triggerTimeAnnotation } from './backends.ts';
import { repackSubsets, type PackedAddress, type PackedSubset } from './repack-subsets.ts';
import { indexByService, listOf, sliceLabels, type Slice, type SliceContent } from './slices.ts';

type Endpoints = Objects['Endpoints'];

const manager = 'endpointslicemirroring-controller.k8s.io';
const byService = indexByService(manager);
const maxAddressesPerSubset = 1000;
const unmirroredAnnotations = [
  triggerTimeAnnotation,
  'kubectl.kubernetes.io/last-applied-configuration',
];

function isMirrored({ metadata }: Endpoints, cluster: ClusterView): boolean {
  const { namespace, name, labels = {}, annotations = {} } = metadata;
  if (labels['endpointslice.kubernetes.io/skip-mirror'] === 'true') return false;
  // Older programs use an Endpoints object as the lock of a leader election.
  if ('control-plane.alpha.kubernetes.io/leader' in annotations) return false;
  const service = cluster.get('Service', namespace, name);
  return service !== undefined && selectorOf(service) === undefined;
}

function toEndpoints({ address, isReady }: PackedAddress): Slice['endpoints'] {
  const { ip: text, ...fields } = address;
  const ip = parseLegacyIp(text);
  if (ip === undefined) return [];
  return [{ addresses: [formatIp(ip)], conditions: { ready: isReady }, ...fields }];
}

/** A subset becomes one slice for each IP family. Above the limit, unready addresses go first. */
function toContents({ ports, addresses }: PackedSubset): SliceContent[] {
  const kept = addresses
    .toSorted((a, b) => Number(b.isReady) - Number(a.isReady))
    .slice(0, maxAddressesPerSubset)
    .flatMap(toEndpoints);
  const families = Map.groupBy(kept, ({ addresses: [ip] }) =>
    ip?.includes(':') === true ? 'IPv6' : 'IPv4',
  );
  return [...families].map(([addressType, endpoints]) => ({ addressType, ports, endpoints }));
}

const contentKey = ({ addressType, ports }: SliceContent): string =>
  `${addressType} ${portsKey(listOf(ports))}`;

function mirror(source: Endpoints, { cluster }: ReconcileContext): Result {
  const { namespace } = source.metadata;
  const existing = cluster.byIndex('EndpointSlice', byService, keyOf(source), namespace);
  if (!isMirrored(source, cluster)) return { writes: existing.map((slice) => remove(slice)) };
  if (isInTerminatingNamespace(source, cluster)) return {};
  const subsets = repackSubsets(source.subsets ?? []);
  const contents = subsets.flatMap(toContents);
  const byContent = new Map(existing.map((slice) => [contentKey(slice), slice]));
  const matches = contents.map((content) => byContent.get(contentKey(content)));
  const unused = new Set(existing).difference(new Set(matches));
  const writes = contents.map((content, index) => {
    // An unused slice is rewritten rather than deleted while another is created.
    const target =
      matches[index] ?? unused.values().find((slice) => slice.addressType === content.addressType);
    if (target !== undefined) unused.delete(target);
    return writeSlice(source, target, content);
  });
  const skippedCount = subsets.reduce(
    (sum, { addresses }) => sum + Math.max(0, addresses.length - maxAddressesPerSubset),
    0,
  );
  const warning = `A max of ${maxAddressesPerSubset} addresses can be mirrored to EndpointSlices per Endpoints subset. ${skippedCount} addresses were skipped`;
  return {
    writes: [...writes, ...unused.values().map((slice) => remove(slice))],
    events: skippedCount > 0 ? [warningEvent(source, 'TooManyAddressesToMirror', warning)] : [],
  };
}

function writeSlice(
  source: Endpoints,
  old: Slice | undefined,
  content: SliceContent,
): Write | undefined {
  const { namespace = '', name, uid } = source.metadata;
  const labels = { ...source.metadata.labels, ...sliceLabels(name, manager) };
  const annotations = Object.fromEntries(
    Object.entries(source.metadata.annotations ?? {}).filter(
      ([key]) => !unmirroredAnnotations.includes(key),
    ),
  );
  const mirrored = { labels, annotations, ownerReferences: [controllerReference(source)] };
  if (old === undefined) {
    // The garbage collector may be deleting the slices, and a new one would make it start over.
    if (isTerminating(source)) return undefined;
    const metadata = { namespace, generateName: `${name}-`, ...mirrored };
    return create({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata,
      ...content,
    });
  }
  // A slice without an owner is current, because the garbage collector may have just orphaned it.
  const hasFormerOwner = old.metadata.ownerReferences?.some(
    (owner) => owner.kind === 'Endpoints' && owner.uid !== uid,
  );
  const isCurrent = semanticDeepEqual(
    [old.metadata.labels ?? {}, old.metadata.annotations ?? {}, listOf(old.ports), old.endpoints],
    [labels, annotations, listOf(content.ports), content.endpoints],
  );
  if (isCurrent && hasFormerOwner !== true) return undefined;
  // Kubernetes keeps `generateName` only in a slice that it reuses for other ports.
  const generateName = contentKey(old) === contentKey(content) ? '' : `${name}-`;
  const metadata = { ...old.metadata, generateName, ...mirrored };
  return update({ ...old, metadata, ...content });
}

export const mirroringController: Reconciler<'Endpoints'> = {
  kind: 'Endpoints',
  identity: 'endpointslicemirroring-controller',
  component: 'endpoint-slice-mirroring-controller',
  watches: [
    watch('EndpointSlice', byService),
    watch('Service', (service) => (selectorOf(service) === undefined ? [keyOf(service)] : [])),
  ],
  reconcile: mirror,
  reconcileMissing: ({ namespace, name }, { cluster }) => ({
    writes: cluster
      .byIndex('EndpointSlice', byService, keyFor(namespace, name), namespace)
      .map((slice) => remove(slice)),
  }),
};
