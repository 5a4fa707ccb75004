// The types and helpers that the readers of Flux and Argo CD objects share. A `Delivery` is what
// the controller of such an object would put into the cluster: manifests, a Helm release, or both.
// For example, a Flux Kustomization with `path: ./apps` delivers the manifests of that directory.
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../../apiserver/apimachinery/manifest-reader.js';
import { systemNamespaces } from '../../../../apiserver/bootstrap/bootstrap.js';
import type { ChartStore } from '../../downloads/chart-store.js';
import type { RuleProblem } from '../../rules/rule.js';
import type { Trial } from '../../trial/trial.js';
import type { HelmOperation, HelmRelease } from '../helm.js';
import type { StepError } from '../step.js';
import type { NotRendered } from './not-rendered.js';
import type { Location, SourceResolver } from './source-resolver.js';

export interface GitOpsContext {
  /** The current run of `frontdesk try`, with its cluster. */
  readonly trial: Trial;
  /** Finds the files of an object's source in the user's repository. */
  readonly repository: SourceResolver;
  /** A directory for temporary files. */
  readonly directory: string;
  readonly charts: ChartStore;
}

/** The result of turning a source, such as a kustomization or a chart, into manifests. */
export interface Rendering {
  readonly manifests: readonly SourceManifest[];
  readonly errors: readonly StepError[];
}

/** A chart that is installed by running Helm, as opposed to one that is rendered and applied. */
export interface Release extends Omit<HelmOperation, 'verb'> {
  readonly name: string;
  readonly namespace: string;
  /** Runs the Helm commands for this release. */
  readonly helm: HelmRelease;
}

export interface Delivery extends Rendering {
  /** The paths in the repository from which it was rendered. */
  readonly locations: readonly Location[];
  readonly release?: Release;
  /** Why some of the object's sources are missing from the delivery. */
  readonly omissions?: readonly NotRendered[];
  /** The likely mistakes in what was rendered. */
  readonly problems?: readonly RuleProblem[];
}

/** Reads one kind of Flux or Argo CD object. Its functions get objects whose namespace is set. */
export interface GitOpsKind {
  readonly group: string;
  readonly kind: string;
  /** @throws NotRendered if the source cannot be rendered here, as for a remote chart. */
  readonly load: (object: KubeObject, context: GitOpsContext) => Promise<Delivery>;
  /** The namespace of the delivered objects, or `''` if they may be in any. */
  readonly targetNamespaceOf: (object: KubeObject) => string;
  /** The fields of `spec` that `load` honors or can safely ignore. The report lists the others. */
  readonly knownFields: readonly string[];
}

export const withAnnotations = (manifest: SourceManifest, added: JsonObject): SourceManifest =>
  withMetadata(manifest, { annotations: { ...manifest.object.metadata.annotations, ...added } });

export function withMetadata(manifest: SourceManifest, fields: JsonObject): SourceManifest {
  const { object } = manifest;
  return { ...manifest, object: { ...object, metadata: { ...object.metadata, ...fields } } };
}

/**
 * Implements the option `createNamespace` of Flux, and `CreateNamespace` of Argo CD. Returns the
 * manifest to add to the delivery, or none if the cluster has the Namespace.
 */
export function namespaceManifestIfMissing(
  name: string,
  { trial }: GitOpsContext,
): SourceManifest[] {
  const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
  const isCreated =
    trial.cluster.recorder.named({ group: '', kind: 'Namespace' }, undefined, name).length > 0;
  const isBuiltIn = systemNamespaces.some(({ metadata }) => metadata.name === name);
  return isCreated || isBuiltIn ? [] : [{ object, source: `Namespace ${name}` }];
}
