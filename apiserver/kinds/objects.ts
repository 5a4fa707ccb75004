// The kinds that reconcilers can observe, and their types. To observe another kind, add it to
// `ApiTypes` and `apiVersions`.
import type * as apps from 'kubernetes-types/apps/v1.js';
import type * as autoscaling from 'kubernetes-types/autoscaling/v2.js';
import type * as batch from 'kubernetes-types/batch/v1.js';
import type * as coordination from 'kubernetes-types/coordination/v1.js';
import type * as core from 'kubernetes-types/core/v1.js';
import type * as discovery from 'kubernetes-types/discovery/v1.js';
import type * as networking from 'kubernetes-types/networking/v1.js';
import type * as policy from 'kubernetes-types/policy/v1.js';
import type * as storage from 'kubernetes-types/storage/v1.js';
import type { ObjectMeta, OwnerReference } from '../apimachinery/kube-object.js';

/** Makes a type of `kubernetes-types` assignable to `Json`, and allows undefined fields. */
export type Api<T> = T extends object
  ? { -readonly [K in keyof T]: Api<T[K]> | (undefined extends T[K] ? undefined : never) }
  : T;

/** A cached object. It is shared, so it must not be mutated, and it has no managedFields. */
export type Observed<T = unknown> = Api<Omit<T, 'apiVersion' | 'kind' | 'metadata'>> & {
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
type With<T, K extends keyof T> = Omit<T, K> & Required<Pick<T, K>>;
type Complete<T extends { spec?: unknown; status?: unknown }> = With<T, 'spec' | 'status'>;

interface ApiTypes {
  ConfigMap: core.ConfigMap;
  ControllerRevision: apps.ControllerRevision;
  CronJob: Complete<batch.CronJob>;
  DaemonSet: Complete<apps.DaemonSet>;
  Deployment: Complete<apps.Deployment>;
  Endpoints: core.Endpoints;
  EndpointSlice: discovery.EndpointSlice;
  HorizontalPodAutoscaler: Complete<autoscaling.HorizontalPodAutoscaler>;
  Ingress: Complete<networking.Ingress>;
  IngressClass: networking.IngressClass;
  Job: Complete<batch.Job>;
  Lease: coordination.Lease;
  Namespace: core.Namespace;
  Node: Complete<core.Node>;
  PersistentVolume: Complete<core.PersistentVolume>;
  PersistentVolumeClaim: Complete<core.PersistentVolumeClaim>;
  Pod: Complete<core.Pod>;
  PodDisruptionBudget: Complete<policy.PodDisruptionBudget>;
  ReplicaSet: Complete<apps.ReplicaSet>;
  ReplicationController: Complete<core.ReplicationController>;
  Secret: core.Secret;
  Service: Complete<core.Service>;
  StatefulSet: Complete<apps.StatefulSet>;
  StorageClass: storage.StorageClass;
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

/** Returns `namespace/name`, or `name` for a cluster-scoped object. */
export const keyFor = (namespace: string | undefined, name: string): string =>
  namespace === undefined || namespace === '' ? name : `${namespace}/${name}`;

export const keyOf = ({ metadata }: Observed): string => keyFor(metadata.namespace, metadata.name);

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
