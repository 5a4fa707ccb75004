// The settings that simulated controllers receive.
import type { Pod } from '../apiserver/kinds/objects.ts';
import type { BehaviorSources } from './behaviors/plan.ts';
import type { PodMemory } from './kubelet/sync-context.ts';
import type { ContainerUsage } from './kubelet/usage.ts';
import type { Release } from '../apiserver/releases/release.ts';

export interface SimulationSettings {
  readonly nodeCount: number;
  /** The release that the kubelets report. */
  readonly release: Release;
  /** Whether work that no container does, such as creating a Secret, blocks as in a cluster. */
  readonly isStrict: boolean;
  /** Whether a Pod waits for a ReadWriteOnce volume that another Node holds. `try` switches it on. */
  readonly attachment: { isExclusive: boolean };
  readonly timing: 'instant' | 'realistic';
  readonly behaviors: BehaviorSources;
  /** The kubelet's memory of each Pod, by UID. */
  readonly podMemories: Map<string, PodMemory>;
  /** Returns the CPU and memory use of each running container. */
  readonly podUsage: (pod: Pod) => ContainerUsage[];
}
