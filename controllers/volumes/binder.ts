// The PersistentVolume binder. It writes a volume's `claimRef` before the claim's `volumeName`, so
// the volume's resourceVersion decides between claims that compete for it.
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import {
  defaultStorageClassAnnotations,
  findDefaultClass,
} from '../../apiserver/kinds/default-class.ts';
import type { ClusterView, Index } from '../framework/reconcile/object-cache.ts';
import { isTerminating } from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watch,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../framework/reconcile/reconciler.ts';
import { update, updateStatus } from '../framework/reconcile/writes.ts';
import {
  annotate,
  boundByControllerAnnotation,
  byClaim,
  claimKeyOf,
  classNameOf,
  classOf,
  findMismatch,
  findReservedVolume,
  findVolumes,
  isReservedFor,
  noProvisioner,
  provisionedByAnnotation,
  provisionerAnnotation,
  reserve,
  selectedNodeAnnotation,
  type Claim,
  type Volume,
} from './matching.ts';

const binder = { identity: 'persistent-volume-binder', component: 'persistentvolume-controller' };
const bindCompletedAnnotation = 'pv.kubernetes.io/bind-completed';

const wasBound = ({ metadata }: Claim): boolean =>
  metadata.annotations?.[bindCompletedAnnotation] !== undefined;

function reconcileClaim(claim: Claim, { cluster }: ReconcileContext): Result {
  const { volumeName } = claim.spec;
  if (volumeName === undefined) return isTerminating(claim) ? {} : findVolume(claim, cluster);
  const volume = cluster.get('PersistentVolume', undefined, volumeName);
  if (volume === undefined) {
    const message = 'Bound claim has lost its PersistentVolume. Data on the volume is lost!';
    return wasBound(claim) ? markLost(claim, 'ClaimLost', message) : {};
  }
  if (isReservedFor(volume, claim)) return bind(claim, volume);
  if (volume.spec.claimRef === undefined) {
    const mismatch = wasBound(claim) ? undefined : findMismatch(volume, claim);
    if (mismatch === undefined) return bind(claim, volume);
    const message = `Cannot bind to requested volume "${volumeName}": ${mismatch}`;
    return { events: [warningEvent(claim, 'VolumeMismatch', message)] };
  }
  if (wasBound(claim)) {
    const message = 'Two claims are bound to the same volume, this one is bound incorrectly';
    return markLost(claim, 'ClaimMisbound', message);
  }
  const message = `volume "${volumeName}" already bound to a different claim.`;
  return { events: [warningEvent(claim, 'FailedBinding', message)] };
}

function markLost(claim: Claim, reason: string, message: string): Result {
  const onSuccess = () => warningEvent(claim, reason, message);
  return { writes: [updateStatus(claim, { phase: 'Lost' }, { onSuccess })] };
}

function bind(claim: Claim, volume: Volume): Result {
  const reserved = volume.spec.claimRef?.uid === undefined ? reserve(volume, claim) : volume;
  const bound = annotate(
    { ...claim, spec: { ...claim.spec, volumeName: volume.metadata.name } },
    {
      [bindCompletedAnnotation]: 'yes',
      ...(claim.spec.volumeName === undefined && { [boundByControllerAnnotation]: 'yes' }),
    },
  );
  const {
    accessModes,
    capacity,
    volumeAttributesClassName: currentVolumeAttributesClassName,
  } = volume.spec;
  // After binding, the claim's capacity changes only through expansion.
  const status =
    claim.status.phase === 'Bound'
      ? {}
      : { phase: 'Bound', accessModes, capacity, currentVolumeAttributesClassName };
  return {
    writes: [
      reserved === volume ? undefined : update(reserved),
      updateStatus(reserved, { ...volume.status, phase: 'Bound' }),
      wasBound(claim) && claim.spec.volumeName !== undefined ? undefined : update(bound),
      updateStatus(bound, { ...claim.status, ...status }),
    ],
  };
}

const defaultClassName = (cluster: ClusterView): string | undefined =>
  findDefaultClass(
    cluster.list('StorageClass').map(({ metadata }) => metadata),
    defaultStorageClassAnnotations,
  );

const modeCount = ({ spec }: Volume): number => new Set(spec.accessModes).size;

function findVolume(claim: Claim, cluster: ClusterView): Result {
  const { metadata, spec } = claim;
  const storageClass = classOf(claim, cluster);
  const isDelayed = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
  const candidates = [
    findReservedVolume(claim, cluster) ?? [],
    isDelayed ? [] : findVolumes(claim, cluster),
  ];
  // The sort is stable, so among those with the fewest modes, a reserved or else the smallest wins.
  const [volume] = candidates.flat().sort((a, b) => modeCount(a) - modeCount(b));
  if (volume !== undefined) return bind(claim, volume);
  if (isDelayed && metadata.annotations?.[selectedNodeAnnotation] === undefined) {
    const message = 'waiting for first consumer to be created before binding';
    return { events: [normalEvent(claim, 'WaitForFirstConsumer', message)] };
  }
  const storageClassName = classNameOf(claim) ?? defaultClassName(cluster) ?? '';
  if (storageClassName === '') {
    const message = 'no persistent volumes available for this claim and no storage class is set';
    return { events: [normalEvent(claim, 'FailedBinding', message)] };
  }
  if (classNameOf(claim) === undefined)
    return { writes: [update({ ...claim, spec: { ...spec, storageClassName } })] };
  if (storageClass === undefined || storageClass.provisioner === noProvisioner) {
    const message = storageClass
      ? `no volume plugin matched name: ${noProvisioner}`
      : `storageclass.storage.k8s.io "${storageClassName}" not found`;
    return { events: [warningEvent(claim, 'ProvisioningFailed', message)] };
  }
  return requestVolume(claim, storageClass.provisioner);
}

function requestVolume(claim: Claim, provisioner: string): Result {
  if (claim.metadata.annotations?.[provisionerAnnotation] === provisioner) return {};
  const annotations = {
    'volume.beta.kubernetes.io/storage-provisioner': provisioner,
    [provisionerAnnotation]: provisioner,
  };
  const message =
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' or ` +
    'manually by the system administrator. If volume creation is delayed, please verify that the ' +
    'provisioner is running and correctly registered.';
  return {
    writes: [update(annotate(claim, annotations))],
    events: [normalEvent(claim, 'ExternalProvisioning', message)],
  };
}

/** The key of a claim that has no volume yet is ''. */
const byVolume: Index<Claim> = ({ spec }) => [spec.volumeName ?? ''];

const claimsOn = (volumeName: string, cluster: ClusterView): string[] =>
  cluster.byIndex('PersistentVolumeClaim', byVolume, volumeName).map(keyOf);

export const watchClasses = watch('StorageClass', (_, cluster) => claimsOn('', cluster));

export const claimBinder: Reconciler<'PersistentVolumeClaim'> = {
  ...binder,
  kind: 'PersistentVolumeClaim',
  watches: [
    watchClasses,
    watch('PersistentVolume', (volume, cluster) => [
      ...claimsOn(volume.metadata.name, cluster),
      ...(volume.spec.claimRef ? [claimKeyOf(volume)] : claimsOn('', cluster)),
    ]),
  ],
  reconcile: reconcileClaim,
};

/** Kubernetes itself recycles only NFS and hostPath volumes, and deletes only those under /tmp. */
function findReclaimFailure({
  metadata,
  spec,
}: Volume): [reason: string, message: string] | undefined {
  const { persistentVolumeReclaimPolicy: policy, hostPath, nfs, csi } = spec;
  if (policy === 'Recycle' && !hostPath && !nfs)
    return ['VolumeFailedRecycle', 'No recycler plugin found for the volume!'];
  // A CSI driver or an external provisioner deletes its own volumes.
  if (policy !== 'Delete' || csi || metadata.annotations?.[provisionedByAnnotation])
    return undefined;
  if (hostPath === undefined) {
    const detail = 'no deletable volume plugin matched';
    return [
      'VolumeFailedDelete',
      `error getting deleter volume plugin for volume "${metadata.name}": ${detail}`,
    ];
  }
  const message = `host_path deleter only supports /tmp/.+ but received provided ${hostPath.path}`;
  return /\/tmp\/./.test(hostPath.path) ? undefined : ['VolumeFailedDelete', message];
}

function reconcileVolume(volume: Volume, { cluster }: ReconcileContext): Result {
  const { metadata, spec, status } = volume;
  const setPhase = (phase: string): Result => ({
    writes: [
      updateStatus(
        volume,
        phase === status.phase ? status : { ...status, phase, message: undefined },
      ),
    ],
  });
  if (spec.claimRef?.uid === undefined) return setPhase('Available');
  const claim = cluster.get('PersistentVolumeClaim', undefined, claimKeyOf(volume));
  const { [boundByControllerAnnotation]: byController, ...annotations } =
    metadata.annotations ?? {};
  // When the volume is freed, a reservation that a user made stays, but without the UID.
  const claimRef = byController ? undefined : { ...spec.claimRef, uid: undefined };
  const freed = { ...volume, metadata: { ...metadata, annotations }, spec: { ...spec, claimRef } };
  if (claim?.metadata.uid === spec.claimRef.uid) {
    if (claim.spec.volumeName === undefined || claim.spec.volumeName === metadata.name) return {};
    // The claim got another volume. One that was provisioned for it is reclaimed instead.
    if (annotations[provisionedByAnnotation] === undefined) return { writes: [update(freed)] };
  }
  if (status.phase === 'Failed') return {};
  if (status.phase !== 'Released') return setPhase('Released');
  const failure = findReclaimFailure(volume);
  if (failure !== undefined) {
    const [reason, message] = failure;
    const onSuccess = () => warningEvent(volume, reason, message);
    return {
      writes: [updateStatus(volume, { ...status, phase: 'Failed', message }, { onSuccess })],
    };
  }
  if (spec.persistentVolumeReclaimPolicy !== 'Recycle') return {};
  return {
    writes: [update(freed)],
    events: [normalEvent(volume, 'VolumeRecycled', 'Volume recycled')],
  };
}

/** Makes free volumes available, and releases those whose claim is gone. */
export const volumeReleaser: Reconciler<'PersistentVolume'> = {
  ...binder,
  kind: 'PersistentVolume',
  watches: [
    watch('PersistentVolumeClaim', (claim, cluster) =>
      cluster.byIndex('PersistentVolume', byClaim, keyOf(claim)).map(keyOf),
    ),
  ],
  reconcile: reconcileVolume,
};
