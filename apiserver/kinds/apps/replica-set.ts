// Strategy for ReplicaSet.
import { replicaColumns, selectingTemplateColumns } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { keepingAmounts } from './legacy-replica-set-quantities.js';
import { templateDefaults } from '../core/pod/defaults.js';
import { alwaysRestarts, podTemplateSpec } from '../core/pod/template.js';
import { workloadWarnings } from '../core/pod/warnings.js';
import { always, defaults } from '../validation/defaults.js';
import { against, facts, immutable, struct } from '../validation/validators.js';
import { availableAreReady, checkCounters, ofReplicas, withStatus } from '../validation/status.js';
import { selectsTemplate } from '../validation/template-selector.js';
import { notNegative } from '../validation/value-validators.js';

const replicaSetSpec = facts(
  { replicas: notNegative, minReadySeconds: notNegative },
  // kube-apiserver's message also says "deployment" for a ReplicaSet.
  selectsTemplate('deployment'),
  { template: [podTemplateSpec, alwaysRestarts('ReplicaSet')] },
);

const replicaCounters = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'observedGeneration',
  'terminatingReplicas',
];

export const checkReplicaStatus = checkCounters(replicaCounters, [
  ...ofReplicas('fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'),
  availableAreReady('cannot be greater than readyReplicas'),
]);

export const replicaSet: Kind = {
  shortNames: ['rs'],
  categories: ['all'],
  hasGeneration: true,
  columns: [...replicaColumns, ...selectingTemplateColumns],
  selectableFields: { 'status.replicas': '0' },

  applyDefaults: keepingAmounts(
    defaults({ spec: always({ replicas: 1, template: templateDefaults }) }),
  ),
  ...withStatus({ replicas: 0 }),
  validate: against({ spec: struct(replicaSetSpec) }),
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: checkReplicaStatus,
  warnings: workloadWarnings,
};
