// Inter-Pod affinity and topology spread: the filters and scores that count Pods per topology
// domain, such as a zone.
import type { CoreV1 } from '../../schemas/built-in-types.js';
import {
  compileSelector,
  type ClusterView,
} from '../../controllers/framework/reconcile/object-cache.ts';
import { isTerminating, type Node, type Pod } from '../../apiserver/kinds/objects.ts';
import {
  findUntoleratedTaint,
  matchesNodeAffinity,
} from '../../controllers/framework/reconcile/node-matching.ts';
import { increment, type Counts } from './placements.ts';
import {
  anyNode,
  firstFailure,
  rejectUnless,
  type Attempt,
  type Filter,
  type Score,
} from './plugin.ts';

type Term = CoreV1.PodAffinityTerm;
type Constraint = CoreV1.TopologySpreadConstraint;

const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';

const domainOf = ({ metadata }: Node, { topologyKey }: Term | Constraint): string | undefined =>
  metadata.labels?.[topologyKey];

function matchesTerm(
  term: Term,
  ownNamespace: string,
  { metadata }: Pod,
  cluster: ClusterView,
): boolean {
  const { namespace = '', labels } = metadata;
  const {
    labelSelector,
    namespaceSelector,
    namespaces = namespaceSelector ? [] : [ownNamespace],
  } = term;
  return (
    compileSelector(labelSelector).matches(labels) &&
    (namespaces.includes(namespace) ||
      compileSelector(namespaceSelector).matches(
        cluster.get('Namespace', undefined, namespace)?.metadata.labels,
      ))
  );
}

/** Counts the Pods that match all of `terms`, by the domains of `term`. */
function countByDomain({ pod, cluster, placements }: Attempt, term: Term, terms = [term]): Counts {
  const { namespace = '' } = pod.metadata;
  const byNode = placements.countByNode(JSON.stringify([namespace, terms]), (other) =>
    terms.every((each) => matchesTerm(each, namespace, other, cluster)),
  );
  const counts: Counts = new Map();
  for (const [nodeName, count] of byNode) {
    const node = cluster.get('Node', undefined, nodeName);
    const domain = node && domainOf(node, term);
    if (domain !== undefined) increment(counts, domain, count);
  }
  return counts;
}

function countInDomainOf(counts: Counts, node: Node, term: Term | Constraint): number {
  const domain = domainOf(node, term);
  return domain === undefined ? 0 : (counts.get(domain) ?? 0);
}

export const podAffinity: Filter = (attempt) => {
  const { pod, cluster } = attempt;
  const terms = pod.spec.affinity?.podAffinity?.[required];
  if (terms === undefined) return anyNode;
  const counted = terms.map((term) => ({ term, counts: countByDomain(attempt, term, terms) }));
  // The first Pod of a group that is attracted to itself may go anywhere.
  const isFirst = counted.every(
    ({ term, counts }) =>
      counts.size === 0 && matchesTerm(term, pod.metadata.namespace ?? '', pod, cluster),
  );
  return rejectUnless(
    (node) =>
      counted.every(({ term, counts }) =>
        isFirst ? domainOf(node, term) !== undefined : countInDomainOf(counts, node, term) > 0,
      ),
    "node(s) didn't match pod affinity rules",
  );
};

export const podAntiAffinity: Filter = (attempt) => {
  const terms = attempt.pod.spec.affinity?.podAntiAffinity?.[required];
  if (terms === undefined) return anyNode;
  const counted = terms.map((term) => ({ term, counts: countByDomain(attempt, term) }));
  return rejectUnless(
    (node) => !counted.some(({ term, counts }) => countInDomainOf(counts, node, term) > 0),
    "node(s) didn't match pod anti-affinity rules",
  );
};

export const existingAntiAffinity: Filter = ({ pod, cluster, placements }) => {
  const excluded = new Map<string, Set<string | undefined>>();
  for (const { pod: other, nodeName } of placements.withAntiAffinity)
    for (const term of other.spec.affinity?.podAntiAffinity?.[required] ?? []) {
      if (!matchesTerm(term, other.metadata.namespace ?? '', pod, cluster)) continue;
      const node = cluster.get('Node', undefined, nodeName);
      const domain = node && domainOf(node, term);
      if (domain !== undefined)
        excluded.set(
          term.topologyKey,
          (excluded.get(term.topologyKey) ?? new Set<string>()).add(domain),
        );
    }
  if (excluded.size === 0) return anyNode;
  return rejectUnless(
    ({ metadata }) => ![...excluded].some(([key, domains]) => domains.has(metadata.labels?.[key])),
    "node(s) didn't satisfy existing pods anti-affinity rules",
  );
};

export const preferredPodAffinity: Score = (attempt) => {
  const { podAffinity, podAntiAffinity } = attempt.pod.spec.affinity ?? {};
  const counted = [
    ...(podAffinity?.[preferred] ?? []),
    ...(podAntiAffinity?.[preferred] ?? []).map((item) => ({ ...item, weight: -item.weight })),
  ].map(({ weight, podAffinityTerm: term }) => ({
    weight,
    term,
    counts: countByDomain(attempt, term),
  }));
  if (counted.length === 0) return undefined;
  return (node) =>
    counted.reduce(
      (sum, { weight, term, counts }) => sum + weight * countInDomainOf(counts, node, term),
      0,
    );
};

/** Counts the matching Pods in each eligible domain, including domains that have none. */
function spreadOf({ pod, nodes, placements }: Attempt, whenUnsatisfiable: string) {
  const { namespace, labels = {} } = pod.metadata;
  const constraints = (pod.spec.topologySpreadConstraints ?? []).filter(
    (constraint) => constraint.whenUnsatisfiable === whenUnsatisfiable,
  );
  return constraints.map((constraint) => {
    const { labelSelector, matchLabelKeys = [], nodeAffinityPolicy, nodeTaintsPolicy } = constraint;
    const selector = compileSelector(labelSelector);
    const shared = Object.entries(labels).filter(([key]) => matchLabelKeys.includes(key));
    // Unlike elsewhere in the API, an empty selector counts no Pod.
    const isEmpty = selector.empty && shared.length === 0;
    const matches = (other: Pod): boolean =>
      !isEmpty &&
      other.metadata.namespace === namespace &&
      !isTerminating(other) &&
      selector.matches(other.metadata.labels) &&
      shared.every(([key, value]) => other.metadata.labels?.[key] === value);
    const byNode = placements.countByNode(
      JSON.stringify([namespace, labelSelector, shared]),
      matches,
    );
    const counts: Counts = new Map();
    for (const node of nodes) {
      const isEligible =
        constraints.every((each) => domainOf(node, each) !== undefined) &&
        (nodeAffinityPolicy === 'Ignore' || matchesNodeAffinity(pod.spec, node)) &&
        (nodeTaintsPolicy !== 'Honor' || findUntoleratedTaint(pod.spec, node) === undefined);
      const domain = domainOf(node, constraint) ?? '';
      if (isEligible)
        counts.set(domain, (counts.get(domain) ?? 0) + (byNode.get(node.metadata.name) ?? 0));
    }
    // `maxCount` is the most matching Pods that a domain may already have to take this one.
    const min = counts.size < (constraint.minDomains ?? 1) ? 0 : Math.min(...counts.values());
    return { constraint, counts, maxCount: min + constraint.maxSkew - (matches(pod) ? 1 : 0) };
  });
}

export const topologySpread: Filter = (attempt) => {
  const reason = "node(s) didn't match pod topology spread constraints";
  return firstFailure(
    spreadOf(attempt, 'DoNotSchedule').flatMap(({ constraint, counts, maxCount }) => [
      rejectUnless(
        (node) => domainOf(node, constraint) !== undefined,
        `${reason} (missing required label)`,
      ),
      rejectUnless((node) => countInDomainOf(counts, node, constraint) <= maxCount, reason),
    ]),
  );
};

export const preferredTopologySpread: Score = (attempt) => {
  const spreads = spreadOf(attempt, 'ScheduleAnyway');
  if (spreads.length === 0) return undefined;
  return (node) =>
    spreads.reduce((sum, { constraint, counts }) => {
      // A Node without the topology label ranks below the fullest domain.
      const hasLabel = domainOf(node, constraint) !== undefined;
      return (
        sum -
        (hasLabel ? countInDomainOf(counts, node, constraint) : Math.max(0, ...counts.values()) + 1)
      );
    }, 0);
};
