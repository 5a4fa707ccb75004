// The DaemonSet controller, which keeps one Pod on each eligible Node.
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import { keyOf } from '../../../apiserver/apimachinery/object-key.ts';
import {
  isPodFinished,
  isPodReady,
  isTerminating,
  type Node,
  type Objects,
  type Observed,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watchChanges,
  type Event,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../../framework/reconcile/reconciler.ts';
import { updateStatus } from '../../framework/reconcile/writes.ts';
import { byAge, findDependents, watchOrphans } from '../ownership.ts';
import {
  availabilityOf,
  createPod,
  deletePod,
  isPodActive,
  maxPodWritesPerPass,
  resolveCount,
  withLabels,
} from '../pods.ts';
import { pruneHistory, readHistory, revisionLabel } from '../revisions.ts';
import { pinToNode, placementOn, targetNodeOf, withDaemonTolerations } from './placement.ts';

type DaemonSet = Objects['DaemonSet'];

interface DaemonNode {
  readonly name: string;
  readonly placement: ReturnType<typeof placementOn>;
  /** Oldest first. */
  readonly pods: Pod[];
}

interface State {
  readonly set: DaemonSet;
  readonly nodes: readonly DaemonNode[];
  readonly isUpdated: (pod: Pod) => boolean;
  readonly isAvailable: (pod: Pod) => boolean;
}

interface Changes {
  /** The names of the Nodes that need a new Pod. */
  readonly create: string[];
  readonly remove: Pod[];
}

const schedulingFields = (node: Node | undefined): Json =>
  node === undefined ? false : { labels: node.metadata.labels, taints: node.spec.taints };

export const daemonSetController: Reconciler<'DaemonSet'> = {
  kind: 'DaemonSet',
  identity: 'daemon-set-controller',
  component: 'daemonset-controller',
  owns: ['Pod', 'ControllerRevision'],
  watches: [
    watchOrphans('Pod', 'DaemonSet'),
    watchOrphans('ControllerRevision', 'DaemonSet'),
    watchChanges('Node', (before, after, cluster) =>
      semanticDeepEqual(schedulingFields(before), schedulingFields(after))
        ? []
        : cluster.list('DaemonSet').map(keyOf),
    ),
  ],
  reconcile,
};

const hashOf = ({ metadata }: Observed): string => metadata.labels?.[revisionLabel] ?? '';

function reconcile(set: DaemonSet, { cluster, nowMs }: ReconcileContext): Result {
  if (isTerminating(set)) return {};
  const { owned, transfers } = findDependents(cluster, set, 'Pod');
  if (transfers.length > 0) return { writes: transfers };
  const history = readHistory(cluster, set, revisionLabel);
  if ('writes' in history) return history;
  const hash = hashOf(history.latest);
  const spec = withDaemonTolerations(set.spec.template.spec ?? { containers: [] });
  const nodes = new Map<string | undefined, DaemonNode>();
  for (const node of cluster.list('Node').sort(byAge)) {
    const { name } = node.metadata;
    nodes.set(name, { name, placement: placementOn(node, spec), pods: [] });
  }
  for (const pod of owned.sort(byAge)) nodes.get(targetNodeOf(pod))?.pods.push(pod);
  const { isAvailable, nextChangeMs } = availabilityOf(owned, set.spec, nowMs);
  const isUpdated = (pod: Pod): boolean => hashOf(pod) === hash;
  const state: State = { set, nodes: [...nodes.values()], isUpdated, isAvailable };

  const changes = plan(state);
  // The Pod garbage collector removes only the Pods that were bound to a missing Node.
  const withoutNode = owned.filter(
    (pod) =>
      pod.spec.nodeName === undefined && !nodes.has(targetNodeOf(pod)) && !isTerminating(pod),
  );
  const removed = [...changes.remove, ...withoutNode].slice(0, maxPodWritesPerPass);
  const generation = set.metadata.annotations?.['deprecated.daemonset.template.generation'] ?? '1';
  const labels = { [revisionLabel]: hash, 'pod-template-generation': generation };
  const template = withLabels(set.spec.template, labels);
  const inUse = new Set(owned.map(hashOf));
  return {
    writes: [
      ...removed.map((pod) => deletePod(set, pod)),
      ...changes.create
        .slice(0, maxPodWritesPerPass)
        .map((name) => createPod(set, { ...template, spec: pinToNode(spec, name) })),
    ],
    events: removed.filter(isPodFinished).map((pod) => finishedPodEvent(set, pod)),
    andThen: () => ({
      writes: [
        updateStatus(set, computeStatus(state)),
        ...pruneHistory(set, history, (revision) => inUse.has(hashOf(revision))),
      ],
    }),
    requeueAtMs: nextChangeMs,
  };
}

function finishedPodEvent(set: DaemonSet, pod: Pod): Event {
  const subject = `daemon pod ${keyOf(pod)} on node ${targetNodeOf(pod) ?? ''}`;
  return pod.status.phase === 'Failed'
    ? warningEvent(set, 'FailedDaemonPod', `Found failed ${subject}, will try to kill it`)
    : normalEvent(set, 'SucceededDaemonPod', `Found succeeded ${subject}, will try to delete it`);
}

function plan(state: State): Changes {
  const { set, nodes, isUpdated } = state;
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  const eligible = nodes.filter(({ placement }) => placement === 'run');
  const isRolling = type !== 'OnDelete';
  const maxSurge = isRolling
    ? resolveCount(rollingUpdate?.maxSurge, eligible.length, Math.ceil)
    : 0;
  const changes: Changes = { create: [], remove: [] };
  for (const { name, placement, pods } of nodes) {
    const active = placement === 'remove' ? [] : pods.filter(isPodActive);
    // During a surge, a Node keeps an old Pod and an updated one.
    const kept =
      maxSurge > 0 ? [active.find(isUpdated), active.find((pod) => !isUpdated(pod))] : [active[0]];
    changes.remove.push(...pods.filter((pod) => !isTerminating(pod) && !kept.includes(pod)));
    // Without a surge, a terminating Pod blocks its replacement until it has stopped.
    const occupying =
      maxSurge > 0 ? active : pods.filter((pod) => !isPodFinished(pod) || !isTerminating(pod));
    if (placement === 'run' && occupying.length === 0) changes.create.push(name);
  }
  // The update works on the Pods that remain after those deletions.
  const remaining = eligible.map((node) => ({
    ...node,
    pods: node.pods.filter((pod) => !isTerminating(pod) && !changes.remove.includes(pod)),
  }));
  if (!isRolling) return changes;
  const update = maxSurge > 0 ? surge(state, remaining, maxSurge) : replace(state, remaining);
  return {
    create: [...changes.create, ...update.create],
    remove: [...changes.remove, ...update.remove],
  };
}

/** Deletes old Pods first. One that is unavailable anyway goes without regard to the limit. */
function replace({ set, isUpdated, isAvailable }: State, nodes: readonly DaemonNode[]): Changes {
  const { maxUnavailable } = set.spec.updateStrategy?.rollingUpdate ?? {};
  const limit = Math.max(1, resolveCount(maxUnavailable, nodes.length, Math.ceil));
  const budget = limit - nodes.filter(({ pods }) => !pods.some(isAvailable)).length;
  const old = nodes.flatMap(({ pods }) => pods.filter((pod) => !isUpdated(pod)));
  const unavailable = old.filter((pod) => !isAvailable(pod));
  return {
    create: [],
    remove: [...unavailable, ...old.filter(isAvailable).slice(0, Math.max(0, budget))],
  };
}

/** Creates an updated Pod beside the old one, and deletes the old one once it is not needed. */
function surge(
  { isUpdated, isAvailable }: State,
  nodes: readonly DaemonNode[],
  limit: number,
): Changes {
  const changes: Changes = { create: [], remove: [] };
  // These Nodes need the budget. One whose old Pod is unavailable gets a new Pod without it.
  const waiting: string[] = [];
  let budget = limit;
  for (const { name, pods } of nodes) {
    const old = pods.find((pod) => !isUpdated(pod));
    const updated = pods.find(isUpdated);
    if (old === undefined) continue;
    if (updated === undefined) (isAvailable(old) ? waiting : changes.create).push(name);
    else if (isAvailable(updated) || !isPodReady(old)) changes.remove.push(old);
    else budget -= 1;
  }
  changes.create.push(...waiting.slice(0, Math.max(0, budget)));
  return changes;
}

function computeStatus({ set, nodes, isUpdated, isAvailable }: State): DaemonSet['status'] {
  const eligible = nodes.filter(({ placement }) => placement === 'run');
  // During a surge, the old Pod represents its Node.
  const scheduled = eligible.flatMap(
    ({ pods }) => pods.find((pod) => !isUpdated(pod)) ?? pods[0] ?? [],
  );
  const numberAvailable = scheduled.filter(isAvailable).length;
  return {
    ...set.status,
    observedGeneration: set.metadata.generation,
    desiredNumberScheduled: eligible.length,
    currentNumberScheduled: scheduled.length,
    numberMisscheduled: nodes.filter(({ pods }) => pods.length > 0).length - scheduled.length,
    updatedNumberScheduled: scheduled.filter(isUpdated).length,
    numberReady: scheduled.filter(isPodReady).length,
    numberAvailable,
    numberUnavailable: eligible.length - numberAvailable,
  };
}
