// Strategy for Deployment.
import {
  column,
  numberCell,
  podTemplateColumns,
  readyReplicasCell,
  selectorCell,
  withNameAndAge,
} from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { templateDefaults } from '../core/pod/defaults.ts';
import { longRunningTemplate, podTemplateSpec } from '../core/pod/template.ts';
import { workloadWarnings } from '../core/pod/warnings.ts';
import { dependingOn, noneOf } from '../validation/union-validators.ts';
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
  evenIfUnset,
} from '../validation/validators.ts';
import { getInt, getOptionalInt } from '../../apimachinery/field-accessors.ts';
import {
  availableBoundedByReady,
  statusCountersValidator,
  boundedByReplicas,
  withStatus,
} from '../validation/status.ts';
import { selectsTemplate } from '../validation/template-selector.ts';
import { notNegative } from '../validation/value-validators.ts';

const rollingUpdate = objectValidator(
  { maxUnavailable: intOrPercent, maxSurge: intOrPercent },
  ({ maxUnavailable, maxSurge }, ctx) => {
    if (isZeroIntOrPercent(maxUnavailable) && isZeroIntOrPercent(maxSurge))
      ctx.invalid('maxUnavailable', maxUnavailable ?? 0, 'may not be 0 when `maxSurge` is 0', {
        reads: ['maxSurge'],
      });
  },
  { maxUnavailable: atMost100Percent },
);

const strategy = objectValidator(
  dependingOn('type', {
    Recreate: noneOf(['rollingUpdate'], "may not be specified when strategy `type` is 'Recreate'"),
    RollingUpdate: { rollingUpdate },
    otherwise: (strategy, ctx) => {
      ctx.unsupported('', strategy, ['Recreate', 'RollingUpdate']);
    },
  }),
);

const deploymentSpec = objectValidator(
  { replicas: notNegative },
  selectsTemplate('deployment'),
  {
    // kube-apiserver's message also says "ReplicaSet" for a Deployment.
    template: [podTemplateSpec, longRunningTemplate('ReplicaSet')],
    strategy,
    minReadySeconds: notNegative,
    revisionHistoryLimit: notNegative,
    progressDeadlineSeconds: notNegative,
  },
  (spec, ctx) => {
    const deadline = getOptionalInt(spec, 'progressDeadlineSeconds');
    if (deadline !== undefined && deadline <= getInt(spec, 'minReadySeconds'))
      ctx.invalid('progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds');
  },
);

export const deployment: Kind = {
  shortNames: ['deploy'],
  categories: ['all'],
  hasGeneration: true,
  generationIncludes: 'annotations',
  columns: withNameAndAge(
    column('Ready', 'Ready pods out of the desired number.', readyReplicasCell),
    column(
      'Up-to-date',
      'Pods made from the current template.',
      numberCell('status.updatedReplicas'),
    ),
    column(
      'Available',
      'Pods that have been ready for minReadySeconds.',
      numberCell('status.availableReplicas'),
    ),
    ...podTemplateColumns(['spec', 'template'], selectorCell('spec.selector', '')),
  ),

  applyDefaults: defaults({
    spec: defaultObject({
      template: templateDefaults,
      replicas: 1,
      strategy: defaultObject({
        type: whenEmpty('RollingUpdate'),
        rollingUpdate: defaultIf(
          ({ type }) => type === 'RollingUpdate',
          defaultObject({ maxUnavailable: '25%', maxSurge: '25%' }),
        ),
      }),
      revisionHistoryLimit: 10,
      progressDeadlineSeconds: 600,
    }),
  }),
  ...withStatus(),
  validate: createValidator({ spec: evenIfUnset(deploymentSpec) }),
  // The selector is immutable in apps/v1, because a change would orphan the existing ReplicaSets.
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: statusCountersValidator(
    [
      'observedGeneration',
      'replicas',
      'updatedReplicas',
      'readyReplicas',
      'availableReplicas',
      'unavailableReplicas',
      'terminatingReplicas',
      'collisionCount',
    ],
    [
      ...boundedByReplicas('updatedReplicas', 'readyReplicas', 'availableReplicas'),
      availableBoundedByReady('cannot be greater than readyReplicas'),
    ],
  ),
  warnings: workloadWarnings,
  checksNameOn: ['create'],
};
