// Schedules around PersistentVolumeClaims. A bound claim restricts the Nodes. For a claim that
// waits for its first consumer, the scheduler picks a volume or asks the provisioner for one.
import { compareQuantities, parseQuantity } from '../../apimachinery/quantity.js';
import { matchesNodeSelector } from '../../controllers/framework/reconcile/node-matching.js';
import {
  compileSelector,
  type ClusterView,
  type Index,
} from '../../controllers/framework/reconcile/object-cache.js';
import {
  isTerminating,
  type Node,
  type Objects,
  type Pod,
} from '../../controllers/framework/reconcile/objects.js';
import { update, type Write } from '../../controllers/framework/reconcile/writes.js';
import type { Attempt, Filter } from './plugin.js';

type Claim = Objects['PersistentVolumeClaim'];
type Volume = Objects['PersistentVolume'];

const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';

export const claimNamesOf = ({ metadata, spec }: Pod): string[] =>
  (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
    ephemeral ? `${metadata.name}-${name}` : (persistentVolumeClaim?.claimName ?? []),
  );

const isBound = ({ spec, status }: Claim): boolean =>
  spec.volumeName !== undefined && status.phase === 'Bound';

const classOf = ({ spec }: Claim, cluster: ClusterView): Objects['StorageClass'] | undefined =>
  cluster.get('StorageClass', undefined, spec.storageClassName ?? '');

const claimsOf = ({ pod, cluster }: Attempt): Claim[] =>
  [...new Set(claimNamesOf(pod))].flatMap(
    (name) => cluster.get('PersistentVolumeClaim', pod.metadata.namespace, name) ?? [],
  );

function findClaimProblem(name: string, { pod, cluster }: Attempt): string | undefined {
  const claim = cluster.get('PersistentVolumeClaim', pod.metadata.namespace, name);
  if (claim === undefined) {
    return pod.spec.volumes?.some(
      ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name,
    )
      ? `persistentvolumeclaim "${name}" not found`
      : `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`;
  }
  if (isTerminating(claim)) return `persistentvolumeclaim "${name}" is being deleted`;
  if (claim.status.phase === 'Lost')
    return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec.volumeName ?? ''}"`;
  const awaitsConsumer =
    claim.spec.volumeName === undefined &&
    classOf(claim, cluster)?.volumeBindingMode === 'WaitForFirstConsumer';
  return isBound(claim) || awaitsConsumer
    ? undefined
    : 'pod has unbound immediate PersistentVolumeClaims';
}

const isReachable = ({ spec }: Volume, node: Node): boolean =>
  spec.nodeAffinity?.required === undefined ||
  matchesNodeSelector(spec.nodeAffinity.required, node);

export const volumeBinding: Filter = (attempt) => {
  const { pod, cluster } = attempt;
  const names = claimNamesOf(pod);
  if (names.length === 0) return undefined;
  const problem = names.map((name) => findClaimProblem(name, attempt)).find(Boolean);
  if (problem !== undefined) return problem;
  const volumes = claimsOf(attempt).flatMap(
    ({ spec }) => cluster.get('PersistentVolume', undefined, spec.volumeName ?? '') ?? [],
  );
  return (node) => {
    if (!volumes.every((volume) => isReachable(volume, node)))
      return "node(s) didn't match PersistentVolume's node affinity";
    return planClaims(attempt, node)
      ? undefined
      : "node(s) didn't find available persistent volumes to bind";
  };
};

/**
 * Returns one item for each unbound claim: the write that gets it a volume on this Node, or
 * undefined if that write was already made. Returns undefined if a claim can have no volume there.
 */
export function planClaims(attempt: Attempt, node: Node): (Write | undefined)[] | undefined {
  const { cluster } = attempt;
  const taken = new Set<Volume>();
  const writes: (Write | undefined)[] = [];
  for (const claim of claimsOf(attempt).filter((each) => !isBound(each))) {
    const selected = claim.metadata.annotations?.[selectedNodeAnnotation];
    const reserved = findReservedVolume(claim, cluster);
    if (selected !== undefined || reserved !== undefined) {
      if (reserved ? !isReachable(reserved, node) : selected !== node.metadata.name)
        return undefined;
      writes.push(undefined);
      continue;
    }
    const volume = findVolumes(claim, cluster).find(
      (each) => !taken.has(each) && isReachable(each, node),
    );
    if (volume !== undefined) taken.add(volume);
    else if (!canProvision(classOf(claim, cluster), node)) return undefined;
    writes.push(
      volume ? reserve(volume, claim) : annotate(claim, selectedNodeAnnotation, node.metadata.name),
    );
  }
  return writes;
}

const byClaim: Index<Volume> = ({ spec: { claimRef } }) => [
  claimRef ? `${claimRef.namespace ?? ''}/${claimRef.name ?? ''}` : '',
];

const findReservedVolume = ({ metadata }: Claim, cluster: ClusterView): Volume | undefined =>
  cluster
    .byIndex('PersistentVolume', byClaim, `${metadata.namespace ?? ''}/${metadata.name}`)
    .find(({ spec }) => (spec.claimRef?.uid ?? metadata.uid) === metadata.uid);

const zero = { nano: 0n, format: 'DecimalSI' } as const;
const sizeOf = ({ spec }: Volume) => parseQuantity(spec.capacity?.['storage']) ?? zero;

/** Returns the unclaimed volumes that satisfy the claim, smallest first. */
function findVolumes({ spec }: Claim, cluster: ClusterView): Volume[] {
  const size = parseQuantity(spec.resources?.requests?.['storage']) ?? zero;
  return cluster
    .byIndex('PersistentVolume', byClaim, '')
    .filter(
      (volume) =>
        volume.status.phase === 'Available' &&
        !isTerminating(volume) &&
        volume.spec.storageClassName === spec.storageClassName &&
        volume.spec.volumeMode === spec.volumeMode &&
        (spec.accessModes ?? []).every((mode) => volume.spec.accessModes?.includes(mode)) &&
        (spec.selector === undefined ||
          compileSelector(spec.selector).matches(volume.metadata.labels)) &&
        compareQuantities(sizeOf(volume), size) >= 0,
    )
    .sort((a, b) => compareQuantities(sizeOf(a), sizeOf(b)));
}

function canProvision(
  storageClass: Objects['StorageClass'] | undefined,
  { metadata }: Node,
): boolean {
  if (storageClass === undefined || storageClass.provisioner === 'kubernetes.io/no-provisioner')
    return false;
  return (storageClass.allowedTopologies ?? [{}]).some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(metadata.labels?.[key] ?? '')),
  );
}

function annotate(object: Claim | Volume, key: string, value: string): Write {
  const annotations = { ...object.metadata.annotations, [key]: value };
  return update({ ...object, metadata: { ...object.metadata, annotations } });
}

function reserve(volume: Volume, { apiVersion, kind, metadata }: Claim): Write {
  const { namespace, name, uid, resourceVersion } = metadata;
  const claimRef = { kind, namespace, name, uid, apiVersion, resourceVersion };
  const reserved = { ...volume, spec: { ...volume.spec, claimRef } };
  return annotate(reserved, 'pv.kubernetes.io/bound-by-controller', 'yes');
}
