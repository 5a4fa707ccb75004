// Converts PodDisruptionBudgets that old clusters stored as policy/v1beta1. An empty selector
// selects no Pods in v1beta1, and all Pods in v1. kube-apiserver expresses the meaning of the other
// version with a label that no Pod has.
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { asStringMap, getObjects } from '../../apimachinery/field-accessors.js';

const key = 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match';

/** Converts the selector in place. */
export function budgetFromV1beta1(budget: KubeObject): KubeObject {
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
