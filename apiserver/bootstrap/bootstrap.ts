// Creates the objects that every cluster starts with: the four system namespaces, the two system
// PriorityClasses, the default RBAC and APF objects, and the local APIServices. Runs at every
// start, before the server is ready. Existing objects are not changed.
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { formatTime } from '../apimachinery/time.ts';
import { localApiServices } from '../kinds/apiregistration/local-api-services.ts';
import type { ApiDeps } from '../api-deps.ts';
import { bootstrapFlowControlObjects } from '../kinds/flowcontrol/bootstrap-config.ts';
import type { Release } from '../releases/release.ts';
import { isStoreFull } from '../storage/store-errors.ts';
import { defaultRbac } from './default-rbac.ts';
import { asSeedTemplate, nowPlaceholder, seed, seedMissing } from './seed.ts';

/** The objects common to all clusters of a release. Built once per process. */
const commonObjectsByRelease = new WeakMap<Release, readonly KubeObject[]>();

/** Seeds the cluster. `extraObjects` are those that controllers would otherwise create at once. */
export async function bootstrap(
  deps: ApiDeps,
  extraObjects: readonly KubeObject[] = [],
): Promise<void> {
  const { release } = deps;
  const commonObjects =
    commonObjectsByRelease.get(release) ?? buildCommonObjects(release).map(asSeedTemplate);
  commonObjectsByRelease.set(release, commonObjects);
  const now = formatTime(deps.clock.now());
  const services = localApiServices(deps.resources.served, now);
  const objects = [
    ...commonObjects,
    ...services,
    legacyTokenTrackingConfigMap(now),
    ...extraObjects,
  ];
  try {
    await seed(deps, objects);
  } catch (error) {
    if (!isStoreFull(error)) throw error;
    // A full store rejects a transaction with a put, even if all the objects exist.
    await seedMissing(deps, objects);
  }
}

/** Records when tracking of legacy token use began. The legacy token cleaner reads it. */
const legacyTokenTrackingConfigMap = (now: string): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: {
    namespace: 'kube-system',
    name: 'kube-apiserver-legacy-service-account-token-tracking',
  },
  data: { since: now.slice(0, 'yyyy-mm-dd'.length) },
});

const buildCommonObjects = (release: Release): KubeObject[] => [
  ...systemNamespaces,
  priorityClass('system-cluster-critical', 2_000_000_000, clusterCritical),
  priorityClass('system-node-critical', 2_000_001_000, nodeCritical),
  ...defaultRbac(release),
  ...bootstrapFlowControlObjects(nowPlaceholder),
];

const clusterCritical =
  'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.';
const nodeCritical =
  'Used for system critical pods that must not be moved from their current node.';

/** The system namespaces. kube-node-lease can be deleted, but is then recreated. */
export const systemNamespaces = ['default', 'kube-node-lease', 'kube-public', 'kube-system'].map(
  (name): KubeObject => ({
    kind: 'Namespace',
    apiVersion: 'v1',
    metadata: { name, labels: { 'kubernetes.io/metadata.name': name } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  }),
);

const priorityClass = (name: string, value: number, description: string): KubeObject => ({
  kind: 'PriorityClass',
  apiVersion: 'scheduling.k8s.io/v1',
  metadata: { name },
  value,
  description,
  preemptionPolicy: 'PreemptLowerPriority',
});
