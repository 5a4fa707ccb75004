// Strategy for PodDisruptionBudget, which may set `minAvailable` or `maxUnavailable` but not both.
import { atMostAll, countOrPercent } from '../validation/int-or-percent.js';
import { column, integerColumn, textOf, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, facts } from '../validation/validators.js';
import { isSet } from '../validation/field-accessors.js';
import { checkConditions } from '../validation/meta-conditions.js';
import { checkCounters, withStatus } from '../validation/status.js';
import { labelSelector } from '../validation/value-validators.js';

const amount = [countOrPercent, atMostAll];

const spec = facts(
  (spec, at) => {
    if (isSet(spec, 'minAvailable') && isSet(spec, 'maxUnavailable'))
      at.invalid('', spec, 'minAvailable and maxUnavailable cannot be both set');
  },
  { minAvailable: amount, maxUnavailable: amount, selector: labelSelector },
);

const counters = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'];
const counterErrors = checkCounters(counters);

export const podDisruptionBudget: Kind = {
  shortNames: ['pdb'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Min Available', 'Pods that must stay available.', textOf('spec.minAvailable', 'N/A')),
    column(
      'Max Unavailable',
      'Pods that may be unavailable.',
      textOf('spec.maxUnavailable', 'N/A'),
    ),
    integerColumn(
      'Allowed Disruptions',
      'Pods that may be disrupted now.',
      'status.disruptionsAllowed',
    ),
  ),

  name: 'path-segment',
  ...withStatus(Object.fromEntries(counters.map((key) => [key, 0]))),
  validate: against({ spec }),
  validateStatusUpdate: (budget, old) => [
    ...checkConditions(budget),
    ...counterErrors(budget, old),
  ],
  allowUnconditionalUpdate: false,
};
