// Strategy for ReplicationController. Its selector is a plain label map, not a LabelSelector.
import { labelsOf, podTemplateColumns, replicaColumns } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { labelAsTemplate, templateDefaults, templateLabels } from './pod/defaults.js';
import { alwaysRestarts, podTemplateSpec } from './pod/template.js';
import { workloadWarnings } from './pod/warnings.js';
import { checkReplicaStatus } from '../apps/replica-set.js';
import { always, defaults } from '../validation/defaults.js';
import { against, facts, given, type Rule, struct } from '../validation/validators.js';
import { isEmpty, isSet, textMap } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { checkMatches } from '../validation/template-selector.js';
import { notNegative } from '../validation/value-validators.js';

const checkSelects: Rule = (spec, at) => {
  const matchLabels = textMap(spec, 'selector');
  if (isSet(spec, 'template') && Object.keys(matchLabels).length > 0)
    checkMatches({ ...spec, selector: { matchLabels } }, at);
};

const controllerSpec = facts(
  { minReadySeconds: notNegative, replicas: notNegative },
  (spec, at) => {
    if (isEmpty(spec['selector'])) at.required('selector');
  },
  checkSelects,
  { template: [podTemplateSpec, given(alwaysRestarts('ReplicationController'))] },
);

export const replicationController: Kind = {
  shortNames: ['rc'],
  categories: ['all'],
  hasGeneration: true,
  orphansByDefault: '',
  kubernetesPath: 'controllers',
  columns: [
    ...replicaColumns,
    ...podTemplateColumns(['spec', 'template'], labelsOf('spec.selector')),
  ],
  selectableFields: { 'status.replicas': '0' },

  applyDefaults: defaults(labelAsTemplate, {
    spec: always({
      selector: (selector, { template }) =>
        isEmpty(selector) ? (templateLabels(template) ?? selector) : selector,
      replicas: 1,
      template: templateDefaults,
    }),
  }),
  ...withStatus({ replicas: 0 }),
  validate: against({ spec: struct(controllerSpec) }),
  validateStatusUpdate: checkReplicaStatus,
  warnings: workloadWarnings,
};
