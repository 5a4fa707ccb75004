// Implements `matchLabelKeys` and `mismatchLabelKeys` (KEP-3243, KEP-3633). On create, the Pod's
// label values are merged into the selectors, so that consumers only need to read the selector.
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import {
  getObject,
  getObjects,
  getStringMap,
  getStrings,
} from '../../../apimachinery/field-accessors.js';

const affinityLists = [
  'requiredDuringSchedulingIgnoredDuringExecution',
  'preferredDuringSchedulingIgnoredDuringExecution',
];

export function mergeLabelKeys(pod: JsonObject): void {
  const spec = getObject(pod, 'spec');
  const affinity = getObject(spec, 'affinity');
  const constraints = getObjects(spec, 'topologySpreadConstraints');
  if (affinity === undefined && constraints.length === 0) return;
  const labels = getStringMap(pod, 'metadata', 'labels');
  for (const kind of ['podAffinity', 'podAntiAffinity'])
    for (const list of affinityLists)
      for (const term of getObjects(affinity, kind, list)) {
        const affinityTerm = getObject(term, 'podAffinityTerm') ?? term;
        addExpressions(affinityTerm, 'matchLabelKeys', 'In', labels);
        addExpressions(affinityTerm, 'mismatchLabelKeys', 'NotIn', labels);
      }
  for (const constraint of constraints) addExpressions(constraint, 'matchLabelKeys', 'In', labels);
}

function addExpressions(
  term: JsonObject,
  keysField: string,
  operator: 'In' | 'NotIn',
  labels: Readonly<Record<string, string>>,
): void {
  const keys = getStrings(term, keysField);
  const selector = getObject(term, 'labelSelector');
  if (keys.length === 0 || selector === undefined) return;
  const added: Json[] = keys
    .filter((key) => Object.hasOwn(labels, key))
    .map((key) => ({ key, operator, values: [labels[key] ?? ''] }));
  if (added.length === 0) return;
  const current = selector['matchExpressions'];
  selector['matchExpressions'] = [...(Array.isArray(current) ? current : []), ...added];
}
