// Reads which Nodes a manifest asks for, and works out the labels of Nodes that would fit, so that
// provide-nodes.ts can add them. For example, `nodeSelector: { pool: gpu }` gives a Node with the
// label `pool=gpu`, but `kubernetes.io/os: Linux` is taken for a typo and gives none.
//
// The manifests have not been validated yet, so any field may have any type.
// https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { ownValue } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { meetsRequirement } from '../../../controllers/framework/reconcile/node-matching.ts';
import { closestTo } from '../../../runtime/text/suggest.ts';
import { otherPlatforms } from '../rules/installation/no-matching-node.ts';
import { correctLabelKey, type Labels } from '../rules/shared/labels.ts';
import { correctTypo } from '../../suggest-name.ts';
import { podSpecOfManifest } from '../snapshot/pods.ts';

interface Requirement {
  readonly key: string;
  readonly operator: string;
  readonly values: string[];
}

/** A Node fits a term if it meets all its requirements. */
export type Term = readonly Requirement[];

const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
export const hostnameLabel = 'kubernetes.io/hostname';

const fromLabels = (labels: Labels): Term =>
  Object.entries(labels).map(([key, value]) => ({ key, operator: 'In', values: [value] }));

const fromExpressions = (expressions: readonly JsonObject[]): Term =>
  expressions.map((expression) => ({
    key: getString(expression, 'key'),
    // The expressions of `allowedTopologies` have no operator.
    operator: getString(expression, 'operator') || 'In',
    values: [...getStrings(expression, 'values')],
  }));

const fromNodeSelector = (selector: JsonObject | undefined): Term[] =>
  getObjects(selector, 'nodeSelectorTerms').map((term) =>
    fromExpressions(getObjects(term, 'matchExpressions')),
  );

/** Returns the object's terms. A Node must fit at least one. Most kinds have no terms. */
export function nodeTermsOf(object: KubeObject): Term[] {
  switch (`${object.apiVersion}/${object.kind}`) {
    case 'v1/PersistentVolume':
      return fromNodeSelector(getObject(object, 'spec', 'nodeAffinity', 'required'));
    case 'node.k8s.io/v1/RuntimeClass':
      return [fromLabels(getStringMap(object, 'scheduling', 'nodeSelector'))];
    case 'storage.k8s.io/v1/StorageClass':
      return getObjects(object, 'allowedTopologies').map((topology) =>
        fromExpressions(getObjects(topology, 'matchLabelExpressions')),
      );
  }
  const spec = podSpecOfManifest(object);
  if (spec === undefined) return [];
  const selector = fromLabels(getStringMap(spec, 'nodeSelector'));
  const terms = fromNodeSelector(getObject(spec, 'affinity', 'nodeAffinity', requiredField));
  // A Node must fit both the nodeSelector and one affinity term, so the selector joins each term.
  return terms.length === 0 ? [selector] : terms.map((term) => [...selector, ...term]);
}

/**
 * Returns the topology keys that a Node must have as labels. Those of anti-affinity are left out,
 * because a Node without the label satisfies it.
 */
export function requiredTopologyKeysOf(object: KubeObject): string[] {
  const spec = podSpecOfManifest(object);
  const constraints = getObjects(spec, 'topologySpreadConstraints').filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule',
  );
  const terms = getObjects(spec, 'affinity', 'podAffinity', requiredField);
  return [...constraints, ...terms].map((it) => getString(it, 'topologyKey'));
}

/** Whether a Pod of the object cannot share a Node or a zone with certain other Pods. */
export const excludesPods = (object: KubeObject): boolean =>
  getObjects(podSpecOfManifest(object), 'affinity', 'podAntiAffinity', requiredField).length > 0;

const isMet = (requirement: Requirement, labels: Labels): boolean =>
  meetsRequirement(requirement, ownValue(labels, requirement.key));

export const fitsTerm = (term: Term, labels: Labels): boolean =>
  term.every((requirement) => isMet(requirement, labels));

const valuesOf = (key: string, labelSets: readonly Labels[]): string[] =>
  labelSets.flatMap((labels) => ownValue(labels, key) ?? []);

/**
 * Whether the label states a Node's operating system or architecture. `otherPlatforms` has these
 * labels for platforms such as `windows` and `arm64`.
 */
export const isPlatformLabel = (key: string): boolean => valuesOf(key, otherPlatforms).length > 0;

/** Whether a real Node could have the label. It is false for what looks like a typo. */
function isPlausible(key: string, value: string, existingNodes: readonly Labels[]): boolean {
  const existingValues = valuesOf(key, existingNodes);
  if (existingValues.includes(value)) return true;
  // The kubelet sets the platform labels to fixed names. So a value that no Node here has must be
  // that of another platform, such as `arm64`. No cluster has `Linux` or `x86_64`.
  if (isPlatformLabel(key)) return valuesOf(key, otherPlatforms).includes(value);
  const isNewKey = existingValues.length === 0;
  if (isNewKey) return !isMisspelledKey(key, value, existingNodes);
  const isMisspelledValue = correctTypo(value, existingValues) !== undefined;
  return !isMisspelledValue;
}

/**
 * Whether a key that no Node has resembles an existing one, as `kubernetes.io/zone` resembles
 * `topology.kubernetes.io/zone`.
 */
function isMisspelledKey(key: string, value: string, existingNodes: readonly Labels[]): boolean {
  const keys = existingNodes.flatMap((labels) => Object.keys(labels));
  if (correctLabelKey(key, keys) !== undefined) return true;
  // A looser resemblance is enough if the existing label also has the wanted value.
  const keysWithValue = keys.filter((other) => valuesOf(other, existingNodes).includes(value));
  return closestTo(key, keysWithValue) !== undefined;
}

/** Returns values that meet the requirement, or none for `NotIn` and `DoesNotExist`. */
function valuesThatMeet({ operator, values }: Requirement): string[] {
  switch (operator) {
    case 'In':
      return values;
    case 'Exists':
      return ['true'];
    case 'Gt':
      return [String(Number(values[0]) + 1)];
    case 'Lt':
      return [String(Number(values[0]) - 1)];
    default:
      return [];
  }
}

/**
 * Returns the values that meet a requirement, without likely typos and those that the rest of its
 * term rules out. For `pool In (a, b)` in a term that also has `pool NotIn (a)`, that leaves `b`.
 */
function usableValues(
  requirement: Requirement,
  term: Term,
  existingNodes: readonly Labels[],
): string[] {
  const { key } = requirement;
  const requirementsOfKey = term.filter((other) => other.key === key);
  return valuesThatMeet(requirement)
    .filter((value) => requirementsOfKey.every((other) => meetsRequirement(other, value)))
    .filter((value) => isPlausible(key, value, existingNodes));
}

/**
 * Returns the labels of a new Node, changed so that it fits the term, or undefined if the term has
 * a typo or contradicts itself. If a requirement allows several values, `position` (the Node's
 * index in its pool) picks one, round-robin.
 */
export function labelsThatFit(
  term: Term,
  node: { readonly labels: Labels; readonly position: number },
  existingNodes: readonly Labels[],
): Labels | undefined {
  const labels = new Map(Object.entries(node.labels));
  for (const requirement of term) {
    const { key } = requirement;
    if (meetsRequirement(requirement, labels.get(key))) continue;
    const values = usableValues(requirement, term, existingNodes);
    const value = values.length === 0 ? undefined : values[node.position % values.length];
    // Without a usable value, the label is removed. That meets `NotIn` and `DoesNotExist`. Any other
    // requirement stays unmet, so `fitsTerm` below rejects the result.
    if (value === undefined) labels.delete(key);
    else labels.set(key, value);
  }
  const result = Object.fromEntries(labels);
  return fitsTerm(term, result) ? result : undefined;
}
