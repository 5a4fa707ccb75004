// Decides whether a Pod may run on a Node, by node affinity and by taints and tolerations.
import { parseInt64 } from '../../../apiserver/apimachinery/int64.ts';
import type { CoreV1 } from '../../../schemas/built-in-types.js';
import { ownValue } from '../../../apiserver/apimachinery/json/json.ts';
import type { Node } from '../../../apiserver/kinds/objects.ts';

type PodSpec = CoreV1.PodSpec;
type Taint = CoreV1.Taint;

export function meetsRequirement(
  { operator, values = [] }: CoreV1.NodeSelectorRequirement,
  value?: string,
): boolean {
  if (value === undefined) return operator === 'NotIn' || operator === 'DoesNotExist';
  switch (operator) {
    case 'In':
      return values.includes(value);
    case 'NotIn':
      return !values.includes(value);
    case 'Gt':
      return isLess(values[0], value);
    case 'Lt':
      return isLess(value, values[0]);
    default:
      return operator === 'Exists';
  }
}

/** Returns false unless both strings are int64 values. */
function isLess(left: string | undefined, right: string | undefined): boolean {
  const [a, b] = [parseInt64(left), parseInt64(right)];
  return a !== undefined && b !== undefined && a < b;
}

/** An empty term matches no Node. The only field that a term can select is `metadata.name`. */
export const matchesNodeSelectorTerm = (
  { matchExpressions = [], matchFields = [] }: CoreV1.NodeSelectorTerm,
  { metadata: { name, labels = {} } }: Node,
): boolean =>
  matchExpressions.length + matchFields.length > 0 &&
  matchFields.every((requirement) => meetsRequirement(requirement, name)) &&
  matchExpressions.every((requirement) =>
    meetsRequirement(requirement, ownValue(labels, requirement.key)),
  );

export const matchesNodeSelector = (selector: CoreV1.NodeSelector, node: Node): boolean =>
  selector.nodeSelectorTerms.some((term) => matchesNodeSelectorTerm(term, node));

/** Checks `nodeSelector` and the required node affinity. */
export function matchesNodeAffinity({ nodeSelector = {}, affinity }: PodSpec, node: Node): boolean {
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return (
    Object.entries(nodeSelector).every(([key, value]) => node.metadata.labels?.[key] === value) &&
    (required === undefined || matchesNodeSelector(required, node))
  );
}

export const tolerates = (
  { key = '', operator, value = '', effect = '' }: CoreV1.Toleration,
  taint: Taint,
): boolean =>
  (effect === '' || effect === taint.effect) &&
  (key === '' || key === taint.key) &&
  (operator === 'Exists' || value === (taint.value ?? ''));

export const isTolerated = (taint: Taint, { tolerations = [] }: PodSpec): boolean =>
  tolerations.some((toleration) => tolerates(toleration, taint));

/** Returns the first NoSchedule or NoExecute taint that the Pod does not tolerate. */
export const findUntoleratedTaint = (spec: PodSpec, node: Node): Taint | undefined =>
  node.spec.taints?.find(
    (taint) => taint.effect !== 'PreferNoSchedule' && !isTolerated(taint, spec),
  );
