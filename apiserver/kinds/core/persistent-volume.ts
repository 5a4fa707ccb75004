// Strategy for PersistentVolume (PV). A PV has exactly one volume source, which is immutable.
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { column, pairOf, textOf, wide, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import type { StrategyContext } from '../resource.js';
import { compatibleModes, positiveAmount } from './persistent-volume-claim/claim-spec.js';
import { accessModes, classOf, phaseOf } from './persistent-volume-claim/columns.js';
import { nodeSelector } from './pod/node-selector.js';
import { pathWithoutBacksteps } from './pod/paths.js';
import { difference } from '../validation/diff.js';
import { volumeSourceDefaults } from './pod/volume-defaults.js';
import { oneVolumeType, sharedSources as shared, sourcesWithSecret } from './pod/volume-sources.js';
import { oneField } from '../validation/union-validators.js';
import { always, defaults, whenEmpty } from '../validation/defaults.js';
import {
  against,
  againstOld,
  type Fact,
  facts,
  given,
  optional,
  required,
  type Rule,
  struct,
  unchanged,
} from '../validation/validators.js';
import {
  child,
  ensure,
  isSet,
  sameMeaning,
  text,
  texts,
  withFieldsOf,
} from '../validation/field-accessors.js';
import { canonicalAmounts } from '../validation/quantities.js';
import { volumeWarnings } from '../validation/deprecation-warnings.js';
import { keepStatus } from '../validation/status.js';
import { csiDriverName, subdomain } from '../validation/value-validators.js';

const inNamespace = facts({ name: required(), namespace: required() });
const { cinder, storageos } = sourcesWithSecret(inNamespace);

/** Listed in the order in which kube-apiserver checks them. */
const sources = {
  hostPath: shared.hostPath,
  gcePersistentDisk: shared.gcePersistentDisk,
  awsElasticBlockStore: shared.awsElasticBlockStore,
  glusterfs: shared.glusterfs,
  flocker: shared.flocker,
  nfs: shared.nfs,
  rbd: shared.rbd,
  quobyte: shared.quobyte,
  cephfs: shared.cephfs,
  iscsi: shared.iscsi,
  cinder,
  fc: shared.fc,
  flexVolume: shared.flexVolume,
  azureFile: shared.azureFile,
  vsphereVolume: shared.vsphereVolume,
  photonPersistentDisk: shared.photonPersistentDisk,
  portworxVolume: shared.portworxVolume,
  azureDisk: shared.azureDisk,
  scaleIO: shared.scaleIO,
  local: facts({ path: required(pathWithoutBacksteps) }),
  storageos,
  csi: facts({
    driver: csiDriverName,
    volumeHandle: required(),
    controllerPublishSecretRef: inNamespace,
    controllerExpandSecretRef: inNamespace,
    nodePublishSecretRef: inNamespace,
    nodeExpandSecretRef: inNamespace,
  }),
};

const capacity: Fact = (value, at) => {
  const amounts = isJsonObject(value) ? value : {};
  const names = Object.keys(amounts);
  if (names.length === 0) at.required();
  if (names.length !== 1 || names[0] !== 'storage')
    at.unsupported('', names.length === 0 ? '' : JSON.stringify(amounts), ['storage']);
  for (const name of names) at.check(`[${name}]`, amounts[name], positiveAmount);
};

const checkSource: Rule = (spec, at) => {
  if (isSet(spec, 'local') && !isSet(spec, 'nodeAffinity'))
    at.required('nodeAffinity', 'Local volume requires node affinity');
  const isRoot = /^\/(?:\.?\/)*\.?$/.test(text(spec, 'hostPath', 'path'));
  if (isRoot && text(spec, 'persistentVolumeReclaimPolicy') === 'Recycle')
    at.forbidden(
      'persistentVolumeReclaimPolicy',
      "may not be 'recycle' for a hostPath mount of '/'",
    );
};

const volumeSpec = facts(
  {
    accessModes: [required(), compatibleModes],
    capacity,
    nodeAffinity: {
      required: required('must specify required node constraints', nodeSelector),
    },
  },
  oneField(sources, oneVolumeType),
  checkSource,
  {
    storageClassName: optional(subdomain),
    volumeAttributesClassName: given(required('an empty string is disallowed', subdomain)),
  },
  (spec, at) => {
    if (isSet(spec, 'volumeAttributesClassName') && !isSet(spec, 'csi'))
      at.required('csi', 'has to be specified when using volumeAttributesClassName');
  },
);

const sourceOf = (spec: JsonObject | undefined): JsonObject =>
  Object.fromEntries(Object.keys(sources).map((key) => [key, spec?.[key]]));

const volumeModeKept = unchanged(['spec.volumeMode', 'volumeMode']);

const expandSecret = 'controllerExpandSecretRef';

const checkUpdate: Rule<KubeObject> = (volume, at) => {
  const spec = child(volume, 'spec');
  const oldSpec = child(at.scope, 'spec');
  const before = sourceOf(oldSpec);
  const mayBeAdded = isSet(before, 'csi', expandSecret) ? [] : [`csi.${expandSecret}`];
  const after = withFieldsOf(sourceOf(spec), before, ...mayBeAdded);
  if (!sameMeaning(after, before)) {
    const changed = difference(before, after);
    at.forbidden(
      'spec.persistentvolumesource',
      `spec.persistentvolumesource is immutable after creation\n${changed}`,
    );
  }
  volumeModeKept(volume, at);
  const affinity = spec?.['nodeAffinity'];
  if (isSet(oldSpec, 'nodeAffinity') && !sameMeaning(affinity, oldSpec?.['nodeAffinity']))
    at.invalid(
      'nodeAffinity',
      affinity ?? null,
      'field is immutable, except for updating from beta label to GA',
    );
};

/** Maintains `status.lastPhaseTransitionTime`, unless the client sets a new value itself. */
function stampPhase(volume: KubeObject, old: KubeObject, { now }: StrategyContext): void {
  const field = 'lastPhaseTransitionTime';
  const status = ensure(volume, 'status');
  const since = text(old, 'status', field);
  const given = text(status, field);
  if (text(status, 'phase') === text(old, 'status', 'phase')) {
    if (given === '' && since !== '') status[field] = since;
  } else if (given === '' || given === since) status[field] = now;
}

export const persistentVolume: Kind = {
  shortNames: ['pv'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Capacity', 'Size of the volume.', textOf('spec.capacity.storage', '0')),
    column('Access Modes', 'How the volume may be mounted.', (item) =>
      accessModes(texts(item, 'spec', 'accessModes')),
    ),
    column(
      'Reclaim Policy',
      'What happens to the volume when its claim is deleted.',
      'spec.persistentVolumeReclaimPolicy',
    ),
    column('Status', 'Phase of the volume.', phaseOf),
    column(
      'Claim',
      'Claim the volume is bound to.',
      pairOf('spec.claimRef', ['namespace', 'name'], ''),
    ),
    column('StorageClass', 'Storage class of the volume.', classOf),
    column(
      'VolumeAttributesClass',
      'Attributes class of the volume.',
      textOf('spec.volumeAttributesClassName', '<unset>'),
    ),
    column('Reason', 'Why the volume failed.', 'status.reason'),
    wide('VolumeMode', 'Filesystem or Block.', textOf('spec.volumeMode', '<unset>')),
  ),

  applyDefaults: defaults({
    status: always({ phase: whenEmpty('Pending') }),
    spec: always(
      {
        persistentVolumeReclaimPolicy: whenEmpty('Retain'),
        volumeMode: 'Filesystem',
        capacity: canonicalAmounts,
      },
      volumeSourceDefaults,
    ),
  }),
  prepareForCreate: (volume, { now }) => {
    volume['status'] = { phase: 'Pending', lastPhaseTransitionTime: now };
  },
  prepareForUpdate: keepStatus,
  prepareForStatusUpdate: stampPhase,
  validate: against({ spec: struct(volumeSpec) }),
  validateUpdate: againstOld(checkUpdate),
  warnings: volumeWarnings,
};
