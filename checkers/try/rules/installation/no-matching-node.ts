// The rule `no-matching-node`, for a `nodeSelector` or a required node affinity that no Node meets,
// such as `kubernetes.io/os: Linux` instead of `linux`. The `subject` is the workload being
// checked. The `cause` of a problem lets ../assumptions.ts reduce it to a note if the workload is
// meant for another platform, such as Windows.
// https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.js';
import type { Node, Pod } from '../../../../apiserver/kinds/objects.js';
import { matchesNodeAffinity } from '../../../../controllers/framework/reconcile/node-matching.js';
import type { AnyObject } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import { describeDifference, findNearMiss, formatLabels, type Labels } from '../shared/labels.js';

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

export const matchesOtherPlatform = (subject: Subject): boolean =>
  otherPlatforms.some((labels) => matchesSomeNode(subject, labels));

export function* checkNodeSelector(subject: Subject): Iterable<RuleProblem> {
  const { pod } = subject;
  if (pod === undefined || matchesSomeNode(subject)) return;
  yield {
    rule: 'no-matching-node',
    message: describeMismatch(pod, subject.list('Node')),
    cause: { type: 'no-matching-node', subject },
  };
}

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
