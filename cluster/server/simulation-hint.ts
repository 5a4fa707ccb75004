// Explains once why a workload stays pending in a cluster without simulated nodes. It logs nothing
// after a real kubelet, scheduler or controller manager has been seen.
import type { WriteObserver } from '../../apiserver/rest/rest-deps.ts';
import type { Log } from './logger.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';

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

const componentUserAgents = new Set(['kubelet', 'kube-scheduler', 'kube-controller-manager']);
/** The Leases reveal the components that are connected to another member of the cluster. */
const componentLease = /^(?:kube-node-lease\/|kube-system\/kube-(?:scheduler|controller-manager)$)/;

/** Observes only keys and requests, so that it loads no watch cache. */
export function hintAtSimulation(
  {
    resources,
    layout,
    caches,
    readObservers,
  }: Pick<ApiDeps, 'resources' | 'layout' | 'caches' | 'readObservers'>,
  log: Log,
): void {
  const kindsByStoragePath = new Map(
    workloads
      .flatMap(([group, plural]) => resources.find(group, 'v1', plural) ?? [])
      .map((resource) => [layout.path(resource), resource.kind]),
  );
  const stop = (): void => {
    stopObservingKeys();
    readObservers?.delete(onRead);
  };
  const onRead: WriteObserver = ({ userAgent }) => {
    if (componentUserAgents.has(userAgent)) stop();
  };
  readObservers?.add(onRead);
  const stopObservingKeys = caches.observe((storagePath, path) => {
    if (storagePath === 'leases' && componentLease.test(path)) stop();
    const kind = kindsByStoragePath.get(storagePath);
    if (kind === undefined) return;
    stop();
    log('workloads do not run without --simulated-nodes', { workload: `${kind} ${path}` });
  });
}
