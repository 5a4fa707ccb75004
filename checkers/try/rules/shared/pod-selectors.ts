// Finds label selectors that match no Pod, and named ports that the selected Pods lack. It covers
// Services, PodDisruptionBudgets, NetworkPolicies, Pod affinity and topology spread constraints. A
// result is, for example, `selector app=shop matches no Pod; Deployment web has app=shpo`.
//
// The `subject` is the object under test. Its `pods()` also has the templates of workloads. A
// problem's `cause` holds the facts from which ../assumptions.ts may reduce it to a note.
// https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors
import {
  getObject,
  getObjects,
  getOptionalString,
  getString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.js';
import type { Pod } from '../../../../apiserver/kinds/objects.js';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.js';
import { objectsInSpec } from '../../../known-projects.js';
import { affinityTermsOf, declaredPortsOf } from '../../snapshot/pods.js';
import { labelOf, type AnyObject, type Snapshot } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import { describeDifference, findNearMiss, type NearMiss } from './labels.js';
import { suggest } from './suggest.js';

interface PodSelector {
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

export function* checkPodSelectors(subject: Subject): Iterable<RuleProblem> {
  for (const podSelector of podSelectorsOf(subject)) {
    const { selector, field, ports = [] } = podSelector;
    const matcher = labelSelectorFrom(selector);
    // An absent or empty selector has no label that could be wrong.
    if (selector === undefined || matcher.empty) continue;
    const pods = selectablePods(subject);
    const selected = pods.filter(({ metadata }) => matcher.matches(metadata.labels));
    if (selected.length > 0) {
      yield* checkNamedPorts(ports, selected);
      continue;
    }
    const webhook = findWebhookOfService(subject);
    const effect = webhook === undefined ? '' : `, so webhook ${webhook} cannot be called`;
    yield {
      rule: 'selector-matches-nothing',
      message: `${field} ${matcher.text} matches no Pod${effect}`,
      group: `no Pod in ${subject.namespace ?? ''} matches ${matcher.text}`,
      ...diagnoseNoMatch(subject, podSelector, pods),
    };
  }
}

/** Compares a selector that matches none of the Pods with their labels. */
function diagnoseNoMatch(
  subject: Subject,
  { selector, isPeer = false }: PodSelector,
  pods: readonly Pod[],
): Pick<RuleProblem, 'advice' | 'cause'> {
  const wanted = getStringMap(selector, 'matchLabels');
  // The near miss is the Pod with the closest labels. Of equally close ones, the first wins, so
  // those with the subject's name come first.
  const sameNamed = pods.filter(({ metadata }) => metadata.name === subject.object.metadata.name);
  const nearMiss = findNearMiss(wanted, [...sameNamed, ...pods]);
  const isTypo = nearMiss?.isTypo ?? false;
  const cause = { type: 'no-matching-pod', subject, wanted, isTypo, isPeer } as const;

  const matcher = labelSelectorFrom(selector);
  const elsewhere = subject
    .podsInAllNamespaces()
    .find(
      ({ metadata }) =>
        metadata.namespace !== subject.namespace && matcher.matches(metadata.labels),
    );
  if (elsewhere !== undefined && !isTypo) {
    const { namespace = '' } = elsewhere.metadata;
    return { cause, advice: `; it matches Pods in namespace ${namespace}` };
  }
  return { cause, advice: describeOwnerOf(nearMiss, subject.snapshot) };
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

/** If the subject is a Service, returns the name of a webhook that the server calls through it. */
function findWebhookOfService(subject: Subject): string | undefined {
  const service = subject.as('Service');
  if (service === undefined) return undefined;
  const webhook = ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']
    .flatMap((type) => subject.list(type))
    .flatMap((configuration) => getObjects(configuration, 'webhooks'))
    .find((it) => {
      const { name, namespace } = getObject(it, 'clientConfig', 'service') ?? {};
      return name === service.metadata.name && namespace === subject.namespace;
    });
  return getOptionalString(webhook, 'name');
}

function* checkNamedPorts(
  ports: readonly JsonObject[],
  pods: readonly Pod[],
): Iterable<RuleProblem> {
  const declared = pods.flatMap(declaredPortsOf);
  const declaredNames = declared.flatMap(({ name }) => name ?? []);
  for (const port of ports) {
    // A Service names the Pod's port in `targetPort`, and a NetworkPolicy in `port`.
    const field = 'targetPort' in port ? 'targetPort' : 'port';
    const name = port[field];
    if (typeof name !== 'string') continue;
    const protocol = getString(port, 'protocol');
    const protocols = declared.filter((it) => it.name === name).map((it) => it.protocol ?? 'TCP');
    if (protocols.some((it) => it === protocol)) continue;
    const [otherProtocol] = protocols;
    const advice =
      otherProtocol === undefined
        ? suggest(name, declaredNames, 'they have')
        : `; that port is ${otherProtocol}`;
    const message = `the selected Pods have no ${protocol} port named "${name}" (${field})${advice}`;
    yield { rule: 'missing-port', message };
  }
}
