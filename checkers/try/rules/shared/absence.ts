// Finds topology keys, Namespace labels, subdomains and data sources that match nothing, such as
// `topologyKey: kubernetes.io/zone`, which lacks the prefix `topology.`.
//
// The user's real cluster may provide such a value. So each problem has a `cause` that says whether
// an existing value is close to it, and ../assumptions.ts reduces it to a note if none is. The
// `subject` is the object being checked.
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
  getStrings,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { affinityTermsOf } from '../../snapshot/pods.js';
import type { AnyObject } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import { candidateNames } from './explain-absence.js';
import { peersOf } from './pod-selectors.js';
import { correctTypo, findNameToSuggest } from './suggest.js';

const labelKeysOf = (objects: readonly AnyObject[]): string[] =>
  objects.flatMap(({ metadata }) => Object.keys(metadata.labels ?? {}));

/**
 * Returns the advice and the cause for a value that matches nothing.
 * @param intended The existing value that it probably misspells. Without one, the problem is only
 * a note.
 */
export const unknownValue = (
  intended: string | undefined,
): Pick<RuleProblem, 'advice' | 'cause'> => ({
  cause: { type: 'unknown-value', intended },
  advice: intended === undefined ? '' : `; did you mean "${intended}"?`,
});

/** Returns the key of a Node's label that `key` misspells. */
export const correctLabelKey = (
  key: string,
  nodeLabelKeys: readonly string[],
): string | undefined =>
  correctTypo(key, nodeLabelKeys) ??
  // `topology.` may be missing, as in `kubernetes.io/zone`, or be added to a key that lacks it.
  nodeLabelKeys.find((other) => other === `topology.${key}` || key === `topology.${other}`);

export const missingTopologyKey = (key: string, intended: string | undefined): RuleProblem => ({
  rule: 'no-matching-node',
  message: `no Node has the label "${key}" (topologyKey)`,
  ...unknownValue(intended),
});

/** See https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/. */
export function* checkTopologyKeys(subject: Subject): Iterable<RuleProblem> {
  const { pod } = subject;
  if (pod === undefined) return;
  const nodeLabelKeys = labelKeysOf(subject.list('Node'));
  const terms = [...(pod.spec.topologySpreadConstraints ?? []), ...affinityTermsOf(pod)];
  for (const { topologyKey: key } of terms) {
    if (!nodeLabelKeys.includes(key))
      yield missingTopologyKey(key, correctLabelKey(key, nodeLabelKeys));
  }
}

/** Returns each key and value that a label selector mentions. */
function labelsIn(selector: JsonObject | undefined): [key: string, value: string][] {
  const labels = Object.entries(getStringMap(selector, 'matchLabels'));
  for (const expression of getObjects(selector, 'matchExpressions'))
    for (const value of getStrings(expression, 'values'))
      labels.push([getString(expression, 'key'), value]);
  return labels;
}

export function* checkNamespaceSelectors(subject: Subject): Iterable<RuleProblem> {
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
    yield { rule: 'selector-matches-nothing', message, ...unknownValue(intended) };
  }
}

/** A Pod gets a DNS name in its `subdomain` only if a Service has that name. */
export function* checkSubdomain(subject: Subject): Iterable<RuleProblem> {
  const { pod, namespace } = subject;
  const name = pod?.spec.subdomain ?? '';
  if (name === '' || subject.find('Service', namespace, name) !== undefined) return;
  const target = { kind: 'Service', namespace, name } as const;
  const intended = findNameToSuggest(name, candidateNames(subject, target));
  const message = `service "${name}" not found (subdomain)`;
  yield { rule: 'missing-service', target, message, ...unknownValue(intended) };
}

/** Returns the subject if it is a claim, and the claim templates in it. */
const claimsOf = ({ entry, object, pod }: Subject): (JsonObject | undefined)[] => [
  ...(entry.type === 'PersistentVolumeClaim' ? [object] : []),
  ...getObjects(object, 'spec', 'volumeClaimTemplates'),
  ...(pod?.spec.volumes ?? []).map((each) => getObject(each, 'ephemeral', 'volumeClaimTemplate')),
];

/** Checks the claim or snapshot from which a claim is cloned or restored. */
export function* checkDataSources(subject: Subject): Iterable<RuleProblem> {
  for (const claim of claimsOf(subject)) {
    const source =
      getObject(claim, 'spec', 'dataSourceRef') ?? getObject(claim, 'spec', 'dataSource');
    if (source === undefined) continue;
    const kind = getString(source, 'kind');
    const name = getString(source, 'name');
    const group = getString(source, 'apiGroup');
    const namespace = getString(source, 'namespace') || subject.namespace;
    const names = subject
      .list(group === '' ? kind : `${kind}.${group}`, namespace)
      .filter(({ metadata }) => metadata.uid !== subject.object.metadata.uid)
      .map(({ metadata }) => metadata.name);
    if (names.includes(name)) continue;
    const intended = correctTypo(name, names);
    const message = `${kind.toLowerCase()} "${name}" not found (dataSource)`;
    yield {
      rule: 'missing-volume',
      target: { kind, namespace, name },
      message,
      ...unknownValue(intended),
    };
  }
}
