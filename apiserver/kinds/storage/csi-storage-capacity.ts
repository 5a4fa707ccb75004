// Strategy for CSIStorageCapacity, the capacity of a StorageClass in one topology segment.
import { getObject } from '../../apimachinery/field-accessors.ts';
import type { Kind } from '../kind.ts';
import { defaults } from '../validation/defaults.ts';
import { nodeLabelSelectorWarnings } from '../validation/deprecation-warnings.ts';
import { createValidator, objectValidator, immutable } from '../validation/validators.ts';
import { canonicalQuantity } from '../validation/quantities.ts';
import { labelSelector, quantityNotNegative, subdomain } from '../validation/value-validators.ts';

const capacity = objectValidator({
  storageClassName: subdomain,
  nodeTopology: labelSelector,
  capacity: quantityNotNegative,
});

export const csiStorageCapacity: Kind = {
  applyDefaults: defaults({ capacity: canonicalQuantity, maximumVolumeSize: canonicalQuantity }),
  validate: createValidator(capacity),
  validateUpdate: immutable('nodeTopology', 'storageClassName'),
  warnings: (object) =>
    nodeLabelSelectorWarnings(getObject(object, 'nodeTopology'), 'nodeTopology'),
  allowUnconditionalUpdate: false,
};
