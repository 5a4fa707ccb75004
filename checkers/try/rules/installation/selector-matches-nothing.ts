// A label selector matches no Pod or no Namespace, as in `selector app=shop matches no Pod;
// Deployment web has app=shpo`.
// https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors
import {
  getObject,
  getObjects,
  getOptionalString,
  getString,
  getStringMap,
  getStrings,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { affinityTermsOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { unknownValue, type AbsenceFacts, type Diagnosis } from '../shared/absence.ts';
import { absenceAssumptions } from '../shared/absence-assumptions.ts';
import { findNearMiss, labelKeysOf } from '../shared/labels.ts';
import { describeOwnerOf, peersOf, selectPods, type PodSelector } from '../shared/pod-selectors.ts';
import { correctTypo } from '../../../suggest-name.ts';

export const selectorMatchesNothingRule: Rule<AbsenceFacts> = {
  name: 'selector-matches-nothing',
  severity: 'warning',
  summary: 'A label selector matches nothing.',
  example: 'A Service, budget, policy or affinity selects `app: wbe`.',
  fix: 'Use the labels of the Pods.',
  checks: {
    object: (subject) => [...checkPodSelectors(subject), ...checkNamespaceSelectors(subject)],
  },
  assumptions: absenceAssumptions,
  blindSpots: [
    { phrase: 'the Pod affinity to other namespaces of', appliesTo: hasAffinityAcrossNamespaces },
  ],
};

function* checkPodSelectors(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  for (const selection of selectPods(subject)) {
    const { field, text, candidates, selected } = selection;
    if (selected.length > 0) continue;
    const webhook = findWebhookOfService(subject);
    const effect = webhook === undefined ? '' : `, so webhook ${webhook} cannot be called`;
    yield {
      message: `${field} ${text} matches no Pod${effect}`,
      group: `no Pod in ${subject.namespace ?? ''} matches ${text}`,
      evidence: text,
      ...diagnoseNoMatch(subject, selection, candidates),
    };
  }
}

/** Compares a selector that matches none of the Pods with their labels. */
function diagnoseNoMatch(
  subject: Subject,
  { selector, isPeer = false }: PodSelector,
  pods: readonly Pod[],
): Diagnosis {
  const wanted = getStringMap(selector, 'matchLabels');
  // The near miss is the Pod with the closest labels. Of equally close ones, the first wins, so
  // those with the subject's name come first.
  const sameNamed = pods.filter(({ metadata }) => metadata.name === subject.object.metadata.name);
  const nearMiss = findNearMiss(wanted, [...sameNamed, ...pods]);
  const isTypo = nearMiss?.isTypo ?? false;
  const absence = { type: 'no-matching-pod', subject, wanted, isTypo, isPeer } as const;

  const matcher = labelSelectorFrom(selector);
  const elsewhere = subject
    .podsInAllNamespaces()
    .find(
      ({ metadata }) =>
        metadata.namespace !== subject.namespace && matcher.matches(metadata.labels),
    );
  if (elsewhere !== undefined && !isTypo) {
    const { namespace = '' } = elsewhere.metadata;
    return { absence, advice: `; it matches Pods in namespace ${namespace}` };
  }
  return { absence, advice: describeOwnerOf(nearMiss, subject.snapshot) };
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

/** Returns each key and value that a label selector mentions. */
function labelsIn(selector: JsonObject | undefined): [key: string, value: string][] {
  const labels = Object.entries(getStringMap(selector, 'matchLabels'));
  for (const expression of getObjects(selector, 'matchExpressions'))
    for (const value of getStrings(expression, 'values'))
      labels.push([getString(expression, 'key'), value]);
  return labels;
}

function* checkNamespaceSelectors(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  if (subject.entry.type !== 'NetworkPolicy') return;
  const namespaces = subject.list('Namespace');
  const wanted = peersOf(subject.object).flatMap((peer) =>
    labelsIn(getObject(peer, 'namespaceSelector')),
  );
  for (const [key, value] of wanted) {
    const values = namespaces.map((each) => getString(each, 'metadata', 'labels', key));
    if (values.includes(value)) continue;
    const intended = correctTypo(key, labelKeysOf(namespaces)) ?? correctTypo(value, values);
    const message = `no Namespace has the label ${key}=${value} (namespaceSelector)`;
    yield { message, evidence: `${key}=${value}`, ...unknownValue(intended) };
  }
}

function hasAffinityAcrossNamespaces({ pod }: Subject): boolean {
  return affinityTermsOf(pod).some(
    ({ namespaces, namespaceSelector }) =>
      namespaces !== undefined || namespaceSelector !== undefined,
  );
}
