// Lets a real process take the place of a simulated container, as `test-controller --pod-program`
// does. The kubelet stays the only writer of the Pod's status. The process's owner starts one process
// for each `containerID` that the status shows as running, and the kubelet reads the outcome here.
import type { Pod } from '../../apiserver/kinds/objects.ts';
import type { Container, ContainerPlan, RealContainer } from './container-plan.ts';

/** Returns undefined if the container is simulated. It is asked only about main containers. */
export type RealContainerFinder = (pod: Pod, container: Container) => RealContainer | undefined;

/** A container that cannot be started at all keeps its plan. */
export function withRealContainer(
  pod: Pod,
  plan: ContainerPlan,
  find: RealContainerFinder | undefined,
): ContainerPlan {
  if (plan.role !== 'main' || plan.startError !== undefined) return plan;
  const real = find?.(pod, plan.container);
  // After a deletion, the container runs until its process exits or the grace period ends.
  return real === undefined ? plan : { ...plan, real, stopAfterMs: Infinity };
}
