// Strategy for DaemonSet.
import { parseInt64 } from '../../apimachinery/int64.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import type { Json, KubeObject } from '../../apimachinery/kube-object.ts';
import {
  column,
  integerColumn,
  labelsCell,
  workloadWideColumns,
  withNameAndAge,
} from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { templateDefaults } from '../core/pod/defaults.ts';
import { longRunningTemplate, podTemplateSpec } from '../core/pod/template.ts';
import { workloadWarnings } from '../core/pod/warnings.ts';
import { dependingOn } from '../validation/union-validators.ts';
import {
  atMost100Percent,
  intOrPercent,
  isZeroIntOrPercent,
} from '../validation/int-or-percent.ts';
import { defaultObject, defaults, defaultIf, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  immutable,
  mustBeNonEmpty,
  evenIfUnset,
} from '../validation/validators.ts';
import { getObject } from '../../apimachinery/field-accessors.ts';
import { statusCountersValidator, withStatus } from '../validation/status.ts';
import { selectsTemplate } from '../validation/template-selector.ts';
import { notNegative } from '../validation/value-validators.ts';

const rollingUpdate = objectValidator(
  { maxUnavailable: [intOrPercent, atMost100Percent], maxSurge: [intOrPercent, atMost100Percent] },
  ({ maxUnavailable, maxSurge }, ctx) => {
    if (!isZeroIntOrPercent(maxUnavailable) && !isZeroIntOrPercent(maxSurge))
      ctx.invalid('maxSurge', maxSurge, 'may not be set when maxUnavailable is non-zero', {
        reads: ['maxUnavailable'],
      });
    if (isZeroIntOrPercent(maxUnavailable) && isZeroIntOrPercent(maxSurge))
      ctx.required('maxUnavailable', 'cannot be 0 when maxSurge is 0');
  },
);

const daemonSetSpec = objectValidator(selectsTemplate('daemonset'), {
  template: [podTemplateSpec, longRunningTemplate('DaemonSet')],
  minReadySeconds: notNegative,
  revisionHistoryLimit: notNegative,
  updateStrategy: objectValidator(
    dependingOn('type', {
      RollingUpdate: { rollingUpdate: mustBeNonEmpty(rollingUpdate) },
      OnDelete: {},
      otherwise: (strategy, ctx) => {
        ctx.unsupported('', strategy, ['RollingUpdate', 'OnDelete']);
      },
    }),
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
const templateGenerationAnnotation = 'deprecated.daemonset.template.generation';

function getTemplateGeneration({ metadata }: KubeObject): bigint {
  const generation = parseInt64(metadata.annotations?.[templateGenerationAnnotation]) ?? 1n;
  return generation < 1n ? 1n : generation;
}

function setTemplateGeneration({ metadata }: KubeObject, generation: bigint): void {
  metadata.annotations = {
    ...metadata.annotations,
    [templateGenerationAnnotation]: String(generation),
  };
}

const getTemplate = (object: KubeObject): Json => getObject(object, 'spec')?.['template'] ?? null;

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
      labelsCell('spec.template.spec.nodeSelector'),
    ),
    ...workloadWideColumns,
  ),

  applyDefaults: defaults({
    spec: defaultObject({
      template: templateDefaults,
      updateStrategy: defaultObject(
        {
          type: whenEmpty('RollingUpdate'),
          rollingUpdate: defaultIf(
            ({ type }) => type === 'RollingUpdate',
            defaultObject({ maxUnavailable: 1, maxSurge: 0 }),
          ),
        },
        { rollingUpdate: defaults({ maxUnavailable: 0, maxSurge: 0 }) },
      ),
      revisionHistoryLimit: 10,
    }),
  }),
  prepareForCreate: (object, context) => {
    status.prepareForCreate?.(object, context);
    setTemplateGeneration(object, getTemplateGeneration(object));
  },
  prepareForUpdate: (next, old, context) => {
    status.prepareForUpdate?.(next, old, context);
    const isChanged = !equalJson(getTemplate(next), getTemplate(old));
    setTemplateGeneration(next, getTemplateGeneration(old) + (isChanged ? 1n : 0n));
  },
  prepareForStatusUpdate: (next, old) => {
    setTemplateGeneration(next, getTemplateGeneration(old));
  },
  validate: createValidator({ spec: evenIfUnset(daemonSetSpec) }),
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: statusCountersValidator([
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
  checksNameOn: ['create'],
};
