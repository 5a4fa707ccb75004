// Strategy for PersistentVolumeClaim (PVC). The spec is immutable, except for resizing, changing
// the VolumeAttributesClass, and setting `volumeName` and `storageClassName` once.
import type { Json, JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import {
  compareQuantities,
  formatQuantity,
  parseQuantity,
} from '../../../apimachinery/quantity.js';
import { column, textAt, textOf, textOr, wide, withNameAndAge } from '../../columns/cells.js';
import type { Kind } from '../../kind.js';
import { difference } from '../../validation/diff.js';
import { claimSpecDefaults } from '../pod/volume-defaults.js';
import { defaults } from '../../validation/defaults.js';
import {
  against,
  againstOld,
  facts,
  type Rule,
  struct,
  unchanged,
} from '../../validation/validators.js';
import {
  asText,
  child,
  ensure,
  isSet,
  sameAmount,
  sameMeaning,
  text,
  texts,
  withFieldsOf,
} from '../../validation/field-accessors.js';
import {
  annotationWarnings,
  claimAnnotations,
  claimFractions,
} from '../../validation/deprecation-warnings.js';
import { isNegative, quantities, quantityOf } from '../../validation/quantities.js';
import { clearStatus, keepStatus } from '../../validation/status.js';
import { claimSpec } from './claim-spec.js';
import { settleSources } from './data-source.js';
import { accessModes, classAnnotation, classOf, phaseOf } from './columns.js';

const nothing = parseQuantity('0');

const annotatedClass = (claim: JsonObject): Json | undefined =>
  child(claim, 'metadata', 'annotations')?.[classAnnotation];

/**
 * Returns true if the update sets `storageClassName` for the first time, to the value of the legacy
 * annotation if there is one. An empty string counts as set and means no class.
 */
function getsClass(claim: JsonObject, old: JsonObject): boolean {
  const name = child(claim, 'spec')?.['storageClassName'];
  if (name === undefined || isSet(old, 'spec', 'storageClassName')) return false;
  return (annotatedClass(old) ?? name) === name;
}

/**
 * The legacy class annotation is immutable, because quotas and the permission to expand depend on
 * it. It may only be replaced by `spec.storageClassName`.
 */
const checkAnnotatedClass: Rule<KubeObject> = (claim, at) => {
  const [next, old] = [annotatedClass(claim), annotatedClass(at.scope)];
  if ((next ?? '') === (old ?? '') || (next === undefined && getsClass(claim, at.scope))) return;
  at.invalid(`metadata.annotations.${classAnnotation}`, next ?? '', 'field is immutable');
};

/** Returns the new spec with its mutable fields reset to their old values. */
function withoutMutable(claim: JsonObject, old: JsonObject): JsonObject {
  const spec = child(claim, 'spec');
  const oldSpec = child(old, 'spec');
  const mutable: string[] = text(oldSpec, 'volumeName') === '' ? ['volumeName'] : [];
  if (getsClass(claim, old)) mutable.push('storageClassName');
  if (text(claim, 'status', 'phase') === 'Bound') {
    mutable.push('resources.requests.storage', 'volumeAttributesClassName');
  }
  return withFieldsOf(spec, oldSpec, ...mutable);
}

const volumeModeKept = unchanged(['spec.volumeMode', 'volumeMode']);

const checkUpdate: Rule<KubeObject> = (claim, at) => {
  const oldSpec = child(at.scope, 'spec');
  checkAnnotatedClass(claim, at);
  const rest = withoutMutable(claim, at.scope);
  if (!sameMeaning(rest, oldSpec))
    at.forbidden(
      'spec',
      `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${difference(oldSpec, rest)}`,
    );
  checkSize(claim, at);
  volumeModeKept(claim, at);
  checkAttributesClass(claim, at);
};

/** Once a VolumeAttributesClass is applied to the volume, it can be replaced but not removed. */
const checkAttributesClass: Rule<KubeObject> = (claim, at) => {
  const name = 'volumeAttributesClassName';
  const [next, old] = [child(claim, 'spec')?.[name], child(at.scope, 'spec')?.[name]];
  const current = 'currentVolumeAttributesClassName';
  if (next === old || !isSet(at.scope, 'status', current)) return;
  const what = next === undefined ? 'nil' : next === '' ? 'empty string' : undefined;
  if (what !== undefined)
    at.forbidden(
      `spec.${name}`,
      `update to ${what} is forbidden when status.${current} is not nil`,
    );
};

/**
 * The request may shrink to recover from a failed expansion, but must exceed the current capacity.
 */
const checkSize: Rule<KubeObject> = (claim, at) => {
  const asked = child(claim, 'spec', 'resources', 'requests')?.['storage'];
  const askedBefore = child(at.scope, 'spec', 'resources', 'requests')?.['storage'];
  if (sameAmount(asked, askedBefore)) return;
  const [after, before] = [quantityOf(asked), quantityOf(askedBefore)];
  const has = quantityOf(child(at.scope, 'status', 'capacity')?.['storage']) ?? nothing;
  if (after === undefined || before === undefined || has === undefined) return;
  if (compareQuantities(after, before) < 0 && compareQuantities(after, has) <= 0)
    at.forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity');
};

const isBound = (claim: JsonObject): boolean => textAt(claim, 'spec', 'volumeName') !== '';

const expansionStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

/** The error shows the resource name even if it is the state that is invalid. */
const checkExpansion: Rule = (status, at) => {
  const field = 'allocatedResourceStatuses';
  for (const [resource, state] of Object.entries(child(status, field) ?? {})) {
    if (at.isFull) return;
    if (resource !== 'storage' && !resource.includes('/'))
      at.unsupported(field, resource, ['storage']);
    if (!expansionStates.includes(asText(state))) at.unsupported(field, resource, expansionStates);
  }
  for (const [resource, amount] of quantities(child(status, 'allocatedResources')))
    if (resource !== 'storage' && !resource.includes('/'))
      at.unsupported('allocatedResources', resource, ['storage']);
    else if (isNegative(amount))
      at.invalid(
        `allocatedResources[${resource}]`,
        formatQuantity(amount),
        'must be a valid resource quantity',
      );
};

export const persistentVolumeClaim: Kind = {
  shortNames: ['pvc'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Status', 'Phase of the claim.', phaseOf),
    column('Volume', 'Volume the claim is bound to.', 'spec.volumeName'),
    column('Capacity', 'Size of the bound volume.', (item) =>
      isBound(item) ? textOr('0', item, 'status', 'capacity', 'storage') : '',
    ),
    column('Access Modes', 'How the volume may be mounted.', (item) =>
      isBound(item) ? accessModes(texts(item, 'status', 'accessModes')) : '',
    ),
    column('StorageClass', 'Requested StorageClass.', classOf),
    column(
      'VolumeAttributesClass',
      'Requested VolumeAttributesClass.',
      textOf('spec.volumeAttributesClassName', '<unset>'),
    ),
    wide('VolumeMode', 'Filesystem or Block.', textOf('spec.volumeMode', '<unset>')),
  ),

  applyDefaults: defaults({ spec: claimSpecDefaults }),
  prepareForCreate: (claim) => {
    clearStatus({ phase: 'Pending' })(claim);
    settleSources(ensure(claim, 'spec'));
  },
  prepareForUpdate: (claim, old) => {
    keepStatus(claim, old);
    settleSources(ensure(claim, 'spec'));
  },
  validate: against({ spec: struct(claimSpec) }),
  validateUpdate: againstOld(checkUpdate),
  validateStatusUpdate: against({ status: facts(checkExpansion) }),
  warnings: (claim) => [
    ...annotationWarnings(claim, claimAnnotations),
    ...claimFractions(child(claim, 'spec'), 'spec'),
  ],
};
