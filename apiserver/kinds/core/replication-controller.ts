// Strategy for ReplicationController. Its selector is a plain label map, not a LabelSelector.
import { labelsCell, podTemplateColumns, replicaColumns } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaultLabelsFromTemplate, templateDefaults, templateLabels } from './pod/defaults.ts';
import { longRunningTemplate, podTemplateSpec } from './pod/template.ts';
import { workloadWarnings } from './pod/warnings.ts';
import { validateReplicaStatus } from '../apps/replica-set.ts';
import { defaultObject, defaults } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  ifSet,
  type ObjectValidator,
  evenIfUnset,
} from '../validation/validators.ts';
import { isEmpty, isSet, getStringMap } from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { checkSelectorMatchesTemplate } from '../validation/template-selector.ts';
import { notNegative } from '../validation/value-validators.ts';

const checkSelector: ObjectValidator = (spec, ctx) => {
  const matchLabels = getStringMap(spec, 'selector');
  if (isSet(spec, 'template') && Object.keys(matchLabels).length > 0)
    checkSelectorMatchesTemplate({ ...spec, selector: { matchLabels } }, ctx);
};

const controllerSpec = objectValidator(
  { minReadySeconds: notNegative, replicas: notNegative },
  (spec, ctx) => {
    if (isEmpty(spec['selector'])) ctx.required('selector');
  },
  checkSelector,
  { template: [podTemplateSpec, ifSet(longRunningTemplate('ReplicationController'))] },
);

export const replicationController: Kind = {
  shortNames: ['rc'],
  categories: ['all'],
  hasGeneration: true,
  // Pods are orphaned by default. The empty string means that no warning is returned.
  orphansByDefault: {},
  kubernetesPath: 'controllers',
  columns: [
    ...replicaColumns,
    ...podTemplateColumns(['spec', 'template'], labelsCell('spec.selector')),
  ],
  selectableFields: { 'status.replicas': { whenUnset: '0' } },

  applyDefaults: defaults(defaultLabelsFromTemplate, {
    spec: defaultObject({
      selector: (selector, { template }) =>
        isEmpty(selector) ? (templateLabels(template) ?? selector) : selector,
      replicas: 1,
      template: templateDefaults,
    }),
  }),
  ...withStatus({ replicas: 0 }),
  validate: createValidator({ spec: evenIfUnset(controllerSpec) }),
  validateStatusUpdate: validateReplicaStatus,
  // For an update, kube-apiserver warns about the template that is being replaced.
  warnings: (object, old, release) =>
    old === undefined
      ? workloadWarnings(object, old, release)
      : workloadWarnings(old, object, release),
};
