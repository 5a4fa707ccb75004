// Strategy for ReplicaSet.
import { replicaColumns, workloadWideColumns } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { preservingSubMilliQuantities } from './legacy-replica-set-quantities.ts';
import { templateDefaults } from '../core/pod/defaults.ts';
import { longRunningTemplate, podTemplateSpec } from '../core/pod/template.ts';
import { workloadWarnings } from '../core/pod/warnings.ts';
import { defaultObject, defaults } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  immutable,
  evenIfUnset,
} from '../validation/validators.ts';
import {
  availableBoundedByReady,
  statusCountersValidator,
  boundedByReplicas,
  withStatus,
} from '../validation/status.ts';
import { selectsTemplate } from '../validation/template-selector.ts';
import { notNegative } from '../validation/value-validators.ts';

const replicaSetSpec = objectValidator(
  { replicas: notNegative, minReadySeconds: notNegative },
  // kube-apiserver's message also says "deployment" for a ReplicaSet.
  selectsTemplate('deployment'),
  { template: [podTemplateSpec, longRunningTemplate('ReplicaSet')] },
);

const replicaCounters = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'observedGeneration',
  'terminatingReplicas',
];

export const validateReplicaStatus = statusCountersValidator(replicaCounters, [
  ...boundedByReplicas('fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'),
  availableBoundedByReady('cannot be greater than readyReplicas'),
]);

export const replicaSet: Kind = {
  shortNames: ['rs'],
  categories: ['all'],
  hasGeneration: true,
  columns: [...replicaColumns, ...workloadWideColumns],
  selectableFields: { 'status.replicas': { whenUnset: '0' } },

  applyDefaults: preservingSubMilliQuantities(
    defaults({ spec: defaultObject({ replicas: 1, template: templateDefaults }) }),
  ),
  ...withStatus({ replicas: 0 }),
  validate: createValidator({ spec: evenIfUnset(replicaSetSpec) }),
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: validateReplicaStatus,
  warnings: workloadWarnings,
  checksNameOn: ['create'],
};
