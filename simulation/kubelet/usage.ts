// The simulated resource use of Pods, which metrics.k8s.io and the autoscaler report.
import type { Pod } from '../../apiserver/kinds/objects.ts';
import { planPod, type BehaviorSources } from '../behaviors/plan.ts';
import { containerStatusOf } from './pod-status.ts';

export interface ContainerUsage {
  readonly name: string;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
}

/** Returns the use of each running container. By default, a container is nearly idle. */
export const podUsage = (pod: Pod, sources: BehaviorSources): ContainerUsage[] =>
  planPod(pod, sources)
    .containers.filter(({ container }) => containerStatusOf(pod, container.name)?.state?.running)
    .map(({ container: { name }, behavior: { cpuMillis = 1, memoryBytes = 16 * 2 ** 20 } }) => ({
      name,
      cpuMillis,
      memoryBytes,
    }));
