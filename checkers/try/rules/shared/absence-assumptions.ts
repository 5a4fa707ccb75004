// Some problems are harmless under an assumption that `frontdesk try` cannot verify. Such a problem
// is reported as a note instead of a finding. For example, a missing Secret is only a note if a
// cert-manager Certificate names it, "assuming that" the Certificate's controller creates it.
//
// A check attaches a `cause` to its problem, with the facts that the assumptions need (problem.ts).
// In a cause, `subject` is the object that was checked, and `target` is the object that it names.
//
// The first assumption that applies wins. The names are a public interface, and
// docs/reference/try.md explains each one.
import { getString, getStringMap } from '../../../../apiserver/apimachinery/field-accessors.js';
import type { Assumption } from '../../../assumptions.js';
import { knownProjects } from '../../../known-projects.js';
import { labelOf } from '../../snapshot/snapshot.js';
import { unrenderedSourceAssumption, type GitOpsFacts } from '../../trial/gitops-state.js';
import { rulesThatNeedPhases } from '../all-rules.js';
import { measuresWithoutRequests } from '../installation/missing-scale-target.js';
import { matchesOtherPlatform } from '../installation/no-matching-node.js';
import type { Cause, CauseOf, RuleProblem } from '../rule.js';
import { findCreatingWorkloads, predictObjects } from './creators.js';
import {
  findOperatorInputForObject,
  findOperatorInputForPods,
  findPodCreatingWorkload,
  findSelfLabelingWorkload,
  findTemplateOfFuturePods,
  isSystemObject,
  selectsSystemPods,
} from './likely-origins.js';
import { isGoverningServiceUsed } from './signs-of-use.js';

/** The words that follow "assuming that", or a falsy value if the assumption does not apply. */
type Explanation = string | false | undefined;

/** An assumption has one function for each type of cause that it can excuse. */
type Explainers = { [Type in Cause['type']]?: (cause: CauseOf<Type>) => Explanation };

/** The outer key is the name of an assumption, and the inner key is a type of cause. */
const explainersByName: Readonly<Record<string, Explainers>> = {
  'system-object': {
    'missing-object': (cause) => isSystemObject(cause) && 'it is part of your cluster',
    'no-matching-pod': (cause) =>
      selectsSystemPods(cause) && 'it selects system Pods, which are not simulated',
  },
  'controller-creates-object': {
    'missing-object': ({ subject, target }) => {
      const predicted = predictObjects(subject, target).find(({ name }) => name === target.name);
      // `input` is the object from which the controller creates it, such as a Certificate.
      return predicted && `the controller of ${labelOf(predicted.input)} creates it`;
    },
  },
  'container-creates-object': {
    'missing-object': ({ subject, target }) => {
      const creators = findCreatingWorkloads(subject, target);
      const creator = creators.find(({ names }) => names.includes(target.name));
      return creator && `${creator.label}, which names it and may create it, does so`;
    },
  },
  'operator-creates-object': {
    'missing-object': (cause) => {
      const customResource = findOperatorInputForObject(cause);
      return customResource && `the operator of ${labelOf(customResource)} creates it`;
    },
    'no-matching-pod': (cause) => {
      const customResource = findOperatorInputForPods(cause);
      return customResource && `the operator of ${labelOf(customResource)} creates such Pods`;
    },
  },
  'controller-adds-label': {
    'no-matching-pod': (cause) => {
      const template = findTemplateOfFuturePods(cause);
      return template && `it selects a future Pod of ${template.metadata.name}`;
    },
  },
  'pod-labels-itself': {
    'no-matching-pod': (cause) => {
      const workload = findSelfLabelingWorkload(cause);
      return workload && `a Pod of ${workload}, which may change Pods, labels itself`;
    },
  },
  'container-creates-pods': {
    'no-matching-pod': (cause) => {
      const workload = findPodCreatingWorkload(cause);
      return workload && `${workload}, which may create Pods, creates such Pods`;
    },
  },
  'cluster-provides': {
    'missing-object': ({ subject, target: { kind, namespace } }) => {
      // Only a project without an IngressClass of its own expects the class from the cluster.
      const isClustersClass = kind === 'IngressClass' && subject.list(kind).length === 0;
      // An ExternalName Service may be the alias of a Service that another project installs.
      const isAlias = subject.entry.type === 'Service' && namespace !== subject.namespace;
      return (isClustersClass || isAlias) && 'your cluster has it';
    },
    // A peer selector, as in a NetworkPolicy's `from`, may be meant for the Pods of other software.
    'no-matching-pod': ({ isPeer, isTypo }) => isPeer && !isTypo && 'your cluster has such Pods',
    // `intended` is an existing value that the unknown one probably misspells.
    'unknown-value': ({ intended }) => intended === undefined && 'your cluster has it',
    // `try` has added simulated Nodes, so that the project's Pods can be scheduled.
    'added-nodes': ({ isOtherPlatform }) => !isOtherPlatform && 'your cluster has such Nodes',
  },
  'other-platform': {
    'added-nodes': ({ isOtherPlatform }) =>
      isOtherPlatform && 'it is meant for Nodes of another platform',
    'no-matching-node': ({ subject }) =>
      matchesOtherPlatform(subject) && 'it is meant for Nodes of another platform',
  },
  // The Pod of a CronJob would be rejected now, for example by a quota.
  'rejection-is-temporary': {
    'pod-rejected': ({ isTemporary }) => isTemporary && 'this has passed at the scheduled time',
  },
  'metrics-available': {
    'no-metrics': ({ subject, event }) => {
      const isAboutResources = getString(event, 'reason').endsWith('ResourceMetric');
      const failsInEveryCluster = isAboutResources && measuresWithoutRequests(subject);
      return !failsInEveryCluster && 'your cluster can measure and scale the target';
    },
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
    // `possibleWait` describes an earlier action of the installer.
    webhook: ({ possibleWait }) => possibleWait && `${possibleWait} waits for the webhook`,
  },
  'webhook-admits': { 'webhook-url': () => 'it admits every request unchanged' },
  // A stand-in is a CRD that `try` has made up for custom resources of an unknown kind.
  'crd-is-installed': { 'stand-in': () => 'your cluster has it, and accepts them' },
  'deprecated-but-harmless': {
    // Each server warning has this cause, as does an RBAC rule for a resource that is not served.
    'possible-deprecation': ({ isDeprecation }) => isDeprecation && 'nothing depends on it',
  },
  'port-is-not-used': {
    'undeclared-port': ({ getsTraffic }) =>
      !getsTraffic && 'they get no traffic, since the port is named or the Service is headless',
    'blocked-port': ({ isUsed }) => !isUsed && 'it is closed on purpose',
  },
  'other-policy-allows': {
    'blocked-port': ({ subject }) => {
      // Network plugins have policies of their own, such as CiliumNetworkPolicy.
      const resources = subject.customResources(subject.namespace).map(({ object }) => object);
      const policy = resources.find(({ kind }) => kind.endsWith('NetworkPolicy'));
      return policy && `${labelOf(policy)}, which was not evaluated, allows it`;
    },
  },
  'pods-need-no-dns': {
    'missing-object': ({ subject, target }) =>
      subject.entry.type === 'StatefulSet' &&
      target.kind === 'Service' &&
      !isGoverningServiceUsed(subject, target.name) &&
      'its Pods need stable names, but no DNS records',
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
      const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
      const isReplaced = knownProjects.some(({ replacesObject }) =>
        replacesObject?.(labelsAndAnnotations),
      );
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
  'new-project': { 'no-old-version': () => 'it is new, and was not renamed' },
  'change-is-intended': {
    'claim-released': ({ isScaledDown }) => isScaledDown && 'you meant to scale it down',
    'secret-replaced': ({ isRandom }) => !isRandom && 'you meant to change it',
  },
  'value-is-reissued': {
    'secret-replaced': ({ isReissuable, isStale: isOldValueInUse }) =>
      isReissuable && !isOldValueInUse && 'the chart issues a new certificate or salt on purpose',
  },
  'restarted-later': {
    'stale-config': ({ workload, config }) => {
      if (getString(workload, 'spec', 'updateStrategy', 'type') === 'OnDelete')
        return 'you delete them yourself, as the strategy OnDelete requires';
      const annotations = {
        ...getStringMap(workload, 'spec', 'template', 'metadata', 'annotations'),
        ...workload.metadata.annotations,
      };
      const isRestarted = knownProjects.some((it) => it.restartsWorkload?.(annotations, config));
      return isRestarted && 'Reloader or Wave restarts them, as an annotation asks';
    },
  },
  'controller-removes-finalizer': {
    finalizer: ({ isOperatorRemoved }) => !isOperatorRemoved && 'your cluster runs that controller',
  },
  'operator-adds-no-finalizer': { 'possible-finalizer': () => 'the operator adds none' },
  // The flag is `helm upgrade --reuse-values`.
  'values-are-not-reused': { 'reused-values': () => 'you do not upgrade with that flag' },
};

type TryAssumption = Assumption<RuleProblem, { readonly hasPhases: boolean } & GitOpsFacts>;

function toAssumption(name: string, explainers: Explainers): TryAssumption {
  return {
    name,
    explain: ({ cause }) => {
      if (cause === undefined) return undefined;
      // Safe because each function gets only causes of its type.
      return explainers[cause.type]?.(cause as never) || undefined;
    },
  };
}

/**
 * A run of only `-f` or a command has no phases (install, upgrade and so on). Some rules give only
 * notes in such a run, so that existing CI jobs with --fail-on-warning keep passing.
 */
export const needsPhasesAssumption: TryAssumption = {
  name: 'rule-needs-phases',
  explain: ({ rule }, { hasPhases }) =>
    !hasPhases && rulesThatNeedPhases.some((it) => it === rule)
      ? `this is intended (with PATH or --phases, it is the warning ${rule})`
      : undefined,
};

export const assumptions: readonly TryAssumption[] = [
  ...Object.entries(explainersByName).map(([name, explainers]) => toAssumption(name, explainers)),
  unrenderedSourceAssumption,
  needsPhasesAssumption,
];
