// Strategy for PodDisruptionBudget, which may set `minAvailable` or `maxUnavailable` but not both.
import { atMost100Percent, intOrPercent } from '../validation/int-or-percent.ts';
import { column, integerColumn, stringCell, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { createValidator, objectValidator } from '../validation/validators.ts';
import { isSet, asStringMap, getObjects } from '../../apimachinery/field-accessors.ts';
import { validateStatusConditions } from '../validation/meta-conditions.ts';
import { statusCountersValidator, withStatus } from '../validation/status.ts';
import { labelSelector } from '../validation/value-validators.ts';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';

// Converts PodDisruptionBudgets that old clusters stored as policy/v1beta1. An empty selector
// selects no Pods in v1beta1, and all Pods in v1. kube-apiserver expresses the meaning of the other
// version with a label that no Pod has.

const key = 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match';

/** Converts the selector in place. */
function budgetFromV1beta1(budget: KubeObject): KubeObject {
  const { apiVersion, spec } = budget;
  if (apiVersion !== 'policy/v1beta1' || !isJsonObject(spec)) return budget;
  const { selector } = spec;
  if (!isJsonObject(selector) || Object.keys(asStringMap(selector['matchLabels'])).length > 0)
    return budget;
  const [first, second] = getObjects(selector, 'matchExpressions');
  if (first === undefined) spec['selector'] = { matchExpressions: [{ key, operator: 'Exists' }] };
  else if (second === undefined && first['key'] === key && first['operator'] === 'DoesNotExist')
    spec['selector'] = {};
  return budget;
}

const podCount = [intOrPercent, atMost100Percent];

const spec = objectValidator(
  (spec, ctx) => {
    if (isSet(spec, 'minAvailable') && isSet(spec, 'maxUnavailable'))
      ctx.invalid('', spec, 'minAvailable and maxUnavailable cannot be both set');
  },
  { minAvailable: podCount, maxUnavailable: podCount, selector: labelSelector },
);

const counters = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'];
const validateCounters = statusCountersValidator(counters);

export const podDisruptionBudget: Kind = {
  upgrade: budgetFromV1beta1,
  shortNames: ['pdb'],
  hasGeneration: true,
  columns: withNameAndAge(
    column(
      'Min Available',
      'Pods that must stay available.',
      stringCell('spec.minAvailable', 'N/A'),
    ),
    column(
      'Max Unavailable',
      'Pods that may be unavailable.',
      stringCell('spec.maxUnavailable', 'N/A'),
    ),
    integerColumn(
      'Allowed Disruptions',
      'Pods that may be disrupted now.',
      'status.disruptionsAllowed',
    ),
  ),

  nameFormat: 'path-segment',
  ...withStatus(Object.fromEntries(counters.map((key) => [key, 0]))),
  validate: createValidator({ spec }),
  validateStatusUpdate: (budget, old, release) => [
    ...validateStatusConditions(budget, old, release),
    ...validateCounters(budget, old, release),
  ],
  allowUnconditionalUpdate: false,
  checksFinalizerNamesOn: [],
};
