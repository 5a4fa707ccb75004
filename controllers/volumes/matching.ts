// Matches PersistentVolumeClaims with PersistentVolumes, for the binder and the scheduler.
import { keyFor, keyOf } from '../../apiserver/apimachinery/object-key.ts';
import {
  compareQuantities,
  parseQuantity,
  type Quantity,
} from '../../apiserver/apimachinery/quantity.ts';
import { storageClassAnnotation } from '../../apiserver/kinds/core/persistent-volume-claim/columns.ts';
import {
  compileSelector,
  type ClusterView,
  type Index,
} from '../framework/reconcile/object-cache.ts';
import { isTerminating, type Objects } from '../../apiserver/kinds/objects.ts';

export type Claim = Objects['PersistentVolumeClaim'];
export type Volume = Objects['PersistentVolume'];

export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
export const provisionerAnnotation = 'volume.kubernetes.io/storage-provisioner';
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by';
export const boundByControllerAnnotation = 'pv.kubernetes.io/bound-by-controller';
export const noProvisioner = 'kubernetes.io/no-provisioner';

export const classNameOf = ({ metadata, spec }: Claim | Volume): string | undefined =>
  metadata.annotations?.[storageClassAnnotation] ?? spec.storageClassName;

export const classOf = (claim: Claim, cluster: ClusterView): Objects['StorageClass'] | undefined =>
  cluster.get('StorageClass', undefined, classNameOf(claim) ?? '');

/** Returns the key of the claim for which a volume is reserved, or '' if it is free. */
export const claimKeyOf = ({ spec: { claimRef } }: Volume): string =>
  claimRef ? keyFor(claimRef.namespace, claimRef.name ?? '') : '';

export const byClaim: Index<Volume> = (volume) => [claimKeyOf(volume)];

/** A reference without a UID reserves the volume for any claim of that name. */
export const isReservedFor = (volume: Volume, claim: Claim): boolean =>
  claimKeyOf(volume) === keyOf(claim) &&
  (volume.spec.claimRef?.uid ?? claim.metadata.uid) === claim.metadata.uid;

/** A reservation overrides the class and the selector of a claim, but not its other demands. */
export const findReservedVolume = (claim: Claim, cluster: ClusterView): Volume | undefined =>
  cluster
    .byIndex('PersistentVolume', byClaim, keyOf(claim))
    .find((volume) => isReservedFor(volume, claim) && !findMismatch(volume, claim, true));

const zero = { nano: 0n, format: 'DecimalSI' } as const;
const sizeOf = ({ spec }: Volume): Quantity => parseQuantity(spec.capacity?.['storage']) ?? zero;

export const requestOf = ({ spec }: Claim): Quantity =>
  parseQuantity(spec.resources?.requests?.['storage']) ?? zero;

export const isTooSmall = (volume: Volume, claim: Claim): boolean =>
  compareQuantities(sizeOf(volume), requestOf(claim)) < 0;

/** Returns why the volume cannot serve the claim, or undefined if it can. */
export function findMismatch(volume: Volume, claim: Claim, isReserved = false): string | undefined {
  const { volumeAttributesClassName = '', volumeMode, accessModes = [] } = claim.spec;
  if (isTerminating(volume)) return `the volume is marked for deletion "${volume.metadata.name}"`;
  if (isTooSmall(volume, claim)) return 'requested PV is too small';
  if (!isReserved && (classNameOf(volume) ?? '') !== (classNameOf(claim) ?? ''))
    return 'storageClassName does not match';
  if ((volume.spec.volumeAttributesClassName ?? '') !== volumeAttributesClassName)
    return 'volumeAttributesClassName does not match';
  if (volume.spec.volumeMode !== volumeMode) return 'incompatible volumeMode';
  return accessModes.every((mode) => volume.spec.accessModes?.includes(mode))
    ? undefined
    : 'incompatible accessMode';
}

/** Returns the unclaimed volumes that satisfy the claim, smallest first. */
export function findVolumes(claim: Claim, cluster: ClusterView): Volume[] {
  const { selector = {} } = claim.spec;
  return cluster
    .byIndex('PersistentVolume', byClaim, '')
    .filter(
      (volume) =>
        volume.status.phase === 'Available' &&
        findMismatch(volume, claim) === undefined &&
        compileSelector(selector).matches(volume.metadata.labels),
    )
    .sort((a, b) => compareQuantities(sizeOf(a), sizeOf(b)));
}

export const annotate = <T extends Claim | Volume>(
  object: T,
  added: Record<string, string>,
): T => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...added } },
});

export function referenceTo({ apiVersion, kind, metadata }: Claim): Volume['spec']['claimRef'] {
  const { namespace, name, uid, resourceVersion } = metadata;
  return { kind, namespace, name, uid, apiVersion, resourceVersion };
}

/** Returns the volume with a reference to the claim, and notes if the user did not choose it. */
export function reserve(volume: Volume, claim: Claim): Volume {
  const reserved = { ...volume, spec: { ...volume.spec, claimRef: referenceTo(claim) } };
  return volume.spec.claimRef
    ? reserved
    : annotate(reserved, { [boundByControllerAnnotation]: 'yes' });
}
