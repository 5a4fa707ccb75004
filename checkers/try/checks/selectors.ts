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
import type { Problem } from '../rules.js';
import { isNamedAfterCustomResource, isPodAuthorized } from './run-time.js';
import type { Subject } from './subject.js';
import {
  closestByLabels,
  compareLabels,
  describeMiss,
  formatLabels,
  suggest,
  type Labels,
} from './suggest.js';

interface PodSelector {
  readonly selector: JsonObject | undefined;
  /** Names the selector in a message, such as `podSelector`. */
  readonly fieldDescription: string;
  /** Whether the selector may be meant for Pods that something else installs. */
  readonly mayBeExternal?: boolean;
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
          mayBeExternal: true,
        };
  }
  for (const { labelSelector } of pod?.spec.topologySpreadConstraints ?? [])
    yield { selector: labelSelector, fieldDescription: 'topology spread selector' };
  for (const term of affinityTermsOf(pod))
    if ((term.namespaces ?? term.namespaceSelector) === undefined)
      yield {
        selector: term.labelSelector,
        fieldDescription: 'Pod affinity selector',
        mayBeExternal: true,
      };
}

export function* checkPodSelectors(subject: Subject): Iterable<Problem> {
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
    const advice = explainNoMatch(subject, podSelector, pods);
    if (advice === undefined) continue;
    const message = `${fieldDescription} ${matcher.text} matches no Pod${describeWebhooks(subject)}${advice}`;
    yield { rule: 'selector-matches-nothing', message };
  }
}

/** Controllers add these labels to the Pods that they create from a template. */
const generatedLabel =
  /^(statefulset\.kubernetes\.io\/|apps\.kubernetes\.io\/|batch\.kubernetes\.io\/|job-name$)|-hash$/;

/** Returns a message suffix, or undefined if a real cluster might have a matching Pod. */
function explainNoMatch(
  subject: Subject,
  { selector, mayBeExternal = false }: PodSelector,
  pods: readonly Pod[],
): string | undefined {
  const { namespace = '', history } = subject;
  const wanted = getStringMap(selector, 'matchLabels');
  // If several workloads are equally close, prefer the one that has the subject's name.
  const sameNamedPods = pods.filter(
    ({ metadata }) => metadata.name === subject.object.metadata.name,
  );
  const closest = closestByLabels(wanted, [...sameNamedPods, ...pods]);
  const nearMiss = closest !== undefined && closest.distance > 0 ? closest : undefined;
  const owner = nearMiss && history.rootOf(history.get(nearMiss.object.metadata.uid))?.object;
  const hint = owner && `; ${owner.kind} ${owner.metadata.name} has ${describeMiss(nearMiss)}`;
  // Only a label that no Pod has can be one that an operator adds. A release name is on every Pod.
  const isForOperator = Object.entries(wanted).some(
    ([key, name]) =>
      isNamedAfterCustomResource(subject, { kind: 'Pod', namespace, name }) &&
      !pods.some(({ metadata }) => metadata.name === name || metadata.labels?.[key] === name),
  );
  // The Pods of the control plane and of cluster DNS are not simulated, and have these labels.
  const isForSystem = namespace === 'kube-system' && ('k8s-app' in wanted || 'component' in wanted);
  if (isForSystem || ((mayBeExternal || isForOperator) && nearMiss?.isTypo !== true))
    return undefined;
  const getsLabelsLater = pods.some((pod) => {
    const { actual, absent } = compareLabels(wanted, pod.metadata.labels);
    if (Object.keys(actual).length > 0 || absent.length === 0) return false;
    const isUnstarted = pod.status.phase === undefined && !subject.hasPods(pod.metadata.uid);
    if (isUnstarted && absent.every((key) => generatedLabel.test(key))) return true;
    // A database labels the Pod that is its leader. Wholly different labels belong to other Pods,
    // which a controller may create.
    const verbs = absent.length < Object.keys(wanted).length ? ['patch', 'update'] : ['create'];
    return verbs.some((verb) =>
      isPodAuthorized(subject, pod, { verb, resource: 'pods', namespace }),
    );
  });
  if (getsLabelsLater && nearMiss?.isTypo !== true) return undefined;
  const matcher = labelSelectorFrom(selector);
  const podInOtherNamespace = subject
    .pods(undefined)
    .find(({ metadata }) => matcher.matches(metadata.labels));
  return podInOtherNamespace && nearMiss?.isTypo !== true
    ? `; it matches Pods in namespace ${podInOtherNamespace.metadata.namespace ?? ''}`
    : (hint ?? '');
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

function* checkNamedPorts(ports: readonly JsonObject[], pods: readonly Pod[]): Iterable<Problem> {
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

export function* checkNodeSelector(subject: Subject): Iterable<Problem> {
  const { spec } = subject.pod ?? {};
  if (spec === undefined) return;
  // Safe because the list holds Nodes.
  const nodes = subject.list('Node') as Node[];
  const matches = (node: Node, platform: Labels): boolean =>
    matchesNodeAffinity(spec, {
      ...node,
      metadata: { ...node.metadata, labels: { ...node.metadata.labels, ...platform } },
    });
  if (nodes.some((node) => [{}, ...otherPlatforms].some((each) => matches(node, each)))) return;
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
  yield { rule: 'no-matching-node', message };
}
