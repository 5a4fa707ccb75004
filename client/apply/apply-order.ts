// The order in which the CLI and the library apply a set of manifests, and when a CRD is usable.
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.ts';
import { getObjects } from '../../apiserver/apimachinery/field-accessors.ts';

export const isCrd = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'CustomResourceDefinition' && apiVersion.startsWith('apiextensions.k8s.io/');

export const isNamespace = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'Namespace' && apiVersion === 'v1';

const rankOf = ({ object }: SourceManifest): number =>
  isNamespace(object) ? 0 : isCrd(object) ? 1 : 2;

/** Moves Namespaces and CRDs before the objects that need them. The sort is stable. */
export const inApplyOrder = (manifests: readonly SourceManifest[]): SourceManifest[] =>
  [...manifests].sort((a, b) => rankOf(a) - rankOf(b));

export const isEstablished = (crd: KubeObject): boolean =>
  conditionOf(crd, 'Established')?.['status'] === 'True';

/** Explains why a CRD will not be established, if another CRD already uses one of its names. */
export function namesConflictOf(crd: KubeObject): string | undefined {
  const { status, message } = conditionOf(crd, 'NamesAccepted') ?? {};
  if (status !== 'False' || typeof message !== 'string') return undefined;
  return `${crd.kind} ${crd.metadata.name ?? ''}: ${message}`;
}

const conditionOf = (crd: KubeObject, type: string): JsonObject | undefined =>
  getObjects(crd, 'status', 'conditions').find((condition) => condition['type'] === type);
