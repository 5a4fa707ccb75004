// The default StorageClass, and a provisioner that creates, expands and deletes volumes that hold
// no data. A simulated CSI driver does no work, so it also stands in for other provisioners.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import { isTerminating } from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  type Reconciler,
  type Result,
} from '../../controllers/framework/reconcile/reconciler.ts';
import {
  create,
  remove,
  update,
  updateStatus,
} from '../../controllers/framework/reconcile/writes.ts';
import { watchClasses } from '../../controllers/volumes/binder.ts';
import {
  classOf,
  findReservedVolume,
  isTooSmall,
  provisionedByAnnotation,
  provisionerAnnotation,
  referenceTo,
  selectedNodeAnnotation,
  type Claim,
  type Volume,
} from '../../controllers/volumes/matching.ts';
import {
  defaultStorageClassAnnotations,
  fallbackClassAnnotation,
} from '../../apiserver/kinds/default-class.ts';
import type { SimulationSettings } from '../settings.ts';
import { buildRoleAndBinding } from './rbac.ts';

const identity = 'volume-provisioner';
const driver = 'simulated.frontdesk.test';
const zoneLabel = 'topology.kubernetes.io/zone';

export const provisionerSeeds: readonly KubeObject[] = [
  {
    kind: 'StorageClass',
    apiVersion: 'storage.k8s.io/v1',
    metadata: {
      name: 'standard',
      annotations: {
        [defaultStorageClassAnnotations[0]]: 'true',
        [fallbackClassAnnotation]: 'true',
      },
    },
    provisioner: driver,
    reclaimPolicy: 'Delete',
    allowVolumeExpansion: true,
    volumeBindingMode: 'Immediate',
  },
  ...buildRoleAndBinding(identity, [
    { verbs: ['create', 'delete', 'update'], apiGroups: [''], resources: ['persistentvolumes'] },
    { verbs: ['update'], apiGroups: [''], resources: ['persistentvolumeclaims/status'] },
  ]),
];

const isServed = (provisioner: string | undefined, isStrict: boolean): boolean =>
  isStrict ? provisioner === driver : provisioner !== undefined;

/** Any other volume may stand for real storage, which only its own driver can resize or delete. */
const isSimulatedVolume = (volume: Volume | undefined): volume is Volume =>
  volume?.spec.csi?.driver === driver;

const requestedCapacity = ({ spec }: Claim) => ({
  storage: spec.resources?.requests?.['storage'] ?? '0',
});

/** A volume that is provisioned for a Node can be used only in that Node's zone. */
function nodeAffinityFor(claim: Claim, cluster: ClusterView): Volume['spec']['nodeAffinity'] {
  const nodeName = claim.metadata.annotations?.[selectedNodeAnnotation] ?? '';
  const zone = cluster.get('Node', undefined, nodeName)?.metadata.labels?.[zoneLabel];
  if (zone === undefined) return undefined;
  const matchExpressions = [{ key: zoneLabel, operator: 'In', values: [zone] }];
  return { required: { nodeSelectorTerms: [{ matchExpressions }] } };
}

function provision(claim: Claim, cluster: ClusterView): Result {
  const storageClass = classOf(claim, cluster);
  if (storageClass === undefined || findReservedVolume(claim, cluster)) return {};
  const name = `pvc-${claim.metadata.uid}`;
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [provisionedByAnnotation]: storageClass.provisioner } },
    spec: {
      capacity: requestedCapacity(claim),
      csi: { driver, volumeHandle: name },
      accessModes: claim.spec.accessModes,
      claimRef: referenceTo(claim),
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
      storageClassName: storageClass.metadata.name,
      mountOptions: storageClass.mountOptions,
      volumeMode: claim.spec.volumeMode,
      volumeAttributesClassName: claim.spec.volumeAttributesClassName || undefined,
      nodeAffinity: nodeAffinityFor(claim, cluster),
    },
  };
  const onFailure = ({ message }: Error) => warningEvent(claim, 'ProvisioningFailed', message);
  const started = `External provisioner is provisioning volume for claim "${keyOf(claim)}"`;
  return {
    writes: [create(volume, { onFailure })],
    events: [
      normalEvent(claim, 'Provisioning', started),
      normalEvent(claim, 'ProvisioningSucceeded', `Successfully provisioned volume ${name}`),
    ],
  };
}

function expand(claim: Claim, volume: Volume | undefined): Result {
  if (!isSimulatedVolume(volume) || claim.status.phase !== 'Bound') return {};
  const mustGrow = isTooSmall(volume, claim);
  const capacity = mustGrow ? requestedCapacity(claim) : volume.spec.capacity;
  const onSuccess = () => normalEvent(claim, 'VolumeResizeSuccessful', 'Resize volume succeeded');
  return {
    writes: [
      mustGrow ? update({ ...volume, spec: { ...volume.spec, capacity } }) : undefined,
      updateStatus(claim, { ...claim.status, capacity }, { onSuccess }),
    ],
  };
}

export const createProvisioner = ({
  isStrict,
}: SimulationSettings): Reconciler<'PersistentVolumeClaim'> => ({
  kind: 'PersistentVolumeClaim',
  identity,
  watches: [watchClasses],
  filter: (claim) =>
    isServed(claim.metadata.annotations?.[provisionerAnnotation], isStrict) &&
    !isTerminating(claim),
  reconcile: (claim, { cluster }) =>
    claim.spec.volumeName === undefined
      ? provision(claim, cluster)
      : expand(claim, cluster.get('PersistentVolume', undefined, claim.spec.volumeName)),
});

export const volumeDeleter: Reconciler<'PersistentVolume'> = {
  kind: 'PersistentVolume',
  identity,
  filter: (volume) =>
    volume.status.phase === 'Released' &&
    volume.spec.persistentVolumeReclaimPolicy === 'Delete' &&
    isSimulatedVolume(volume) &&
    !isTerminating(volume),
  reconcile: (volume) => ({ writes: [remove(volume)] }),
};
