// Decides which Nodes a DaemonSet runs on, and binds its Pods to them through node affinity.
import type { CoreV1 } from '../../../schemas/built-in-types.js';
import {
  findUntoleratedTaint,
  isTolerated,
  matchesNodeAffinity,
} from '../../framework/reconcile/node-matching.ts';
import type { Node, Pod } from '../../../apiserver/kinds/objects.ts';

export type PodSpec = CoreV1.PodSpec;

const toleration = (condition: string, effect: string): CoreV1.Toleration => ({
  key: `node.kubernetes.io/${condition}`,
  operator: 'Exists',
  effect,
});

const daemonTolerations = [
  toleration('not-ready', 'NoExecute'),
  toleration('unreachable', 'NoExecute'),
  toleration('disk-pressure', 'NoSchedule'),
  toleration('memory-pressure', 'NoSchedule'),
  toleration('pid-pressure', 'NoSchedule'),
  toleration('unschedulable', 'NoSchedule'),
];

/** Adds the tolerations that every daemon Pod gets. They replace ones with a time limit. */
export function withDaemonTolerations(spec: PodSpec): PodSpec {
  const tolerations = [...(spec.tolerations ?? [])];
  const forHostNetwork =
    spec.hostNetwork === true ? [toleration('network-unavailable', 'NoSchedule')] : [];
  for (const added of [...daemonTolerations, ...forHostNetwork]) {
    const index = tolerations.findIndex(
      ({ key, operator, effect }) =>
        key === added.key && operator === added.operator && effect === added.effect,
    );
    tolerations[index < 0 ? tolerations.length : index] = added;
  }
  return { ...spec, tolerations };
}

/** `keep` means that an existing Pod may stay on the Node, but that none is created there. */
export function placementOn(node: Node, spec: PodSpec): 'run' | 'keep' | 'remove' {
  const { name } = node.metadata;
  const namesOtherNode = spec.nodeName !== undefined && spec.nodeName !== name;
  if (namesOtherNode || !matchesNodeAffinity(spec, node)) return 'remove';
  if (findUntoleratedTaint(spec, node) === undefined) return 'run';
  const { taints = [] } = node.spec;
  const evicts = taints.some((taint) => taint.effect === 'NoExecute' && !isTolerated(taint, spec));
  return evicts ? 'remove' : 'keep';
}

export function pinToNode(spec: PodSpec, nodeName: string): PodSpec {
  const term = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] };
  const nodeAffinity = {
    ...spec.affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] },
  };
  return { ...spec, affinity: { ...spec.affinity, nodeAffinity } };
}

/** Returns the Node that a Pod runs on or is pinned to. */
export const targetNodeOf = ({ spec }: Pod): string | undefined =>
  spec.nodeName ??
  spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms
    .flatMap(({ matchFields = [] }) => matchFields)
    .find(({ operator }) => operator === 'In')?.values?.[0];
