// The kinds that reconcilers can observe, and their types. To observe another kind, add it to
// `ApiTypes` and `apiVersions`.
import type {
  AppsV1,
  AutoscalingV2,
  BatchV1,
  CoordinationV1,
  CoreV1,
  DiscoveryV1,
  NetworkingV1,
  PolicyV1,
  StorageV1,
} from '../../schemas/built-in-types.js';
import type { ObjectMeta, OwnerReference } from '../apimachinery/kube-object.ts';

/** A cached object. It is shared, so it must not be mutated, and it has no managedFields. */
export type Observed<T = unknown> = Omit<T, 'apiVersion' | 'kind' | 'metadata' | symbol> & {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta & {
    name: string;
    uid: string;
    resourceVersion: string;
    creationTimestamp: string;
  };
};

/** The API server's defaults and validation guarantee these fields. */
type With<T, K extends keyof T> = Omit<T, K> & { [Field in K]-?: NonNullable<T[Field]> };
type Complete<T extends { spec?: unknown; status?: unknown }> = With<T, 'spec' | 'status'>;

interface ApiTypes {
  ConfigMap: CoreV1.ConfigMap;
  ControllerRevision: AppsV1.ControllerRevision;
  CronJob: Complete<BatchV1.CronJob>;
  DaemonSet: Complete<AppsV1.DaemonSet>;
  Deployment: Complete<AppsV1.Deployment>;
  Endpoints: CoreV1.Endpoints;
  EndpointSlice: With<DiscoveryV1.EndpointSlice, 'endpoints'>;
  HorizontalPodAutoscaler: Complete<AutoscalingV2.HorizontalPodAutoscaler>;
  Ingress: Complete<NetworkingV1.Ingress>;
  IngressClass: NetworkingV1.IngressClass;
  Job: Complete<BatchV1.Job>;
  Lease: CoordinationV1.Lease;
  Namespace: CoreV1.Namespace;
  Node: Complete<CoreV1.Node>;
  PersistentVolume: Complete<CoreV1.PersistentVolume>;
  PersistentVolumeClaim: Complete<CoreV1.PersistentVolumeClaim>;
  Pod: Complete<CoreV1.Pod>;
  PodDisruptionBudget: Complete<PolicyV1.PodDisruptionBudget>;
  ReplicaSet: Complete<AppsV1.ReplicaSet>;
  ReplicationController: Complete<CoreV1.ReplicationController>;
  Secret: CoreV1.Secret;
  Service: Complete<CoreV1.Service>;
  StatefulSet: Complete<AppsV1.StatefulSet>;
  StorageClass: StorageV1.StorageClass;
}

export type Kind = keyof ApiTypes;
export type Objects = { [K in Kind]: Observed<ApiTypes[K]> };
export type Pod = Objects['Pod'];
export type Node = Objects['Node'];

export const apiVersions: Readonly<Record<Kind, string>> = {
  ConfigMap: 'v1',
  ControllerRevision: 'apps/v1',
  CronJob: 'batch/v1',
  DaemonSet: 'apps/v1',
  Deployment: 'apps/v1',
  Endpoints: 'v1',
  EndpointSlice: 'discovery.k8s.io/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  Ingress: 'networking.k8s.io/v1',
  IngressClass: 'networking.k8s.io/v1',
  Job: 'batch/v1',
  Lease: 'coordination.k8s.io/v1',
  Namespace: 'v1',
  Node: 'v1',
  PersistentVolume: 'v1',
  PersistentVolumeClaim: 'v1',
  Pod: 'v1',
  PodDisruptionBudget: 'policy/v1',
  ReplicaSet: 'apps/v1',
  ReplicationController: 'v1',
  Secret: 'v1',
  Service: 'v1',
  StatefulSet: 'apps/v1',
  StorageClass: 'storage.k8s.io/v1',
};

export const isKind = (kind: string): kind is Kind => Object.hasOwn(apiVersions, kind);

export const controllerOf = ({ metadata }: Observed): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true);

/** Returns the owner reference that makes `owner` the controller of another object. */
export const controllerReference = ({ apiVersion, kind, metadata }: Observed): OwnerReference => ({
  apiVersion,
  kind,
  name: metadata.name,
  uid: metadata.uid,
  controller: true,
  blockOwnerDeletion: true,
});

export const isTerminating = ({ metadata }: Observed): boolean =>
  metadata.deletionTimestamp !== undefined;

export const isPodFinished = ({ status }: Pod): boolean =>
  status.phase === 'Succeeded' || status.phase === 'Failed';

export const findCondition = <C extends { type: string }>(
  conditions: readonly C[] | undefined,
  type: string,
): C | undefined => conditions?.find((condition) => condition.type === type);

export const isPodReady = ({ status }: Pod): boolean =>
  findCondition(status.conditions, 'Ready')?.status === 'True';

interface Condition {
  type: string;
  status: string;
  lastTransitionTime?: string | undefined;
}

/** Adds or replaces a condition. Its lastTransitionTime becomes `now` if its status changes. */
export function withCondition<C extends Condition>(
  conditions: readonly C[] | undefined = [],
  condition: NoInfer<C>,
  now: string,
): C[] {
  const old = findCondition(conditions, condition.type);
  const lastTransitionTime = old?.status === condition.status ? old.lastTransitionTime : now;
  const next = { ...condition, lastTransitionTime };
  return old === undefined ? [...conditions, next] : conditions.with(conditions.indexOf(old), next);
}
