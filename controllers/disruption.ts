// The disruption controller. It keeps the status of PodDisruptionBudgets, which evictions spend.
import { keyOf } from '../apiserver/apimachinery/object-key.ts';
import { selectorOf, type ClusterView } from './framework/reconcile/object-cache.ts';
import {
  controllerOf,
  isPodReady,
  isTerminating,
  withCondition,
  type Objects,
  type Pod,
} from '../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watch,
  watchChanges,
  type Event,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from './framework/reconcile/reconciler.ts';
import { updateStatus } from './framework/reconcile/writes.ts';
import { resolveCount } from './workloads/pods.ts';
import { findScalable, scalableKinds } from './workloads/scalable.ts';

type Budget = Objects['PodDisruptionBudget'];

/** An evicted Pod that is not deleted within this time counts as healthy again. */
const deletionTimeoutMs = 120_000;

const unscalable: Readonly<Record<string, string>> = {
  DaemonSet: 'daemonsets.apps',
  Job: 'jobs.batch',
};

/** Adds up the desired replicas of the Pods' controllers. Returns a message if one is unknown. */
function countExpected(pods: readonly Pod[], cluster: ClusterView): number | string {
  const replicas = new Map<string, number>();
  for (const pod of pods) {
    const { namespace, name } = pod.metadata;
    const owner = controllerOf(pod);
    if (owner === undefined) continue;
    const resource = unscalable[owner.kind];
    if (resource !== undefined && /^(?:apps|batch)\//.test(owner.apiVersion))
      return `${resource} does not implement the scale subresource`;
    const direct = findScalable(cluster, namespace, owner);
    if (direct === 'unsupported') {
      // Custom resources are not observed, so their Pods stand in for their scale.
      replicas.set(owner.uid, (replicas.get(owner.uid) ?? 0) + 1);
      continue;
    }
    if (direct?.metadata.uid !== owner.uid) return `found no controllers for pod "${name}"`;
    const parent = controllerOf(direct);
    const deployment =
      parent?.kind === 'Deployment' ? cluster.get('Deployment', namespace, parent.name) : undefined;
    const { metadata, spec } = deployment ?? direct;
    replicas.set(metadata.uid, spec.replicas ?? 1);
  }
  return [...replicas.values()].reduce((sum, count) => sum + count, 0);
}

function withAllowance(budget: Budget, allowed: number, now: string, failure?: string) {
  const condition = {
    type: 'DisruptionAllowed',
    status: allowed > 0 ? 'True' : 'False',
    observedGeneration: budget.metadata.generation,
    lastTransitionTime: now,
    reason: failure ? 'SyncFailed' : allowed > 0 ? 'SufficientPods' : 'InsufficientPods',
    message: failure ?? '',
  };
  const conditions = withCondition(budget.status.conditions, condition, now);
  return { ...budget.status, disruptionsAllowed: allowed, conditions };
}

function reconcileBudget(budget: Budget, { cluster, nowMs, now }: ReconcileContext): Result {
  const { minAvailable, maxUnavailable } = budget.spec;
  const pods = cluster.select('Pod', budget.metadata.namespace, selectorOf(budget));
  const needsScale = maxUnavailable !== undefined || typeof minAvailable === 'string';
  const expectedPods = needsScale ? countExpected(pods, cluster) : pods.length;
  if (typeof expectedPods === 'string') {
    const message = `Failed to calculate the number of expected pods: ${expectedPods}`;
    const onSuccess = () => warningEvent(budget, 'CalculateExpectedPodCountFailed', message);
    const status = withAllowance(budget, 0, now, expectedPods);
    return { writes: [updateStatus(budget, status, { onSuccess })] };
  }
  const desiredHealthy =
    maxUnavailable === undefined
      ? resolveCount(minAvailable, expectedPods, Math.ceil)
      : Math.max(0, expectedPods - resolveCount(maxUnavailable, expectedPods, Math.ceil));
  const live = new Map(
    pods.filter((pod) => !isTerminating(pod)).map((pod) => [pod.metadata.name, pod]),
  );
  const expiryOf = ([, time]: [string, string]): number => Date.parse(time) + deletionTimeoutMs;
  const disrupted = Object.entries(budget.status.disruptedPods ?? {}).filter(
    (entry) => expiryOf(entry) > nowMs && live.has(entry[0]),
  );
  // An evicted Pod does not count as healthy while its deletion is expected.
  for (const [name] of disrupted) live.delete(name);
  const currentHealthy = [...live.values()].filter(isPodReady).length;
  const allowed = expectedPods > 0 ? Math.max(0, currentHealthy - desiredHealthy) : 0;
  const write = updateStatus(budget, {
    ...withAllowance(budget, allowed, now),
    observedGeneration: budget.metadata.generation,
    disruptedPods: disrupted.length > 0 ? Object.fromEntries(disrupted) : undefined,
    currentHealthy,
    desiredHealthy,
    expectedPods,
  });
  return {
    writes: [write],
    events: write && explainSelection(budget, pods, needsScale),
    requeueAtMs: Math.min(...disrupted.map(expiryOf)),
  };
}

function explainSelection(budget: Budget, pods: readonly Pod[], needsScale: boolean): Event[] {
  if (pods.length === 0) return [normalEvent(budget, 'NoPods', 'No matching pods found')];
  if (!needsScale || pods.every(controllerOf)) return [];
  const message =
    'Pods selected by this PodDisruptionBudget were found to be unmanaged. As a result, its status ' +
    'cannot be calculated correctly. To account for these pods, set ".spec.minAvailable" to an integer.';
  return [warningEvent(budget, 'UnmanagedPods', message)];
}

export const disruptionController: Reconciler<'PodDisruptionBudget'> = {
  kind: 'PodDisruptionBudget',
  identity: 'disruption-controller',
  component: 'controllermanager',
  watches: [
    watch('Pod', (pod, cluster) => cluster.selecting('PodDisruptionBudget', pod).map(keyOf)),
    ...scalableKinds.map((kind) =>
      watchChanges(kind, (before, after, cluster) =>
        before === undefined || before.spec.replicas === after?.spec.replicas
          ? []
          : cluster.list('PodDisruptionBudget', before.metadata.namespace).map(keyOf),
      ),
    ),
  ],
  reconcile: reconcileBudget,
};
