// Lists and applies the label selectors of Services, PodDisruptionBudgets, NetworkPolicies, Pod
// affinity and topology spread constraints.
// https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors
import {
  getObject,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.ts';
import { objectsInSpec } from '../../../live/known-projects.ts';
import { affinityTermsOf } from '../../snapshot/pods.ts';
import { labelOf, type AnyObject, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import { describeDifference, type NearMiss } from './labels.ts';

export interface PodSelector {
  readonly selector: JsonObject | undefined;
  /** Names the selector in a message, such as `podSelector`. */
  readonly field: string;
  /** Whether the selector may be meant for Pods that something else installs. */
  readonly isPeer?: boolean;
  /** The ports that the selected Pods must have, if they are named. */
  readonly ports?: readonly JsonObject[];
}

/** Returns the sources and the destinations of a NetworkPolicy's rules. */
export const peersOf = (policy: JsonObject): JsonObject[] => [
  ...objectsInSpec(policy, 'ingress.from'),
  ...objectsInSpec(policy, 'egress.to'),
];

function* selectorsOfPolicy(policy: AnyObject): Iterable<PodSelector> {
  const ports = objectsInSpec(policy, 'ingress.ports');
  yield { selector: getObject(policy, 'spec', 'podSelector'), field: 'podSelector', ports };
  for (const peer of peersOf(policy))
    if (peer['namespaceSelector'] === undefined)
      yield { selector: getObject(peer, 'podSelector'), field: 'peer selector', isPeer: true };
}

function* selectorsOfPod(pod: Pod): Iterable<PodSelector> {
  for (const { labelSelector } of pod.spec.topologySpreadConstraints ?? [])
    yield { selector: labelSelector, field: 'topology spread selector' };
  for (const { labelSelector, namespaces, namespaceSelector } of affinityTermsOf(pod))
    if (namespaces === undefined && namespaceSelector === undefined)
      yield { selector: labelSelector, field: 'Pod affinity selector', isPeer: true };
}

/** Returns the selectors that apply to the subject's own namespace. */
function podSelectorsOf({ entry: { type }, object, pod }: Subject): Iterable<PodSelector> {
  if (pod !== undefined) return selectorsOfPod(pod);
  if (type === 'NetworkPolicy') return selectorsOfPolicy(object);
  if (type === 'PodDisruptionBudget') return [{ selector: selectorOf(object), field: 'selector' }];
  if (type !== 'Service' || getString(object, 'spec', 'type') === 'ExternalName') return [];
  const ports = getObjects(object, 'spec', 'ports');
  return [{ selector: selectorOf(object), field: 'selector', ports }];
}

/** The Pod of a Helm hook ends with its hook, so it cannot serve a Service that stays. */
function selectablePods(subject: Subject): Pod[] {
  const { entry, snapshot } = subject;
  const pods = subject.pods(subject.namespace);
  if (entry.type !== 'Service' || entry.isHook) return pods;
  // A Pod that always restarts, such as that of a Deployment, keeps running even as a hook.
  const endsWithHook = (pod: Pod): boolean =>
    snapshot.ownerOf(pod)?.isHook === true && pod.spec.restartPolicy !== 'Always';
  return pods.filter((pod) => !endsWithHook(pod));
}

/**
 * Says which of the user's objects nearly matches a selector, and how its labels differ, as in
 * `; Deployment web has app=shpo`. Returns `''` if there is none.
 */
export function describeOwnerOf(nearMiss: NearMiss<AnyObject> | undefined, snapshot: Snapshot) {
  const owner = snapshot.ownerOf(nearMiss?.object);
  if (nearMiss === undefined || owner === undefined) return '';
  return `; ${labelOf(owner.object)} has ${describeDifference(nearMiss)}`;
}

export interface Selection extends PodSelector {
  /** The selector as kubectl writes it, such as `app=web`. */
  readonly text: string;
  /** The Pods that the selector could match, and the templates of workloads. */
  readonly candidates: readonly Pod[];
  readonly selected: readonly Pod[];
}

/** Applies each of the subject's selectors. An absent or empty one has no label that could be wrong. */
export function* selectPods(subject: Subject): Iterable<Selection> {
  for (const podSelector of podSelectorsOf(subject)) {
    const matcher = labelSelectorFrom(podSelector.selector);
    if (podSelector.selector === undefined || matcher.empty) continue;
    const candidates = selectablePods(subject);
    const selected = candidates.filter(({ metadata }) => matcher.matches(metadata.labels));
    yield { ...podSelector, text: matcher.text, candidates, selected };
  }
}
