// Validates a PersistentVolumeClaimSpec, in a PVC or in a template (an ephemeral volume or a
// StatefulSet).
import {
  type Fact,
  facts,
  optional,
  present,
  required,
  type Rule,
  struct,
} from '../../validation/validators.js';
import { child, text } from '../../validation/field-accessors.js';
import {
  annotations,
  dnsLabel,
  forbidden,
  labels,
  labelSelector,
  positiveQuantity,
  subdomain,
} from '../../validation/value-validators.js';

export const positiveAmount = positiveQuantity('must be greater than zero');

export const compatibleModes: Fact = (value, at) => {
  if (!Array.isArray(value) || !value.includes('ReadWriteOncePod')) return;
  if (value.some((mode) => mode !== 'ReadWriteOncePod'))
    at.forbidden('', 'may not use ReadWriteOncePod with other access modes');
};

const dataSource = facts(
  { name: required(), kind: required(), apiGroup: optional(subdomain) },
  (source, at) => {
    const kind = text(source, 'kind');
    if (text(source, 'apiGroup') === '' && kind !== 'PersistentVolumeClaim')
      at.invalid('', kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  },
);

const checkSameSource: Rule = (spec, at) => {
  const source = child(spec, 'dataSource');
  const reference = child(spec, 'dataSourceRef');
  if (source === undefined || reference === undefined) return;
  const shown = at.path('dataSource');
  if (text(reference, 'namespace') !== '')
    at.invalid('', shown, 'may not be specified when dataSourceRef.namespace is specified');
  else if (['apiGroup', 'kind', 'name'].some((key) => source[key] !== reference[key]))
    at.invalid('', shown, 'must match dataSourceRef');
};

const requestedAmount = present(positiveAmount);

export const claimSpec = facts(
  {
    accessModes: required('at least 1 access mode is required'),
    selector: labelSelector,
  },
  { accessModes: compatibleModes },
  (spec, at) => {
    const requested = child(spec, 'resources', 'requests')?.['storage'];
    at.check('resources[storage]', requested, requestedAmount);
  },
  {
    storageClassName: optional(subdomain),
    volumeAttributesClassName: optional(subdomain),
    dataSource,
    dataSourceRef: facts(dataSource, { namespace: optional(dnsLabel) }),
  },
  checkSameSource,
);

/** The metadata of a PVC template may contain only labels and annotations. */
const templateMeta = facts({ annotations, labels }, (meta, at) => {
  for (const [field, value] of Object.entries(meta))
    if (field !== 'labels' && field !== 'annotations' && value !== null && value !== '')
      at.check(field, meta[field], forbidden('cannot be set'));
});

export const claimTemplate = facts({ metadata: templateMeta, spec: struct(claimSpec) });
