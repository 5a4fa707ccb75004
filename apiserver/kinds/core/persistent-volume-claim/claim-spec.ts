// Validates a PersistentVolumeClaimSpec, in a PVC or in a template (an ephemeral volume or a
// StatefulSet).
import {
  type FieldValidator,
  objectValidator,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  allOf,
  eachItem,
  reportWithoutIndex,
  ifSet,
  fromRelease,
} from '../../validation/validators.ts';
import { getObject, getString } from '../../../apimachinery/field-accessors.ts';
import {
  annotations,
  dnsLabel,
  labels,
  labelSelector,
  positiveQuantity,
  subdomain,
  oneOf,
} from '../../validation/value-validators.ts';
import { wasSentEmpty } from '../../../schema/empty-collections.ts';

export const positiveStorageQuantity = positiveQuantity('must be greater than zero');

const compatibleAccessModes: FieldValidator = (value, ctx) => {
  if (!Array.isArray(value) || !value.includes('ReadWriteOncePod')) return;
  if (value.some((mode) => mode !== 'ReadWriteOncePod'))
    ctx.forbidden('', 'may not use ReadWriteOncePod with other access modes');
};

export const accessModes = allOf(
  eachItem(
    reportWithoutIndex(oneOf('ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod')),
  ),
  compatibleAccessModes,
);

export const volumeMode = ifSet(oneOf('Block', 'Filesystem'));

const dataSource = objectValidator(
  { name: mustBeNonEmpty(), kind: mustBeNonEmpty(), apiGroup: ifNonEmpty(subdomain) },
  (source, ctx) => {
    const kind = getString(source, 'kind');
    if (getString(source, 'apiGroup') === '' && kind !== 'PersistentVolumeClaim')
      ctx.invalid(
        '',
        kind,
        "must be 'PersistentVolumeClaim' when referencing the default apiGroup",
        { reads: ['apiGroup'] },
      );
  },
);

const checkSameSource: ObjectValidator = (spec, ctx) => {
  const source = getObject(spec, 'dataSource');
  const reference = getObject(spec, 'dataSourceRef');
  if (source === undefined || reference === undefined) return;
  const dataSourcePath = ctx.path('dataSource');
  if (getString(reference, 'namespace') !== '')
    ctx.invalid(
      '',
      dataSourcePath,
      'may not be specified when dataSourceRef.namespace is specified',
    );
  else if (['apiGroup', 'kind', 'name'].some((key) => source[key] !== reference[key]))
    ctx.invalid('', dataSourcePath, 'must match dataSourceRef');
};

const requestedStorage = mustBeSet(positiveStorageQuantity);

export const pvcSpec = objectValidator(
  {
    accessModes: mustBeNonEmpty('at least 1 access mode is required'),
    selector: labelSelector,
  },
  { accessModes, volumeMode },
  (spec, ctx) => {
    const requested = getObject(spec, 'resources', 'requests')?.['storage'];
    ctx.check('resources[storage]', requested, requestedStorage);
  },
  {
    storageClassName: ifNonEmpty(subdomain),
    volumeAttributesClassName: fromRelease('VolumeAttributesClass', ifNonEmpty(subdomain)),
    dataSource,
    dataSourceRef: objectValidator(dataSource, { namespace: ifNonEmpty(dnsLabel) }),
  },
  checkSameSource,
);

/** The metadata of a PVC template may contain only labels and annotations. */
export const templateMeta = objectValidator({ annotations, labels }, (meta, ctx) => {
  for (const [field, value] of Object.entries(meta))
    if (field !== 'labels' && field !== 'annotations' && value !== null && value !== '')
      ctx.forbidden(field === 'uid' ? 'uID' : field, 'cannot be set');
  for (const field of ['finalizers', 'ownerReferences'])
    if (wasSentEmpty(meta, field)) ctx.forbidden(field, 'cannot be set');
});

export const pvcTemplate = objectValidator({ metadata: templateMeta, spec: evenIfUnset(pvcSpec) });
