// No Node meets what a Pod asks for: a `nodeSelector` or node affinity such as `kubernetes.io/os:
// Linux`, a topology key, or the resource requests of a CronJob. prerequisites/ also reports the
// Nodes and labels that it adds.
// https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Node, Pod } from '../../../../apiserver/kinds/objects.ts';
import { matchesNodeAffinity } from '../../../../controllers/framework/reconcile/node-matching.ts';
import { allocatableOf, desiredRequestsOf } from '../../../../simulation/resources.ts';
import { affinityTermsOf } from '../../snapshot/pods.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { unknownValue, type AbsenceFacts } from '../shared/absence.ts';
import { clusterProvides } from '../shared/absence-assumptions.ts';
import {
  correctLabelKey,
  describeDifference,
  findNearMiss,
  formatLabels,
  labelKeysOf,
  type Labels,
} from '../shared/labels.ts';

interface Facts extends AbsenceFacts {
  /** Whether the Pod would fit a Node with another operating system or architecture. */
  readonly isOtherPlatform?: boolean;
  /** Whether `try` has added Nodes that fit. */
  readonly hasAddedNodes?: boolean;
}

export const noMatchingNodeRule: Rule<Facts> = {
  name: 'no-matching-node',
  severity: 'warning',
  summary: 'No Node meets the requirements of a Pod.',
  example: '`kubernetes.io/os: Linux`, a misspelled `topologyKey`, or a CronJob that fits no Node.',
  fix: 'Correct the label or the request.',
  checks: {
    *object(subject, { cronJobPods }) {
      yield* checkNodeSelector(subject);
      yield* checkTopologyKeys(subject);
      const admitted = cronJobPods?.get(subject.object.metadata.uid);
      if (admitted !== undefined && !(admitted instanceof ApiError))
        yield* checkResourcesFitNodes(subject, admitted);
    },
  },
  assumptions: [
    {
      name: 'other-platform',
      summary: 'The workload is meant for Windows or for another CPU architecture.',
      explain: ({ isOtherPlatform }) =>
        isOtherPlatform && 'it is meant for Nodes of another platform',
    },
    {
      ...clusterProvides,
      explain: ({ hasAddedNodes }) => hasAddedNodes && 'your cluster has such Nodes',
    },
    clusterProvides,
  ],
};

/** Kubelets set both labels, and older charts still select the deprecated one. */
const platformLabels = (key: 'os' | 'arch', value: string): Labels => ({
  [`kubernetes.io/${key}`]: value,
  [`beta.kubernetes.io/${key}`]: value,
});

/** A workload for one of these platforms is meant to match no Node in most clusters. */
export const otherPlatforms = [
  platformLabels('os', 'windows'),
  ...['arm', 'arm64', 'ppc64le', 's390x'].map((arch) => platformLabels('arch', arch)),
];

/** Whether the subject's Pods would fit a Node that also had `extraLabels`. */
function matchesSomeNode(subject: Subject, extraLabels: Labels = {}): boolean {
  const { pod } = subject;
  if (pod === undefined) return false;
  // Safe because the list holds Nodes.
  return (subject.list('Node') as Node[]).some((node) => {
    const metadata = { ...node.metadata, labels: { ...node.metadata.labels, ...extraLabels } };
    return matchesNodeAffinity(pod.spec, { ...node, metadata });
  });
}

const matchesOtherPlatform = (subject: Subject): boolean =>
  otherPlatforms.some((labels) => matchesSomeNode(subject, labels));

function describeMismatch({ spec }: Pod, nodes: readonly AnyObject[]): string {
  const { nodeSelector = {}, affinity } = spec;
  const nearMiss = findNearMiss(nodeSelector, nodes);
  if (nearMiss !== undefined) {
    const closest = `${nearMiss.object.metadata.name} has ${describeDifference(nearMiss)}`;
    return `nodeSelector ${formatLabels(nodeSelector)} matches no Node; ${closest}`;
  }
  // Some Node has all labels of the nodeSelector, so the affinity is what excludes it.
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = (required?.nodeSelectorTerms ?? []).map(
    ({ matchExpressions }) => labelSelectorFrom({ matchExpressions }).text,
  );
  return `the required node affinity ${terms.join(' or ')} matches no Node`;
}

function* checkNodeSelector(subject: Subject): Iterable<Problem<Facts>> {
  const { pod } = subject;
  if (pod === undefined || matchesSomeNode(subject)) return;
  const message = describeMismatch(pod, subject.list('Node'));
  const evidence = formatLabels(pod.spec.nodeSelector ?? {});
  yield { message, evidence, isOtherPlatform: matchesOtherPlatform(subject) };
}

/** See https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/. */
function* checkTopologyKeys(subject: Subject): Iterable<Problem<Facts>> {
  const { pod } = subject;
  if (pod === undefined) return;
  const nodeLabelKeys = labelKeysOf(subject.list('Node'));
  const terms = [...(pod.spec.topologySpreadConstraints ?? []), ...affinityTermsOf(pod)];
  for (const { topologyKey: key } of terms) {
    if (!nodeLabelKeys.includes(key))
      yield missingTopologyKey(key, correctLabelKey(key, nodeLabelKeys));
  }
}

export const missingTopologyKey = (key: string, intended: string | undefined): Problem<Facts> => ({
  message: `no Node has the label "${key}" (topologyKey)`,
  ...unknownValue(intended),
});

/** CPU is counted in thousandths of a core, memory and storage in bytes, and a GPU in units. */
function formatAmount(resource: string, amount: number): string {
  if (resource === 'cpu') return `${amount / 1000}`;
  const isExtendedResource = resource.includes('/');
  return isExtendedResource ? `${amount}` : `${Number((amount / 2 ** 30).toFixed(2))}Gi`;
}

function* checkResourcesFitNodes(subject: Subject, pod: Pod): Iterable<Problem<Facts>> {
  // Safe because the list holds Nodes.
  const nodes = subject.list('Node') as Node[];
  for (const [resource, amount] of desiredRequestsOf(pod)) {
    const largest = Math.max(0, ...nodes.map((node) => allocatableOf(node).get(resource) ?? 0));
    if (amount <= largest) continue;
    if (largest === 0) {
      // The user's cluster may have an extended resource, such as a GPU.
      yield {
        message: `its Pods request ${resource}, which no Node has`,
        ...unknownValue(undefined),
      };
    } else {
      const message = `its Pods request ${resource} ${formatAmount(resource, amount)}, but no Node has more than ${formatAmount(resource, largest)}`;
      yield { message };
    }
  }
}
