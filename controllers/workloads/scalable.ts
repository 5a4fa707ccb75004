// Looks up the built-in workloads that have a scale subresource.
import type { ClusterView } from '../framework/reconcile/object-cache.ts';
import { apiVersions, type Objects } from '../../apiserver/kinds/objects.ts';

export const scalableKinds = [
  'Deployment',
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
] as const;

export type Scalable = Objects[(typeof scalableKinds)[number]];

interface Reference {
  readonly apiVersion?: string | undefined;
  readonly kind: string;
  readonly name: string;
}

const groupOf = (apiVersion = ''): string => apiVersion.slice(0, apiVersion.indexOf('/') + 1);

/** Returns undefined if the kind is supported and the object does not exist. */
export function findScalable(
  cluster: ClusterView,
  namespace: string | undefined,
  reference: Reference,
): Scalable | 'unsupported' | undefined {
  const kind = scalableKinds.find(
    (each) =>
      each === reference.kind && groupOf(apiVersions[each]) === groupOf(reference.apiVersion),
  );
  return kind === undefined ? 'unsupported' : cluster.get(kind, namespace, reference.name);
}
