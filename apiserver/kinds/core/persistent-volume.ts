// Strategy for PersistentVolume (PV). A PV has exactly one volume source, which is immutable.
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { column, pairCell, stringCell, wideColumn, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import type { StrategyContext } from '../resource.ts';
import {
  positiveStorageQuantity,
  accessModes,
  volumeMode,
} from './persistent-volume-claim/claim-spec.ts';
import {
  formatAccessModes,
  getStorageClassName,
  formatVolumePhase,
} from './persistent-volume-claim/columns.ts';
import { nodeSelector } from './pod/node-selector.ts';
import { pathWithoutBacksteps } from './pod/paths.ts';
import { formatDiff } from '../validation/diff.ts';
import { volumeSourceDefaults } from './pod/volume-defaults.ts';
import {
  volumeSourceMessages,
  sharedSources as shared,
  sourcesWithSecret,
  iscsiSource,
} from './pod/volume-sources.ts';
import { exactlyOneOf, noneOf } from '../validation/union-validators.ts';
import { defaultObject, defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  type FieldValidator,
  objectValidator,
  ifSet,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  immutableFields,
  stopAtFirstError,
  mustBeSet,
} from '../validation/validators.ts';
import {
  getObject,
  getOrCreateObject,
  isSet,
  getString,
  getStrings,
  withFieldsFrom,
  decodedEqual,
} from '../../apimachinery/field-accessors.ts';
import { canonicalResourceList } from '../validation/quantities.ts';
import { persistentVolumeWarnings } from '../validation/deprecation-warnings.ts';
import { keepStatus } from '../validation/status.ts';
import {
  csiDriverName,
  subdomain,
  dnsLabel,
  stringWhere,
  oneOf,
} from '../validation/value-validators.ts';

const secretReference = objectValidator({ name: mustBeNonEmpty(), namespace: mustBeNonEmpty() });
const { cinder, storageos } = sourcesWithSecret(secretReference);

const csiSecretReference = objectValidator({
  name: mustBeNonEmpty(subdomain),
  namespace: mustBeNonEmpty(dnsLabel),
});

const endpointsNamespace = stopAtFirstError(
  stringWhere(
    (name) => name !== '',
    'if the endpointnamespace is set, it must be a valid namespace name',
  ),
  dnsLabel,
);

/** Listed in the order in which kube-apiserver checks them. */
const sources = {
  hostPath: shared.hostPath,
  gcePersistentDisk: shared.gcePersistentDisk,
  awsElasticBlockStore: shared.awsElasticBlockStore,
  glusterfs: [shared.glusterfs, { endpointsNamespace: ifSet(endpointsNamespace) }],
  flocker: shared.flocker,
  nfs: shared.nfs,
  rbd: shared.rbd,
  quobyte: shared.quobyte,
  cephfs: shared.cephfs,
  iscsi: [iscsiSource('must be valid format'), { secretRef: { name: mustBeNonEmpty() } }],
  cinder,
  fc: shared.fc,
  flexVolume: shared.flexVolume,
  azureFile: [shared.azureFile, { secretNamespace: ifSet(mustBeNonEmpty()) }],
  vsphereVolume: shared.vsphereVolume,
  photonPersistentDisk: shared.photonPersistentDisk,
  portworxVolume: shared.portworxVolume,
  azureDisk: shared.azureDisk,
  scaleIO: shared.scaleIO,
  local: objectValidator({ path: mustBeNonEmpty(pathWithoutBacksteps) }),
  storageos,
  csi: objectValidator({
    driver: csiDriverName,
    volumeHandle: mustBeNonEmpty(),
    controllerPublishSecretRef: csiSecretReference,
    controllerExpandSecretRef: csiSecretReference,
    nodePublishSecretRef: csiSecretReference,
    nodeExpandSecretRef: csiSecretReference,
  }),
};

const capacity: FieldValidator = (value, ctx) => {
  const resources = isJsonObject(value) ? value : {};
  const names = Object.keys(resources);
  if (names.length === 0) ctx.required();
  if (names.length !== 1 || names[0] !== 'storage')
    ctx.unsupported(
      '',
      value,
      ['storage'],
      names.length === 0 ? { origin: 'incomplete' } : undefined,
    );
  for (const name of names) ctx.check(`[${name}]`, resources[name], positiveStorageQuantity);
};

const checkSource: ObjectValidator = (spec, ctx) => {
  if (isSet(spec, 'local') && !isSet(spec, 'nodeAffinity'))
    ctx.required('nodeAffinity', 'Local volume requires node affinity');
  const isRoot = /^\/(?:\.?\/)*\.?$/.test(getString(spec, 'hostPath', 'path'));
  if (isRoot && getString(spec, 'persistentVolumeReclaimPolicy') === 'Recycle')
    ctx.forbidden(
      'persistentVolumeReclaimPolicy',
      "may not be 'recycle' for a hostPath mount of '/'",
    );
};

const attributesClass = objectValidator(
  { volumeAttributesClassName: ifSet(mustBeNonEmpty('an empty string is disallowed', subdomain)) },
  (spec, ctx) => {
    if (isSet(spec, 'volumeAttributesClassName') && !isSet(spec, 'csi'))
      ctx.required('csi', 'has to be specified when using volumeAttributesClassName');
  },
);

const volumeSpec = objectValidator(
  {
    accessModes: [mustBeNonEmpty(), accessModes],
    capacity,
    persistentVolumeReclaimPolicy: ifNonEmpty(oneOf('Delete', 'Recycle', 'Retain')),
    volumeMode,
    nodeAffinity: {
      required: mustBeNonEmpty('must specify required node constraints', nodeSelector),
    },
  },
  exactlyOneOf(sources, volumeSourceMessages),
  checkSource,
  { storageClassName: ifNonEmpty(subdomain) },
  attributesClass,
);

const inline = 'in the context of inline volumes';

const onlyValue = (allowed: string, detail: string): FieldValidator =>
  ifSet((value, ctx) => {
    if (value !== allowed) ctx.forbidden('', detail);
  });

/** The spec of a volume that exists only inside a VolumeAttachment. */
export const inlineVolumeSpec = objectValidator(
  noneOf(
    ['claimRef', 'capacity', 'nodeAffinity', 'storageClassName'],
    `may not be specified ${inline}`,
  ),
  {
    csi: mustBeSet(`has to be specified ${inline}`),
    accessModes: [mustBeNonEmpty(), accessModes],
    persistentVolumeReclaimPolicy: onlyValue('Retain', `may only be Retain ${inline}`),
    volumeMode: onlyValue(
      'Filesystem',
      `may not specify volumeMode other than Filesystem ${inline}`,
    ),
  },
  exactlyOneOf(sources, volumeSourceMessages),
  (spec, ctx) => {
    checkSource({ ...spec, nodeAffinity: null }, ctx);
  },
);

const pickVolumeSource = (spec: JsonObject | undefined): JsonObject =>
  Object.fromEntries(Object.keys(sources).map((key) => [key, spec?.[key]]));

const checkVolumeModeUnchanged = immutableFields(['spec.volumeMode', 'volumeMode']);

const expandSecret = 'controllerExpandSecretRef';

const checkUpdate: ObjectValidator<KubeObject> = (volume, ctx) => {
  const spec = getObject(volume, 'spec');
  const oldSpec = getObject(ctx.old, 'spec');
  const before = pickVolumeSource(oldSpec);
  // The only change allowed in a volume source is to add the Secret for volume expansion.
  const mayBeAdded = isSet(before, 'csi', expandSecret) ? [] : [`csi.${expandSecret}`];
  const after = withFieldsFrom(pickVolumeSource(spec), before, ...mayBeAdded);
  if (!decodedEqual(after, before)) {
    const diff = formatDiff(before, after);
    ctx.forbidden(
      'spec.persistentvolumesource',
      `spec.persistentvolumesource is immutable after creation\n${diff}`,
    );
  }
  checkVolumeModeUnchanged(volume, ctx);
  const affinity = spec?.['nodeAffinity'];
  if (isSet(oldSpec, 'nodeAffinity') && !decodedEqual(affinity, oldSpec?.['nodeAffinity']))
    ctx.invalid(
      'nodeAffinity',
      affinity ?? null,
      'field is immutable, except for updating from beta label to GA',
    );
};

/** Maintains `status.lastPhaseTransitionTime`, unless the client sets a new value itself. */
function updatePhaseTransitionTime(
  volume: KubeObject,
  old: KubeObject,
  { now }: StrategyContext,
): void {
  const field = 'lastPhaseTransitionTime';
  const status = getOrCreateObject(volume, 'status');
  const oldTime = getString(old, 'status', field);
  const newTime = getString(status, field);
  if (getString(status, 'phase') === getString(old, 'status', 'phase')) {
    if (newTime === '' && oldTime !== '') status[field] = oldTime;
  } else if (newTime === '' || newTime === oldTime) status[field] = now;
}

export const persistentVolume: Kind = {
  shortNames: ['pv'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Capacity', 'Size of the volume.', stringCell('spec.capacity.storage', '0')),
    column('Access Modes', 'How the volume may be mounted.', (item) =>
      formatAccessModes(getStrings(item, 'spec', 'accessModes')),
    ),
    column(
      'Reclaim Policy',
      'What happens to the volume when its claim is deleted.',
      'spec.persistentVolumeReclaimPolicy',
    ),
    column('Status', 'Phase of the volume.', formatVolumePhase),
    column(
      'Claim',
      'Claim the volume is bound to.',
      pairCell('spec.claimRef', ['namespace', 'name'], ''),
    ),
    column('StorageClass', 'Storage class of the volume.', getStorageClassName),
    column(
      'VolumeAttributesClass',
      'Attributes class of the volume.',
      stringCell('spec.volumeAttributesClassName', '<unset>'),
    ),
    column('Reason', 'Why the volume failed.', 'status.reason'),
    wideColumn('VolumeMode', 'Filesystem or Block.', stringCell('spec.volumeMode', '<unset>')),
  ),

  applyDefaults: defaults({
    status: defaultObject({ phase: whenEmpty('Pending') }),
    spec: defaultObject(
      {
        persistentVolumeReclaimPolicy: whenEmpty('Retain'),
        volumeMode: 'Filesystem',
        capacity: canonicalResourceList,
      },
      volumeSourceDefaults,
    ),
  }),
  prepareForCreate: (volume, { now }) => {
    volume['status'] = { phase: 'Pending', lastPhaseTransitionTime: now };
  },
  prepareForUpdate: keepStatus,
  prepareForStatusUpdate: updatePhaseTransitionTime,
  validate: createValidator({ spec: evenIfUnset(volumeSpec) }),
  validateUpdate: createUpdateValidator(checkUpdate),
  warnings: persistentVolumeWarnings,
};
