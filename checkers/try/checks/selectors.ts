// Finds selectors that match no Pod or Node, and named ports that the selected Pods lack.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { matchesNodeAffinity } from '../../../controllers/framework/reconcile/node-matching.js';
import { selectorOf } from '../../../controllers/framework/reconcile/object-cache.js';
import type { Node, Pod } from '../../../apiserver/kinds/objects.js';
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import type { TryProblem } from '../problem.js';
import { labelOf, type Subject } from './subject.js';
import { closestByLabels, describeMiss, formatLabels, suggest, type Labels } from './suggest.js';

interface PodSelector {
  readonly selector: JsonObject | undefined;
  /** Names the selector in a message, such as `podSelector`. */
  readonly fieldDescription: string;
  /** Whether the selector may be meant for Pods that something else installs. */
  readonly isPeer?: boolean;
  /** The ports that the selected Pods must have, if they are named. */
  readonly ports?: readonly JsonObject[];
}

export const peersOf = (policy: JsonObject): JsonObject[] => [
  ...getObjects(policy, 'spec', 'ingress').flatMap((rule) => getObjects(rule, 'from')),
  ...getObjects(policy, 'spec', 'egress').flatMap((rule) => getObjects(rule, 'to')),
];

export const affinityTermsOf = (pod: Pod | undefined) =>
  [pod?.spec.affinity?.podAffinity, pod?.spec.affinity?.podAntiAffinity].flatMap((affinity) => [
    ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      (each) => each.podAffinityTerm,
    ),
  ]);

function* podSelectorsOf({ entry: { type }, object, pod }: Subject): Iterable<PodSelector> {
  if (type === 'Service' && getString(object, 'spec', 'type') !== 'ExternalName')
    yield {
      selector: selectorOf(object),
      fieldDescription: 'selector',
      ports: getObjects(object, 'spec', 'ports'),
    };
  if (type === 'PodDisruptionBudget')
    yield { selector: selectorOf(object), fieldDescription: 'selector' };
  if (type === 'NetworkPolicy') {
    const ports = getObjects(object, 'spec', 'ingress').flatMap((rule) =>
      getObjects(rule, 'ports'),
    );
    yield {
      selector: getObject(object, 'spec', 'podSelector'),
      fieldDescription: 'podSelector',
      ports,
    };
    for (const peer of peersOf(object))
      if (peer['namespaceSelector'] === undefined)
        yield {
          selector: getObject(peer, 'podSelector'),
          fieldDescription: 'peer selector',
          isPeer: true,
        };
  }
  for (const { labelSelector } of pod?.spec.topologySpreadConstraints ?? [])
    yield { selector: labelSelector, fieldDescription: 'topology spread selector' };
  for (const term of affinityTermsOf(pod))
    if ((term.namespaces ?? term.namespaceSelector) === undefined)
      yield {
        selector: term.labelSelector,
        fieldDescription: 'Pod affinity selector',
        isPeer: true,
      };
}

export function* checkPodSelectors(subject: Subject): Iterable<TryProblem> {
  for (const podSelector of podSelectorsOf(subject)) {
    const { selector, fieldDescription, ports = [] } = podSelector;
    const matcher = labelSelectorFrom(selector);
    if (selector === undefined || matcher.empty) continue;
    const pods = subject.pods(subject.namespace);
    const selected = pods.filter(({ metadata }) => matcher.matches(metadata.labels));
    if (selected.length > 0) {
      yield* checkNamedPorts(ports, selected);
      continue;
    }
    const message = `${fieldDescription} ${matcher.text} matches no Pod${describeWebhooks(subject)}`;
    yield { rule: 'selector-matches-nothing', message, ...diagnoseNoMatch(subject, podSelector) };
  }
}

/** Compares a selector that matches no Pod with the Pods that exist. */
export function diagnoseNoMatch(
  subject: Subject,
  { selector, isPeer = false }: Pick<PodSelector, 'selector' | 'isPeer'>,
): Pick<TryProblem, 'advice' | 'cause'> {
  const { history } = subject;
  const wanted = getStringMap(selector, 'matchLabels');
  const pods = subject.pods(subject.namespace);
  // If several workloads are equally close, prefer the one that has the subject's name.
  const sameNamed = pods.filter(({ metadata }) => metadata.name === subject.object.metadata.name);
  const closest = closestByLabels(wanted, [...sameNamed, ...pods]);
  // With a distance of 0, only the selector's expressions exclude the Pod.
  const nearMiss = closest?.distance === 0 ? undefined : closest;
  const isTypo = nearMiss?.isTypo ?? false;
  const cause = { type: 'no-matching-pod', subject, wanted, isTypo, isPeer } as const;

  const matcher = labelSelectorFrom(selector);
  const elsewhere = subject.pods(undefined).find((pod) => matcher.matches(pod.metadata.labels));
  if (elsewhere !== undefined && !isTypo)
    return {
      cause,
      advice: `; it matches Pods in namespace ${elsewhere.metadata.namespace ?? ''}`,
    };
  const owner = history.rootOf(history.get(nearMiss?.object.metadata.uid));
  if (nearMiss === undefined || owner === undefined) return { cause };
  return { cause, advice: `; ${labelOf(owner.object)} has ${describeMiss(nearMiss)}` };
}

const describeWebhooks = (subject: Subject): string =>
  ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']
    .flatMap((type) => subject.list(type))
    .flatMap((configuration) => getObjects(configuration, 'webhooks'))
    .filter((webhook) => {
      const { name, namespace } = getObject(webhook, 'clientConfig', 'service') ?? {};
      return name === subject.as('Service')?.metadata.name && namespace === subject.namespace;
    })
    .slice(0, 1)
    .map((webhook) => `, so webhook ${getString(webhook, 'name')} cannot be called`)
    .join('');

function* checkNamedPorts(
  ports: readonly JsonObject[],
  pods: readonly Pod[],
): Iterable<TryProblem> {
  const declared = pods
    .flatMap((pod) => containersOf(pod))
    .flatMap(([container, role]) => (role === 'init' ? [] : (container.ports ?? [])));
  for (const port of ports) {
    const field = 'targetPort' in port ? 'targetPort' : 'port';
    const [name, protocol] = [getString(port, field), getString(port, 'protocol')];
    const named = declared.filter((each) => each.name === name);
    if (name === '' || named.some((each) => (each.protocol ?? 'TCP') === protocol)) continue;
    const names = declared.flatMap((each) => each.name ?? []);
    const advice =
      named[0] === undefined
        ? suggest(name, names, 'they have')
        : `; that port is ${named[0].protocol ?? 'TCP'}`;
    const message = `the selected Pods have no ${protocol} port named "${name}" (${field})${advice}`;
    yield { rule: 'missing-port', message };
  }
}

/** A workload for one of these platforms is meant to match no Node in most clusters. */
const otherPlatforms = [
  ['os', 'windows'],
  ...['arm', 'arm64', 'ppc64le', 's390x'].map((arch) => ['arch', arch]),
].map(([key = '', value = '']) => ({
  [`kubernetes.io/${key}`]: value,
  [`beta.kubernetes.io/${key}`]: value,
}));

/** Whether the subject's Pods would fit a Node that also had these labels. */
function matchesSomeNode(subject: Subject, labels: Labels): boolean {
  const { pod } = subject;
  // Safe because the list holds Nodes.
  return (subject.list('Node') as Node[]).some((node) => {
    const metadata = { ...node.metadata, labels: { ...node.metadata.labels, ...labels } };
    return pod !== undefined && matchesNodeAffinity(pod.spec, { ...node, metadata });
  });
}

export const matchesOtherPlatform = (subject: Subject): boolean =>
  otherPlatforms.some((labels) => matchesSomeNode(subject, labels));

export function* checkNodeSelector(subject: Subject): Iterable<TryProblem> {
  const { spec } = subject.pod ?? {};
  if (spec === undefined || matchesSomeNode(subject, {})) return;
  const nodes = subject.list('Node');
  const nearMiss = closestByLabels(spec.nodeSelector ?? {}, nodes);
  const affinityTerms = (
    spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
      ?.nodeSelectorTerms ?? []
  ).map(({ matchExpressions }) => labelSelectorFrom({ matchExpressions }).text);
  const message =
    nearMiss === undefined || nearMiss.distance === 0
      ? `the required node affinity ${affinityTerms.join(' or ')} matches no Node`
      : `nodeSelector ${formatLabels(spec.nodeSelector ?? {})} matches no Node; ` +
        `${nearMiss.object.metadata.name} has ${describeMiss(nearMiss)}`;
  yield { rule: 'no-matching-node', message, cause: { type: 'no-matching-node', subject } };
}
