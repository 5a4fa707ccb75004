// The order in which the CLI and the library apply a set of manifests.
import type { KubeObject } from '../../object/kube-object.js';
import type { SourceManifest } from '../../object/manifest-reader.js';

export const isCrd = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'CustomResourceDefinition' && apiVersion.startsWith('apiextensions.k8s.io/');

export const isNamespace = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'Namespace' && apiVersion === 'v1';

const rankOf = ({ object }: SourceManifest): number =>
  isNamespace(object) ? 0 : isCrd(object) ? 1 : 2;

/** Moves Namespaces and CRDs before the objects that need them. The sort is stable. */
export const inApplyOrder = (manifests: readonly SourceManifest[]): SourceManifest[] =>
  [...manifests].sort((a, b) => rankOf(a) - rankOf(b));
