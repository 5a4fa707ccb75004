// Strategy for DaemonSet.
import { equalJson } from '../../apimachinery/json/json.js';
import type { Json, KubeObject } from '../../apimachinery/kube-object.js';
import {
  column,
  integerColumn,
  labelsOf,
  selectingTemplateColumns,
  withNameAndAge,
} from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { templateDefaults } from '../core/pod/defaults.js';
import { alwaysRestarts, podTemplateSpec } from '../core/pod/template.js';
import { workloadWarnings } from '../core/pod/warnings.js';
import { dependingOn } from '../validation/union-validators.js';
import { atMostAll, countOrPercent, isNone } from '../validation/int-or-percent.js';
import { always, defaults, when, whenEmpty } from '../validation/defaults.js';
import { against, facts, immutable, required, struct } from '../validation/validators.js';
import { child } from '../validation/field-accessors.js';
import { checkCounters, withStatus } from '../validation/status.js';
import { selectsTemplate } from '../validation/template-selector.js';
import { notNegative } from '../validation/value-validators.js';

const rollingUpdate = facts(
  { maxUnavailable: [countOrPercent, atMostAll], maxSurge: [countOrPercent, atMostAll] },
  ({ maxUnavailable, maxSurge }, at) => {
    if (!isNone(maxUnavailable) && !isNone(maxSurge))
      at.invalid('maxSurge', maxSurge, 'may not be set when maxUnavailable is non-zero');
    if (isNone(maxUnavailable) && isNone(maxSurge))
      at.required('maxUnavailable', 'cannot be 0 when maxSurge is 0');
  },
);

const daemonSetSpec = facts(selectsTemplate('daemonset'), {
  template: [podTemplateSpec, alwaysRestarts('DaemonSet')],
  minReadySeconds: notNegative,
  revisionHistoryLimit: notNegative,
  updateStrategy: facts(
    dependingOn('type', { RollingUpdate: { rollingUpdate: required(rollingUpdate) } }),
  ),
});

const status = withStatus({
  currentNumberScheduled: 0,
  numberMisscheduled: 0,
  desiredNumberScheduled: 0,
  numberReady: 0,
});

/**
 * Counts changes to the Pod template. Before apps/v1 this was the field `spec.templateGeneration`.
 */
const templateCount = 'deprecated.daemonset.template.generation';

const templatesOf = ({ metadata }: KubeObject): number =>
  Math.max(1, Math.trunc(Number(metadata.annotations?.[templateCount]) || 1));

function countTemplate({ metadata }: KubeObject, count: number): void {
  metadata.annotations = { ...metadata.annotations, [templateCount]: String(count) };
}

const templateOf = (set: KubeObject): Json => child(set, 'spec')?.['template'] ?? null;

export const daemonSet: Kind = {
  shortNames: ['ds'],
  categories: ['all'],
  hasGeneration: true,
  columns: withNameAndAge(
    integerColumn('Desired', 'Nodes that should run the pod.', 'status.desiredNumberScheduled'),
    integerColumn('Current', 'Nodes that run the pod.', 'status.currentNumberScheduled'),
    integerColumn('Ready', 'Nodes whose pod is ready.', 'status.numberReady'),
    integerColumn(
      'Up-to-date',
      'Nodes with the current template.',
      'status.updatedNumberScheduled',
    ),
    integerColumn(
      'Available',
      'Nodes whose pod has been ready for minReadySeconds.',
      'status.numberAvailable',
    ),
    column(
      'Node Selector',
      'Node selector of the pod template.',
      labelsOf('spec.template.spec.nodeSelector'),
    ),
    ...selectingTemplateColumns,
  ),

  applyDefaults: defaults({
    spec: always({
      template: templateDefaults,
      updateStrategy: always({
        type: whenEmpty('RollingUpdate'),
        rollingUpdate: when(
          ({ type }) => type === 'RollingUpdate',
          always({ maxUnavailable: 1, maxSurge: 0 }),
        ),
      }),
      revisionHistoryLimit: 10,
    }),
  }),
  prepareForCreate: (set, context) => {
    status.prepareForCreate?.(set, context);
    countTemplate(set, templatesOf(set));
  },
  prepareForUpdate: (next, old, context) => {
    status.prepareForUpdate?.(next, old, context);
    const isChanged = !equalJson(templateOf(next), templateOf(old));
    countTemplate(next, templatesOf(old) + (isChanged ? 1 : 0));
  },
  prepareForStatusUpdate: (next, old) => {
    countTemplate(next, templatesOf(old));
  },
  validate: against({ spec: struct(daemonSetSpec) }),
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: checkCounters([
    'currentNumberScheduled',
    'numberMisscheduled',
    'desiredNumberScheduled',
    'numberReady',
    'observedGeneration',
    'updatedNumberScheduled',
    'numberAvailable',
    'numberUnavailable',
    'collisionCount',
  ]),
  warnings: workloadWarnings,
};
