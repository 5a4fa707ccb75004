// Explains once why a workload stays pending in a cluster without simulated nodes.
import type { ApiDeps } from '../api-deps.js';
import type { Log } from './logger.js';

const workloads = [
  ['', 'pods'],
  ['', 'replicationcontrollers'],
  ['apps', 'daemonsets'],
  ['apps', 'deployments'],
  ['apps', 'replicasets'],
  ['apps', 'statefulsets'],
  ['batch', 'cronjobs'],
  ['batch', 'jobs'],
] as const;

/** Observes only keys, so that it loads no watch cache. */
export function hintAtSimulation({ resources: registry, layout, caches }: ApiDeps, log: Log): void {
  const resources = workloads.flatMap(
    ([group, plural]) => registry.find(group, 'v1', plural) ?? [],
  );
  const kinds = new Map(resources.map((resource) => [layout.path(resource), resource.kind]));
  const stop = caches.observe((storagePath, path) => {
    const kind = kinds.get(storagePath);
    if (kind === undefined) return;
    stop();
    log('workloads do not run without --simulated-nodes', { workload: `${kind} ${path}` });
  });
}
