// Strategy for Deployment.
import {
  column,
  numberOf,
  podTemplateColumns,
  readyOfWanted,
  selectorOf,
  withNameAndAge,
} from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { templateDefaults } from '../core/pod/defaults.js';
import { alwaysRestarts, podTemplateSpec } from '../core/pod/template.js';
import { workloadWarnings } from '../core/pod/warnings.js';
import { dependingOn, noneOf } from '../validation/union-validators.js';
import { atMostAll, countOrPercent, isNone } from '../validation/int-or-percent.js';
import { always, defaults, when, whenEmpty } from '../validation/defaults.js';
import { against, facts, immutable, struct } from '../validation/validators.js';
import { integer, optionalInteger } from '../validation/field-accessors.js';
import { availableAreReady, checkCounters, ofReplicas, withStatus } from '../validation/status.js';
import { selectsTemplate } from '../validation/template-selector.js';
import { notNegative } from '../validation/value-validators.js';

const rollingUpdate = facts(
  { maxUnavailable: countOrPercent, maxSurge: countOrPercent },
  ({ maxUnavailable, maxSurge }, at) => {
    if (isNone(maxUnavailable) && isNone(maxSurge))
      at.invalid('maxUnavailable', maxUnavailable ?? 0, 'may not be 0 when `maxSurge` is 0');
  },
  { maxUnavailable: atMostAll },
);

const strategy = facts(
  dependingOn('type', {
    Recreate: noneOf(['rollingUpdate'], "may not be specified when strategy `type` is 'Recreate'"),
    otherwise: { rollingUpdate },
  }),
);

const deploymentSpec = facts(
  { replicas: notNegative },
  selectsTemplate('deployment'),
  {
    template: [podTemplateSpec, alwaysRestarts('ReplicaSet')],
    strategy,
    minReadySeconds: notNegative,
    revisionHistoryLimit: notNegative,
    progressDeadlineSeconds: notNegative,
  },
  (spec, at) => {
    const deadline = optionalInteger(spec, 'progressDeadlineSeconds');
    if (deadline !== undefined && deadline <= integer(spec, 'minReadySeconds'))
      at.invalid('progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds');
  },
);

export const deployment: Kind = {
  shortNames: ['deploy'],
  categories: ['all'],
  hasGeneration: true,
  countsMetadata: 'annotations',
  columns: withNameAndAge(
    column('Ready', 'Ready pods out of the desired number.', readyOfWanted),
    column(
      'Up-to-date',
      'Pods made from the current template.',
      numberOf('status.updatedReplicas'),
    ),
    column(
      'Available',
      'Pods that have been ready for minReadySeconds.',
      numberOf('status.availableReplicas'),
    ),
    ...podTemplateColumns(['spec', 'template'], selectorOf('spec.selector', '')),
  ),

  applyDefaults: defaults({
    spec: always({
      template: templateDefaults,
      replicas: 1,
      strategy: always({
        type: whenEmpty('RollingUpdate'),
        rollingUpdate: when(
          ({ type }) => type === 'RollingUpdate',
          always({ maxUnavailable: '25%', maxSurge: '25%' }),
        ),
      }),
      revisionHistoryLimit: 10,
      progressDeadlineSeconds: 600,
    }),
  }),
  ...withStatus(),
  validate: against({ spec: struct(deploymentSpec) }),
  // The selector is immutable in apps/v1, because a change would orphan the existing ReplicaSets.
  validateUpdate: immutable('spec.selector'),
  validateStatusUpdate: checkCounters(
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
      ...ofReplicas('updatedReplicas', 'readyReplicas', 'availableReplicas'),
      availableAreReady('cannot be greater than readyReplicas'),
    ],
  ),
  warnings: workloadWarnings,
};
