// Finds misspelled topology keys, Namespace labels, subdomains and data sources. The target cluster
// may provide these, so an unknown value is reported only if it is close to one that exists.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { AnyObject } from '../history.js';
import type { Problem } from '../rules.js';
import { namesIn } from './references.js';
import { affinityTermsOf, peersOf } from './selectors.js';
import type { Subject } from './subject.js';
import { findIntendedSpelling, suggest } from './suggest.js';

const labelKeysOf = (objects: readonly AnyObject[]): string[] =>
  objects.flatMap(({ metadata }) => Object.keys(metadata.labels ?? {}));

export function* checkTopologyKeys(subject: Subject): Iterable<Problem> {
  const { pod } = subject;
  if (pod === undefined) return;
  const keys = labelKeysOf(subject.list('Node'));
  const terms = [...(pod.spec.topologySpreadConstraints ?? []), ...affinityTermsOf(pod)];
  for (const { topologyKey: key } of terms) {
    if (keys.includes(key)) continue;
    // The two prefixes are easily confused, as in `kubernetes.io/zone`.
    const intended =
      findIntendedSpelling(key, keys) ??
      keys.find((other) => other === `topology.${key}` || key === `topology.${other}`);
    if (intended === undefined) continue;
    const message = `no Node has the label "${key}" (topologyKey); did you mean "${intended}"?`;
    yield { rule: 'no-matching-node', message };
  }
}

export function* checkNamespaceSelectors(subject: Subject): Iterable<Problem> {
  if (subject.entry.type !== 'NetworkPolicy') return;
  const namespaces = subject.list('Namespace');
  const wanted = peersOf(subject.object).flatMap((peer) => [
    ...Object.entries(getStringMap(peer, 'namespaceSelector', 'matchLabels')),
    ...getObjects(peer, 'namespaceSelector', 'matchExpressions').flatMap((each) =>
      getStrings(each, 'values').map((value) => [getString(each, 'key'), value] as const),
    ),
  ]);
  for (const [key, value] of wanted) {
    const values = namespaces.map((each) => getString(each, 'metadata', 'labels', key));
    const intended =
      findIntendedSpelling(key, labelKeysOf(namespaces)) ?? findIntendedSpelling(value, values);
    if (intended === undefined) continue;
    const message = `no Namespace has the label ${key}=${value} (namespaceSelector); did you mean "${intended}"?`;
    yield { rule: 'selector-matches-nothing', message };
  }
}

export function* checkSubdomain(subject: Subject): Iterable<Problem> {
  const { pod, namespace } = subject;
  const name = pod?.spec.subdomain ?? '';
  if (name === '' || subject.find('Service', namespace, name) !== undefined) return;
  const target = { kind: 'Service', namespace, name } as const;
  const advice = suggest(name, namesIn(subject, target));
  const message = `service "${name}" not found (subdomain)${advice}`;
  if (advice !== '') yield { rule: 'missing-service', target, message };
}

const claimsOf = ({ entry, object, pod }: Subject): (JsonObject | undefined)[] => [
  ...(entry.type === 'PersistentVolumeClaim' ? [object] : []),
  ...getObjects(object, 'spec', 'volumeClaimTemplates'),
  ...(pod?.spec.volumes ?? []).map((each) => getObject(each, 'ephemeral', 'volumeClaimTemplate')),
];

export function* checkDataSources(subject: Subject): Iterable<Problem> {
  for (const claim of claimsOf(subject)) {
    const source =
      getObject(claim, 'spec', 'dataSourceRef') ?? getObject(claim, 'spec', 'dataSource');
    if (source === undefined) continue;
    const [kind, name] = [getString(source, 'kind'), getString(source, 'name')];
    const group = getString(source, 'apiGroup');
    const namespace = getString(source, 'namespace') || subject.namespace;
    const names = subject
      .list(group === '' ? kind : `${kind}.${group}`, namespace)
      .filter(({ metadata }) => metadata.uid !== subject.object.metadata.uid)
      .map(({ metadata }) => metadata.name);
    const intended = findIntendedSpelling(name, names);
    if (intended === undefined) continue;
    const message = `${kind.toLowerCase()} "${name}" not found (dataSource); did you mean "${intended}"?`;
    yield { rule: 'missing-volume', target: { kind, namespace, name }, message };
  }
}
