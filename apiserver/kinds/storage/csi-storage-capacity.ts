// Strategy for CSIStorageCapacity, the capacity of a StorageClass in one topology segment.
import type { Kind } from '../kind.js';
import { defaults } from '../validation/defaults.js';
import { against, facts, immutable } from '../validation/validators.js';
import { canonical } from '../validation/quantities.js';
import { labelSelector, quantityNotNegative, subdomain } from '../validation/value-validators.js';

const capacity = facts({
  storageClassName: subdomain,
  nodeTopology: labelSelector,
  capacity: quantityNotNegative,
  maximumVolumeSize: quantityNotNegative,
});

export const csiStorageCapacity: Kind = {
  applyDefaults: defaults({ capacity: canonical, maximumVolumeSize: canonical }),
  validate: against(capacity),
  validateUpdate: immutable('nodeTopology', 'storageClassName'),
  allowUnconditionalUpdate: false,
};
