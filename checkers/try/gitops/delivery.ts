// The types and helpers that the readers of Flux and Argo CD objects share. A `Delivery` is what
// the controller of such an object would put into the cluster: manifests, a Helm release, or both.
// For example, a Flux Kustomization with `path: ./apps` delivers the manifests of that directory.
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import { systemNamespaces } from '../../../apiserver/bootstrap/bootstrap.js';
import type { TryProblem } from '../problem.js';
import type { HelmOperation, HelmRelease } from '../steps/helm.js';
import type { StepError } from '../steps/step.js';
import type { Trial } from '../trial.js';
import type { NotRendered } from './not-rendered.js';
import type { Location, SourceResolver } from './source-resolver.js';

export interface GitOpsContext {
  /** The current run of `frontdesk try`, with its cluster. */
  readonly trial: Trial;
  readonly repository: SourceResolver;
  /** For temporary files. */
  readonly directory: string;
}

export interface Rendering {
  readonly manifests: readonly SourceManifest[];
  readonly errors: readonly StepError[];
}

/** A chart that Helm itself installs. */
export interface Release extends Omit<HelmOperation, 'verb'> {
  readonly name: string;
  readonly namespace: string;
  readonly helm: HelmRelease;
}

export interface Delivery extends Rendering {
  /** The paths in the repository from which it was rendered. */
  readonly locations: readonly Location[];
  readonly release?: Release;
  /** Why some of the object's sources are missing from the delivery. */
  readonly omissions?: readonly NotRendered[];
  /** The likely mistakes in what was rendered. */
  readonly problems?: readonly TryProblem[];
}

/** Reads one kind of Flux or Argo CD object. Such an object always has its namespace. */
export interface GitOpsKind {
  readonly group: string;
  readonly kind: string;
  /** @throws NotRendered */
  readonly load: (object: KubeObject, context: GitOpsContext) => Promise<Delivery>;
  /** The namespace of the delivered objects, or `''` if they may be in any. */
  readonly targetNamespaceOf: (object: KubeObject) => string;
  /** The fields of `spec` that `load` honors, or that cannot change a verdict. */
  readonly knownFields: readonly string[];
}

export const withAnnotations = (manifest: SourceManifest, added: JsonObject): SourceManifest =>
  withMetadata(manifest, { annotations: { ...manifest.object.metadata.annotations, ...added } });

export function withMetadata(manifest: SourceManifest, fields: JsonObject): SourceManifest {
  const { object } = manifest;
  return { ...manifest, object: { ...object, metadata: { ...object.metadata, ...fields } } };
}

/** Returns the Namespace that an option asks the tool to create, unless the cluster has it. */
export function createNamespace(name: string, { trial }: GitOpsContext): SourceManifest[] {
  const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
  const exists = trial.cluster.recorder.named({ group: '', kind: 'Namespace' }, undefined, name);
  const isBuiltIn = systemNamespaces.some(({ metadata }) => metadata.name === name);
  return exists.length > 0 || isBuiltIn ? [] : [{ object, source: `Namespace ${name}` }];
}
