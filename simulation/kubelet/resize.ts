// In-place resize: applies changed container resources if they fit on the Node.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import {
  findCondition,
  isPodFinished,
  withCondition,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import { normalEvent, warningEvent } from '../../controllers/framework/reconcile/reconciler.ts';
import { semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { allocatableOf, allocatedRequestsOf, desiredRequestsOf } from '../resources.ts';
import { restartNow } from './container.ts';
import type { ContainerState, PodStatus } from './pod-status.ts';
import type { SyncContext } from './sync-context.ts';

const pendingType = 'PodResizePending';

export const isResizeDeferred = ({ status }: Pod): boolean =>
  findCondition(status.conditions, pendingType)?.reason === 'Deferred';

const isOutOfDate = ({ plan, status }: ContainerState): boolean =>
  status.resources !== undefined &&
  status.state?.terminated === undefined &&
  !semanticDeepEqual(status.resources, plan.container.resources);

/** Updates `states`, and returns the Pod's conditions. */
export function resize(
  sync: SyncContext,
  states: readonly ContainerState[],
  cluster: ClusterView,
): PodStatus['conditions'] {
  const { pod, events, now } = sync;
  const { conditions } = pod.status;
  const changed = states.filter(isOutOfDate);
  const obstacle = changed.length === 0 ? undefined : checkFit(pod, cluster);
  if (obstacle !== undefined) {
    if (findCondition(conditions, pendingType)?.reason !== obstacle.reason)
      events.push(warningEvent(pod, `Resize${obstacle.reason}`, obstacle.message));
    const observedGeneration = pod.metadata.generation;
    const condition = { type: pendingType, observedGeneration, status: 'True', ...obstacle };
    return withCondition(conditions, condition, now);
  }
  for (const state of changed) {
    const { resources = {} } = state.plan.container;
    const resized = { ...state.status, resources, allocatedResources: resources.requests };
    state.status = needsRestart(state)
      ? restartNow(sync, state.plan, resized, 'resize requires restart')
      : resized;
  }
  if (changed.length > 0) events.push(normalEvent(pod, 'ResizeCompleted', 'Pod resize completed'));
  return conditions?.filter(({ type }) => type !== pendingType);
}

const needsRestart = ({ plan: { container }, status }: ContainerState): boolean =>
  status.state?.running !== undefined &&
  (container.resizePolicy ?? []).some(
    ({ resourceName: name, restartPolicy }) =>
      restartPolicy === 'RestartContainer' &&
      (['requests', 'limits'] as const).some(
        (kind) => container.resources?.[kind]?.[name] !== status.resources?.[kind]?.[name],
      ),
  );

function checkFit(pod: Pod, cluster: ClusterView): { reason: string; message: string } | undefined {
  const { nodeName = '' } = pod.spec;
  const node = cluster.get('Node', undefined, nodeName);
  const others = cluster
    .podsOnNode(nodeName)
    .filter((other) => other !== pod && !isPodFinished(other));
  for (const resource of ['cpu', 'memory']) {
    const requested = desiredRequestsOf(pod).get(resource) ?? 0;
    if (node === undefined || requested <= (allocatedRequestsOf(pod).get(resource) ?? 0)) continue;
    const capacity = allocatableOf(node).get(resource) ?? 0;
    const amounts = `${resource}, requested: ${requested}`;
    if (requested > capacity) {
      const message = `Node didn't have enough capacity: ${amounts}, capacity: ${capacity}`;
      return { reason: 'Infeasible', message };
    }
    const used = others.reduce(
      (sum, other) => sum + (allocatedRequestsOf(other).get(resource) ?? 0),
      0,
    );
    if (used + requested > capacity) {
      const message = `Node didn't have enough resource: ${amounts}, used: ${used}, capacity: ${capacity}`;
      return { reason: 'Deferred', message };
    }
  }
  return undefined;
}
