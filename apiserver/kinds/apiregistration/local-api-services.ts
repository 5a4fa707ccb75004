// Builds the APIService objects for locally served groups, which `kubectl get apiservices` shows as
// Local. The caller persists them. Priorities are modeled on kube-apiserver's aggregator.
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { ResourceRegistry } from '../resource-registry.ts';

const corePriority = 18000;
export const customPriority = 1000;
export const customVersionPriority = 100;

/**
 * Marks automatically managed APIServices. With 'onstart', the object is created at server startup.
 * With 'true', it is created and deleted along with its group version.
 */
export const autoManagedLabel = 'kube-aggregator.kubernetes.io/automanaged';

export const localAvailability = {
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
} as const;

export interface GroupVersion {
  readonly group: string;
  readonly version: string;
}

/**
 * Returns an APIService for each group version outside apiregistration.k8s.io. `now` (RFC 3339) is
 * the transition time of the Available condition. The simulated metrics API gets none, so that the
 * metrics-server chart can create its own.
 */
export function localApiServices(resources: ResourceRegistry, now: string): KubeObject[] {
  return resources
    .groups()
    .filter(({ name }) => name !== 'apiregistration.k8s.io' && name !== 'metrics.k8s.io')
    .flatMap(({ name: group, versions }, index) =>
      versions.map((version, position) =>
        buildApiService({ group, version }, now, {
          managed: 'onstart',
          // Priorities descend in discovery order, but never fall below that of CRDs.
          groupPriorityMinimum: Math.max(corePriority - index * 100, customPriority),
          versionPriority: (versions.length - position) * 15,
        }),
      ),
    );
}

/** Returns the APIService for a group version that is served by CRDs. */
export const customApiService = (groupVersion: GroupVersion, now: string): KubeObject =>
  buildApiService(groupVersion, now, {
    managed: 'true',
    groupPriorityMinimum: customPriority,
    versionPriority: customVersionPriority,
  });

interface ApiServiceOptions {
  readonly managed: 'onstart' | 'true';
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
}

const buildApiService = (
  { group, version }: GroupVersion,
  now: string,
  { managed, ...priorities }: ApiServiceOptions,
): KubeObject => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: `${version}.${group}`, labels: { [autoManagedLabel]: managed } },
  spec: { ...(group === '' ? {} : { group }), version, ...priorities },
  status: {
    conditions: [
      {
        type: 'Available',
        ...localAvailability,
        lastTransitionTime: now,
      },
    ],
  },
});
