// The assumptions under which a problem is only a note. Their names are a public interface, and
// docs/reference/try.md explains each one. The first one that applies wins.
import {
  getObjects,
  getString,
  getStringMap,
} from '../../apiserver/apimachinery/field-accessors.js';
import type { Assumption } from '../assumptions.js';
import { lacksRequests, namesIn } from './checks/references.js';
import {
  findControllerInputs,
  findCreators,
  findOperatorInput,
  findPodWithPermission,
} from './checks/run-time.js';
import { matchesOtherPlatform } from './checks/selectors.js';
import { findSimilarName, compareLabels } from './checks/suggest.js';
import { labelOf } from './checks/subject.js';
import type { AnyObject } from './history.js';
import type { Cause, TryProblem } from './problem.js';
import { rulesThatNeedPhases } from './rules.js';

type CauseOf<Type> = Extract<Cause, { type: Type }>;
/** For each type of cause that it knows, returns the words that follow "assuming that". */
type Explainers = {
  [Type in Cause['type']]?: (cause: CauseOf<Type>) => string | false | undefined;
};

/** A real cluster has these objects in kube-system, in addition to its controllers' accounts. */
const systemObjects = new Set(['coredns', 'kube-dns', 'kube-proxy']);

/** Controllers add these labels to the Pods that they create from a template. */
const generatedLabel =
  /^(statefulset\.kubernetes\.io\/|apps\.kubernetes\.io\/|batch\.kubernetes\.io\/|job-name$)|-hash$/;

/** Follows the annotations of stakater/Reloader and wave-k8s/wave. */
function isReloaded(workload: AnyObject, { kind, metadata }: AnyObject): boolean {
  const annotations = {
    ...getStringMap(workload, 'spec', 'template', 'metadata', 'annotations'),
    ...workload.metadata.annotations,
  };
  const [reloader, ofKind] = [
    'reloader.stakater.com',
    `${kind.toLowerCase()}.reloader.stakater.com`,
  ];
  const isMatch = metadata.annotations?.[`${reloader}/match`] === 'true';
  const switches = [
    `${reloader}/auto`,
    `${ofKind}/auto`,
    'wave.pusher.com/update-on-config-change',
  ];
  return (
    [...switches, isMatch ? `${reloader}/search` : ''].some((key) => annotations[key] === 'true') ||
    (annotations[`${ofKind}/reload`] ?? '').split(',').some((it) => it.trim() === metadata.name)
  );
}

const table: Readonly<Record<string, Explainers>> = {
  'system-object': {
    'missing-object': ({ subject, target: { kind, namespace, name } }) => {
      // The built-in bindings name the accounts of a real cluster's controllers.
      const isBound = subject.history
        .list('ClusterRoleBinding')
        .flatMap(({ isUserCreated, object }) =>
          isUserCreated ? [] : getObjects(object, 'subjects'),
        )
        .some((it) => it['kind'] === kind && it['name'] === name && it['namespace'] === namespace);
      const isSystem =
        isBound ||
        (namespace === 'kube-system' && systemObjects.has(name)) ||
        (kind === 'ClusterRole' && name.startsWith('system:openshift:'));
      return isSystem && 'it is part of your cluster';
    },
    'no-matching-pod': ({ subject, wanted }) =>
      subject.namespace === 'kube-system' &&
      ('k8s-app' in wanted || 'component' in wanted) &&
      'it selects system Pods, which are not simulated',
  },
  'controller-creates-object': {
    'missing-object': ({ subject, target }) => {
      const input = findControllerInputs(subject, target).find(({ name }) => name === target.name);
      return input && `the controller of ${labelOf(input.object)} creates it`;
    },
  },
  'container-creates-object': {
    'missing-object': ({ subject, target }) => {
      const creator = findCreators(subject, target).find((it) => it.words.includes(target.name));
      return creator && `${creator.label}, which names it and may create it, does so`;
    },
  },
  'operator-creates-object': {
    'missing-object': ({ subject, target }) => {
      const { kind, namespace, name } = target;
      const input = findOperatorInput(subject, target);
      const hasExisted = subject.history.named(kind, namespace, name).length > 0;
      if (input === undefined || hasExisted) return undefined;
      const isTypo = findSimilarName(name, namesIn(subject, target)) !== undefined;
      return !isTypo && `the operator of ${labelOf(input)} creates it`;
    },
    'no-matching-pod': ({ subject, wanted, isTypo }) => {
      const { namespace } = subject;
      const pods = subject.pods(namespace);
      // Only a label that no Pod has can be one that an operator adds. A release name is on every Pod.
      const [input] = Object.entries(wanted)
        .filter(([key, value]) =>
          pods.every(({ metadata }) => metadata.name !== value && metadata.labels?.[key] !== value),
        )
        .flatMap(([, name]) => findOperatorInput(subject, { kind: 'Pod', namespace, name }) ?? []);
      return !isTypo && input && `the operator of ${labelOf(input)} creates such Pods`;
    },
  },
  'controller-adds-label': {
    'no-matching-pod': ({ subject, wanted, isTypo }) => {
      const template = subject.pods(subject.namespace).find(({ metadata, status }) => {
        const { actual, absent } = compareLabels(wanted, metadata.labels);
        const lacksOnlyGenerated =
          Object.keys(actual).length === 0 &&
          absent.some(Boolean) &&
          absent.every((key) => generatedLabel.test(key));
        return lacksOnlyGenerated && status.phase === undefined && !subject.hasPods(metadata.uid);
      });
      return !isTypo && template && `it selects a future Pod of ${template.metadata.name}`;
    },
  },
  'pod-labels-itself': {
    'no-matching-pod': ({ subject, wanted, isTypo }) => {
      const owner = findPodWithPermission(subject, ['patch', 'update'], ({ metadata }) => {
        const { actual, absent } = compareLabels(wanted, metadata.labels);
        const hasSome = absent.length > 0 && absent.length < Object.keys(wanted).length;
        return hasSome && Object.keys(actual).length === 0;
      });
      return !isTypo && owner && `a Pod of ${owner}, which may change Pods, labels itself`;
    },
  },
  'container-creates-pods': {
    'no-matching-pod': ({ subject, wanted, isTypo }) => {
      const owner = findPodWithPermission(subject, ['create'], ({ metadata }) => {
        const { absent } = compareLabels(wanted, metadata.labels);
        return absent.length > 0 && absent.length === Object.keys(wanted).length;
      });
      return !isTypo && owner && `${owner}, which may create Pods, creates such Pods`;
    },
  },
  'cluster-provides': {
    'missing-object': ({ subject, target: { kind, namespace } }) => {
      // An installation that brings an ingress controller means that controller's class.
      const isClass = kind === 'IngressClass' && subject.list(kind).length === 0;
      const isAlias = subject.entry.type === 'Service' && namespace !== subject.namespace;
      return (isClass || isAlias) && 'your cluster has it';
    },
    'no-matching-pod': ({ isPeer, isTypo }) => isPeer && !isTypo && 'your cluster has such Pods',
    'unknown-value': ({ intended }) => intended === undefined && 'your cluster has it',
  },
  'other-platform': {
    'no-matching-node': ({ subject }) =>
      matchesOtherPlatform(subject) && 'it is meant for Nodes of another platform',
  },
  'rejection-is-temporary': {
    'pod-rejected': ({ isTemporary }) => isTemporary && 'this has passed at the scheduled time',
  },
  'metrics-available': {
    'no-metrics': ({ subject, event }) =>
      !(getString(event, 'reason').endsWith('ResourceMetric') && lacksRequests(subject)) &&
      'your cluster can measure and scale the target',
  },
  'same-without-field': {
    'dropped-field': ({ isHarmless }) =>
      isHarmless && 'nothing changes, because the value asks for the default behavior',
  },
  'webhook-does-not-match': {
    webhook: ({ hasMatchConditions }) =>
      hasMatchConditions && 'its matchConditions exclude the request',
  },
  'installer-waits': {
    webhook: ({ possibleWait }) => possibleWait && `${possibleWait} waits for the webhook`,
  },
  'webhook-admits': { 'webhook-url': () => 'it admits every request unchanged' },
  'crd-is-installed': { 'stand-in': () => 'your cluster has it, and accepts them' },
  'deprecated-but-harmless': {
    'retired-api': ({ isDeprecation }) => isDeprecation && 'nothing depends on it',
  },
  'port-is-not-used': {
    'undeclared-port': ({ getsTraffic }) =>
      !getsTraffic && 'they get no traffic, since the port is named or the Service is headless',
    'blocked-port': ({ servesOtherPort }) => servesOtherPort && 'it is closed on purpose',
  },
  'container-listens': {
    'undeclared-port': ({ mayListen }) => mayListen && 'a container listens there anyway',
  },
  'variable-is-provided': {
    'unset-variable': ({ isMistake, hasUnknownSource }) =>
      (!isMistake || hasUnknownSource) &&
      'a webhook or a missing envFrom source defines it, or the program expands it',
  },
  'tool-replaces-object': {
    'immutable-field': ({ object: { metadata } }) => {
      const annotations = { ...metadata.labels, ...metadata.annotations };
      const isReplaced =
        'argocd.argoproj.io/hook' in annotations ||
        annotations['argocd.argoproj.io/sync-options']?.includes('Force=true') === true ||
        annotations['kustomize.toolkit.fluxcd.io/force']?.toLowerCase() === 'enabled';
      return isReplaced && 'Argo CD or Flux deletes the object first, as its annotation asks';
    },
  },
  'outage-by-design': {
    outage: ({ podCount, hasNewSelector }) =>
      podCount === 1 && !hasNewSelector && 'a single replica may be down while it is replaced',
  },
  'restarted-separately': {
    outage: ({ isJointRestart }) => isJointRestart && 'you restart its workloads one at a time',
  },
  'change-is-intended': {
    'claim-released': ({ isScaledDown }) => isScaledDown && 'you meant to scale it down',
    'secret-replaced': ({ isRandom }) => !isRandom && 'you meant to change it',
  },
  'value-is-reissued': {
    'secret-replaced': ({ isReissuable, isStale }) =>
      isReissuable && !isStale && 'the chart issues a new certificate or salt on purpose',
  },
  'restarted-later': {
    'stale-config': ({ workload, config }) => {
      if (getString(workload, 'spec', 'updateStrategy', 'type') === 'OnDelete')
        return 'you delete them yourself, as the strategy OnDelete requires';
      return (
        isReloaded(workload, config) && 'Reloader or Wave restarts them, as an annotation asks'
      );
    },
  },
  'controller-removes-finalizer': {
    finalizer: ({ isOperatorRemoved }) => !isOperatorRemoved && 'your cluster runs that controller',
  },
};

/** The assumption that keeps the jobs passing that were written before a rule existed. */
export const needsPhasesAssumption = 'rule-needs-phases';

export const assumptions: readonly Assumption<TryProblem, { readonly hasPhases: boolean }>[] = [
  ...Object.entries(table).map(([name, explainers]) => ({
    name,
    // Safe because each function gets only causes of its type.
    explain: ({ cause }: TryProblem) =>
      (cause && explainers[cause.type]?.(cause as never)) || undefined,
  })),
  {
    name: needsPhasesAssumption,
    explain: ({ rule }, { hasPhases }) =>
      !hasPhases && rulesThatNeedPhases.some((it) => it === rule)
        ? `this is intended (with PATH or --phases, it is the warning ${rule})`
        : undefined,
  },
];
