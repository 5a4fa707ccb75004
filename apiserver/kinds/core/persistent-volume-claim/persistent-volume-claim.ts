// Strategy for PersistentVolumeClaim (PVC). The spec is immutable, except for resizing, changing
// the VolumeAttributesClass, and setting `volumeName` and `storageClassName` once.
import {
  stringOrEmpty,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import { compareQuantities, zeroQuantity, quantityValue } from '../../../apimachinery/quantity.ts';
import {
  column,
  scalarAt,
  stringCell,
  scalarOr,
  wideColumn,
  withNameAndAge,
} from '../../columns/cells.ts';
import type { Kind } from '../../kind.ts';
import { formatDiff } from '../../validation/diff.ts';
import { pvcDefaults } from '../pod/volume-defaults.ts';
import { defaults } from '../../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  type ObjectValidator,
  evenIfUnset,
  immutableFields,
  createStatusValidator,
  stopAtFirstError,
} from '../../validation/validators.ts';
import {
  getObject,
  getOrCreateObject,
  isSet,
  quantitiesEqual,
  getString,
  getStrings,
  withFieldsFrom,
  decodedEqual,
} from '../../../apimachinery/field-accessors.ts';
import {
  annotationWarnings,
  deprecatedPvcAnnotations,
  fractionalPvcWarnings,
} from '../../validation/deprecation-warnings.ts';
import { isNegative, quantityEntries, asQuantity } from '../../validation/quantities.ts';
import { clearStatus, keepStatus } from '../../validation/status.ts';
import { pvcSpec } from './claim-spec.ts';
import { normalizeDataSources } from './data-source.ts';
import {
  formatAccessModes,
  storageClassAnnotation,
  getStorageClassName,
  formatVolumePhase,
} from './columns.ts';
import { isNativeResource } from '../../validation/resource-names.ts';
import { qualifiedName } from '../../validation/value-validators.ts';
import { previouslyInvalid } from '../../validation/ratcheting.ts';

const annotatedClass = (pvc: JsonObject): Json | undefined =>
  getObject(pvc, 'metadata', 'annotations')?.[storageClassAnnotation];

/**
 * Returns true if the update sets `storageClassName` for the first time, to the value of the legacy
 * annotation if there is one. An empty string counts as set and means no class.
 */
function isSettingStorageClass(pvc: JsonObject, old: JsonObject): boolean {
  const name = getObject(pvc, 'spec')?.['storageClassName'];
  if (name === undefined || isSet(old, 'spec', 'storageClassName')) return false;
  return (annotatedClass(old) ?? name) === name;
}

/**
 * The legacy class annotation is immutable, because quotas and the permission to expand depend on
 * it. It may only be replaced by `spec.storageClassName`.
 */
const checkAnnotatedClass: ObjectValidator<KubeObject> = (pvc, ctx) => {
  const [next, old] = [annotatedClass(pvc), annotatedClass(ctx.old)];
  if ((next ?? '') === (old ?? '') || (next === undefined && isSettingStorageClass(pvc, ctx.old)))
    return;
  ctx.invalid(`metadata.annotations.${storageClassAnnotation}`, next ?? '', 'field is immutable');
};

/** Returns the new spec with its mutable fields reset to their old values. */
function withoutMutable(pvc: JsonObject, old: JsonObject): JsonObject {
  const spec = getObject(pvc, 'spec');
  const oldSpec = getObject(old, 'spec');
  const mutable: string[] = getString(oldSpec, 'volumeName') === '' ? ['volumeName'] : [];
  if (isSettingStorageClass(pvc, old)) mutable.push('storageClassName');
  if (getString(pvc, 'status', 'phase') === 'Bound') {
    mutable.push('resources.requests.storage', 'volumeAttributesClassName');
  }
  return withFieldsFrom(spec, oldSpec, ...mutable);
}

const checkVolumeModeUnchanged = immutableFields(['spec.volumeMode', 'volumeMode']);

const checkUpdate: ObjectValidator<KubeObject> = (pvc, ctx) => {
  const oldSpec = getObject(ctx.old, 'spec');
  checkAnnotatedClass(pvc, ctx);
  const immutablePart = withoutMutable(pvc, ctx.old);
  if (!decodedEqual(immutablePart, oldSpec))
    ctx.forbidden(
      'spec',
      `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${formatDiff(oldSpec, immutablePart)}`,
    );
  checkSize(pvc, ctx);
  checkVolumeModeUnchanged(pvc, ctx);
  checkAttributesClass(pvc, ctx);
};

/** Once a VolumeAttributesClass is applied to the volume, it can be replaced but not removed. */
const checkAttributesClass: ObjectValidator<KubeObject> = (pvc, ctx) => {
  const name = 'volumeAttributesClassName';
  const [next, old] = [getObject(pvc, 'spec')?.[name], getObject(ctx.old, 'spec')?.[name]];
  const current = 'currentVolumeAttributesClassName';
  if (next === old || !isSet(ctx.old, 'status', current)) return;
  const description = next === undefined ? 'nil' : next === '' ? 'empty string' : undefined;
  if (description !== undefined)
    ctx.forbidden(
      `spec.${name}`,
      `update to ${description} is forbidden when status.${current} is not nil`,
    );
};

/**
 * The request may shrink to recover from a failed expansion, but must exceed the current capacity.
 */
const checkSize: ObjectValidator<KubeObject> = (pvc, ctx) => {
  const requested = getObject(pvc, 'spec', 'resources', 'requests')?.['storage'];
  const oldRequested = getObject(ctx.old, 'spec', 'resources', 'requests')?.['storage'];
  if (quantitiesEqual(requested, oldRequested)) return;
  const [after, before] = [asQuantity(requested) ?? zeroQuantity, asQuantity(oldRequested)];
  const capacity =
    asQuantity(getObject(ctx.old, 'status', 'capacity')?.['storage']) ?? zeroQuantity;
  if (before === undefined) return;
  if (compareQuantities(after, before) < 0 && compareQuantities(after, capacity) <= 0)
    ctx.forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity');
};

const isBound = (pvc: JsonObject): boolean => scalarAt(pvc, 'spec', 'volumeName') !== '';

const expansionStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

const claimResource = stopAtFirstError(qualifiedName, (name, ctx) => {
  if (name !== 'storage' && isNativeResource(stringOrEmpty(name)))
    ctx.unsupported('', name, ['storage']);
});

/** The error shows the resource name even if it is the state that is invalid. */
const checkExpansion: ObjectValidator = (status, ctx) => {
  const field = 'allocatedResourceStatuses';
  for (const [resource, state] of Object.entries(getObject(status, field) ?? {})) {
    if (ctx.isFull) return;
    ctx.check(field, resource, claimResource);
    if (!expansionStates.includes(stringOrEmpty(state)))
      ctx.unsupported(field, resource, expansionStates);
  }
  for (const list of ['capacity', 'allocatedResources'])
    for (const [resource, quantity] of quantityEntries(getObject(status, list))) {
      const before = ctx.errors.length;
      if (list === 'allocatedResources') ctx.check(list, resource, claimResource);
      if (ctx.errors.length === before && isNegative(quantity))
        ctx.invalid(
          `${list}[${resource}]`,
          quantityValue(quantity),
          'must be a valid resource quantity',
        );
    }
};

export const persistentVolumeClaim: Kind = {
  shortNames: ['pvc'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Status', 'Phase of the claim.', formatVolumePhase),
    column('Volume', 'Volume the claim is bound to.', 'spec.volumeName'),
    column('Capacity', 'Size of the bound volume.', (item) =>
      isBound(item) ? scalarOr('0', item, 'status', 'capacity', 'storage') : '',
    ),
    column('Access Modes', 'How the volume may be mounted.', (item) =>
      isBound(item) ? formatAccessModes(getStrings(item, 'status', 'accessModes')) : '',
    ),
    column('StorageClass', 'Requested StorageClass.', getStorageClassName),
    column(
      'VolumeAttributesClass',
      'Requested VolumeAttributesClass.',
      stringCell('spec.volumeAttributesClassName', '<unset>'),
    ),
    wideColumn('VolumeMode', 'Filesystem or Block.', stringCell('spec.volumeMode', '<unset>')),
  ),

  applyDefaults: defaults(pvcDefaults),
  prepareForCreate: (pvc) => {
    clearStatus({ phase: 'Pending' })(pvc);
    normalizeDataSources(getOrCreateObject(pvc, 'spec'));
  },
  prepareForUpdate: (pvc, old) => {
    keepStatus(pvc, old);
    normalizeDataSources(getOrCreateObject(pvc, 'spec'));
  },
  validate: createValidator({ spec: evenIfUnset(pvcSpec) }),
  validateUpdate: createUpdateValidator(checkUpdate),
  validateStatusUpdate: createStatusValidator({ status: objectValidator(checkExpansion) }),
  warnings: (pvc) => [
    ...annotationWarnings(pvc, deprecatedPvcAnnotations),
    ...fractionalPvcWarnings(getObject(pvc, 'spec'), 'spec'),
  ],
  ratchets: [previouslyInvalid(/^spec\.dataSource(Ref)?\.apiGroup$/)],
};
