// Schedules around PersistentVolumeClaims. A bound claim restricts the Nodes. For a claim that
// waits for its first consumer, the scheduler picks a volume or asks the provisioner for one.
//
// Each `Filter` runs once per attempt. It returns undefined if it does not apply to the Pod, a
// message if no Node can fit, or a function that checks one Node. That function returns the reason
// why the Node does not fit, or undefined if it fits.
import { compareQuantities } from '../../apiserver/apimachinery/quantity.ts';
import { matchesNodeSelector } from '../../controllers/framework/reconcile/node-matching.ts';
import { isTerminating, type Node, type Objects, type Pod } from '../../apiserver/kinds/objects.ts';
import { update, type Write } from '../../controllers/framework/reconcile/writes.ts';
import { findOwnerMismatch } from '../../controllers/volumes/ephemeral.ts';
import {
  annotate,
  classOf,
  findReservedVolume,
  findVolumes,
  noProvisioner,
  requestOf,
  reserve,
  selectedNodeAnnotation,
  type Claim,
  type Volume,
} from '../../controllers/volumes/matching.ts';
import { anyNode, firstFailure, rejectUnless, type Attempt, type Filter } from './plugin.ts';

export const claimNamesOf = ({ metadata, spec }: Pod): string[] =>
  (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
    ephemeral ? `${metadata.name}-${name}` : (persistentVolumeClaim?.claimName ?? []),
  );

const isBound = ({ spec, status }: Claim): boolean =>
  spec.volumeName !== undefined && status.phase === 'Bound';

const claimsOf = ({ pod, cluster }: Attempt): Claim[] =>
  [...new Set(claimNamesOf(pod))].flatMap(
    (name) => cluster.get('PersistentVolumeClaim', pod.metadata.namespace, name) ?? [],
  );

const volumesOf = (attempt: Attempt): Volume[] =>
  claimsOf(attempt).flatMap(
    ({ spec }) => attempt.cluster.get('PersistentVolume', undefined, spec.volumeName ?? '') ?? [],
  );

export const exclusiveClaims: Filter = (attempt) => {
  const isInUse = ({ metadata: { namespace, name, uid }, spec }: Claim): boolean =>
    spec.accessModes?.includes('ReadWriteOncePod') === true &&
    attempt.placements.countByNode(
      uid,
      (other) => other.metadata.namespace === namespace && claimNamesOf(other).includes(name),
    ).size > 0;
  if (!claimsOf(attempt).some(isInUse)) return anyNode;
  return () => [
    'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
  ];
};

const topologyLabels = ['zone', 'region'].flatMap((name) => {
  const current = `topology.kubernetes.io/${name}`;
  return [current, `failure-domain.beta.kubernetes.io/${name}`].map((key) => ({ key, current }));
});

/** A volume's zone and region labels restrict the Nodes. `__` separates alternatives. */
export const volumeZone: Filter = (attempt) => {
  // kube-scheduler does not apply these labels to the volumes that it chooses itself.
  if (attempt.hasChosenVolumes) return anyNode;
  const requirements = volumesOf(attempt).flatMap(({ metadata: { labels = {} } }) =>
    topologyLabels.flatMap((label) =>
      labels[label.key] ? { ...label, values: labels[label.key]?.split('__') ?? [] } : [],
    ),
  );
  if (requirements.length === 0) return anyNode;
  return rejectUnless(
    ({ metadata: { labels = {} } }) =>
      // A Node without any of these labels is taken to be in a cluster with one zone.
      topologyLabels.every(({ key }) => labels[key] === undefined) ||
      requirements.every(({ key, current, values }) =>
        values.includes(labels[key] ?? labels[current] ?? ''),
      ),
    'node(s) had no available volume zone',
  );
};

function findMissingClaim(name: string, { pod, cluster }: Attempt): string | undefined {
  if (cluster.get('PersistentVolumeClaim', pod.metadata.namespace, name)) return undefined;
  return isEphemeral(name, pod)
    ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
    : `persistentvolumeclaim "${name}" not found`;
}

const isEphemeral = (name: string, { spec }: Pod): boolean =>
  !spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name);

function findUnusable(claim: Claim, pod: Pod): string | undefined {
  const { name } = claim.metadata;
  if (isTerminating(claim)) return `persistentvolumeclaim "${name}" is being deleted`;
  if (claim.status.phase === 'Lost')
    return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec.volumeName ?? ''}"`;
  return isEphemeral(name, pod) ? findOwnerMismatch(claim, pod) : undefined;
}

function findUnbound(claim: Claim, { cluster }: Attempt): string | undefined {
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
  const names = claimNamesOf(attempt.pod);
  if (names.length === 0) return anyNode;
  const claims = claimsOf(attempt);
  const problem = [
    ...names.map((name) => findMissingClaim(name, attempt)),
    ...claims.map((claim) => findUnusable(claim, attempt.pod)),
    ...claims.map((claim) => findUnbound(claim, attempt)),
  ].find(Boolean);
  if (problem !== undefined) return problem;
  const volumes = volumesOf(attempt);
  return firstFailure([
    rejectUnless(
      (node) => volumes.every((volume) => isReachable(volume, node)),
      "node(s) didn't match PersistentVolume's node affinity",
    ),
    rejectUnless(
      (node) => planClaims(attempt, node) !== undefined,
      "node(s) didn't find available persistent volumes to bind",
    ),
  ]);
};

/**
 * Plans the write that gets each unbound claim a volume on this Node.
 *
 * An undefined result means that the Node does not fit, because a claim can have no volume there.
 * An undefined item means that the claim needs no write: it already has a reserved volume or a
 * selected Node. The item stays in the list, because the Pod must still wait for that claim.
 */
export function planClaims(attempt: Attempt, node: Node): (Write | undefined)[] | undefined {
  const { cluster } = attempt;
  const taken = new Set<Volume>();
  const writes: (Write | undefined)[] = [];
  const unbound = claimsOf(attempt).filter((each) => !isBound(each));
  for (const claim of unbound.sort((a, b) => compareQuantities(requestOf(a), requestOf(b)))) {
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
      update(
        volume
          ? reserve(volume, claim)
          : annotate(claim, { [selectedNodeAnnotation]: node.metadata.name }),
      ),
    );
  }
  return writes;
}

function canProvision(
  storageClass: Objects['StorageClass'] | undefined,
  { metadata }: Node,
): boolean {
  if (storageClass === undefined || storageClass.provisioner === noProvisioner) return false;
  return (storageClass.allowedTopologies ?? [{}]).some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(metadata.labels?.[key] ?? '')),
  );
}
