// The types and helpers that the readers of Flux and Argo CD objects share. A `Delivery` is one such
// object with its `DeliveryContent`: the manifests or the Helm release that its controller would apply.
// For example, a Flux Kustomization with `path: ./apps` delivers the manifests of that directory.
import { availableParallelism } from 'node:os';
import { getStringMap } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import type { ObjectName } from '../../report.ts';
import type { SourceField } from '../files/source-files.ts';
import type { Tree } from '../kustomize/tree.ts';
import type { KnownSecrets } from '../secrets/known-secrets.ts';
import type { AskedApis, Capabilities, ChartProvider, ChartValues, Downloads } from './chart.ts';
import type { KnownManifests } from './known-manifests.ts';
import type { RenderCache } from './render-cache.ts';
import type { LikelyMistake, NotRendered } from './not-rendered.ts';
import type { RenderedManifest, Rendering, Target } from './rendering.ts';
import type { Location, SourceResolver } from './source-resolver.ts';
import type { FieldTable } from './spec-fields.ts';

/** How many deliveries are worked on at a time. One more than the cores keeps those busy while one waits. */
export const maxParallelDeliveries = Math.min(availableParallelism() + 1, 8);

/** The facts about one version of a project that are known before a cluster runs. */
export interface ProjectContext {
  /** Finds the files of an object's source in the user's repository. */
  readonly repository: SourceResolver;
  /** A directory for temporary files. */
  readonly directory: string;
  readonly charts: ChartProvider;
  readonly cache: RenderCache;
  readonly secrets: KnownSecrets;
}

export interface RenderContext extends ProjectContext {
  readonly signal: AbortSignal | undefined;
  /** Is called with each tree before it is built. @throws NotRendered to prevent that. */
  readonly requireBuildable?: (tree: Tree) => void;
  /** Whether a file of the work tree is in no commit, so that no controller finds it in a directory. */
  readonly isLocalOnly?: (file: string) => boolean;
  /** Whether no schema of a chart may make Helm open a connection. */
  readonly isOffline?: boolean;
  /** Collects the names of the charts that were rendered without the remote parts of their schema. */
  readonly partialSchemas?: Set<string>;
}

/** Without a known release, each field has the value of the older ones. */
export interface FluxInstallation {
  /** Whether an undefined variable fails the build, which is the default from Flux 2.9 on. */
  readonly hasStrictVariables: boolean;
  /** Whether a release uses server-side apply by default, as from Flux 2.8 on. */
  readonly appliesReleasesServerSide: boolean;
  /** Whether the version of a chart from an OCIRepository ends with its digest, as by default. */
  readonly tracksChartDigest: boolean;
  /** Whether post-renderers change hooks by default, as from Flux 2.9 on. */
  readonly postRendersHooks: boolean;
  /** Whether `spec.images` keeps the other fields of the kustomization's entry, as from Flux 2.9 on. */
  readonly mergesImages: boolean;
}

/** The facts about the cluster that a delivery is meant for. No cluster needs to run. */
export interface DeliveryContext extends RenderContext {
  /** Whether the caller renders only some releases, so that preparing one does not need Helm. */
  readonly mayLeaveReleases?: boolean;
  readonly manifests: KnownManifests;
  readonly flux: FluxInstallation;
  /** The namespace of a manifest that names none. */
  readonly defaultNamespace: string | undefined;
  /** The directories of --source, by the namespace and name of their Flux source. */
  readonly localSources: ReadonlyMap<string, string>;
  /** The directory of the repository that stands for the OCIRepository `flux-system`. */
  readonly publishedDirectory?: string | undefined;
  /** Whether a pinned Application or chart is left out, unless git has its chart at that revision. */
  readonly omitsPinned?: boolean;
  /** Whether a source's URL and ref are compared with those of a base. */
  readonly comparesRevisions: boolean;
  /** Whether all objects are applied to one cluster, so that those for another are left out. */
  readonly hasOneCluster: boolean;
  /** Returns the capabilities for the `helmCharts` of a kustomization. */
  readonly listCapabilities: () => Capabilities;
  /** Runs `helm template` for Argo CD, which applies the objects itself. */
  readonly templateRelease: (release: Release, flags: readonly string[]) => Promise<Rendering>;
}

/** A chart with its values. */
export interface Release {
  readonly name: string;
  readonly namespace: string;
  /** The HelmRelease or the Application. */
  readonly owner: KubeObject;
  /** The directory or archive to give to Helm. */
  readonly chart: string;
  /** The chart as the user knows it, for messages. `chart` may be a copy of it. */
  readonly displayPath: string;
  readonly values: ChartValues;
  readonly workspace: ReleaseWorkspace;
  readonly downloads: Omit<Downloads, 'declaration'>;
  /** The name in Chart.yaml. */
  readonly chartName: string;
  /** The digest of the chart's files, without the values. */
  readonly chartDigest: string;
  readonly partialSchemas: readonly string[];
  /** The APIs that the templates look up in `.Capabilities.APIVersions`. */
  readonly askedApis: AskedApis;
  /** Whether the chart's text may have a CRD of the API group. It needs no rendering. */
  readonly mayDefineGroup: (group: string) => boolean;
  /** Changes with the chart's files, the values, the name and the namespace. */
  readonly digest: string;
}

/** The temporary files of a release. */
export interface ReleaseWorkspace {
  readonly directory: string;
  /** The copy of each local values file, by the name that the user has given. */
  readonly valuesCopies: ReadonlyMap<string, string>;
  readonly cache: RenderCache;
}

/** The `install` or the `upgrade` of a HelmRelease. */
export interface HelmAction {
  /** The flags that `helm template` accepts too. */
  readonly flags: readonly string[];
  readonly crds: string;
  readonly isServerSide: boolean;
  readonly isForced: boolean;
  readonly keepsValues: boolean;
}

/** A release that is installed by running Helm, whereas Argo CD only renders a chart. */
export interface FluxRelease extends Release {
  /** If this changes, Flux uninstalls the old release before it installs the new one. */
  readonly identity: string;
  /** Whether a new `chartName` has that effect too. */
  readonly reinstallsRenamedChart: boolean;
  /** Whether each commit upgrades it, even if its `digest` is the same. */
  readonly followsCommits: boolean;
  readonly install: HelmAction;
  readonly upgrade: HelmAction;
  readonly uninstallFlags: readonly string[];
  /** The fields of each post-renderer's kustomization, and the `spec` with `commonMetadata`. */
  readonly postRender?: {
    readonly overlays: readonly JsonObject[];
    readonly spec: JsonObject;
    readonly includesHooks?: boolean;
  };
  /** The values that hold a substitute. */
  readonly hiddenFields: readonly FieldPath[];
}

/** The variables that the `postBuild` of a Kustomization has replaced. */
export interface UsedVariables {
  /** The ConfigMaps and Secrets of `substituteFrom` that the project lacks. */
  readonly absentSources: readonly (Target & { readonly isOptional: boolean })[];
  readonly uses: readonly VariableUse[];
}

export interface VariableUse {
  readonly name: string;
  /** The kind and name of the object, before the substitution. */
  readonly objectLabel: string;
  readonly written?: SourceField | undefined;
  /** The defined variable that an unknown one resembles. */
  readonly intended?: string | undefined;
  /** `unknown` means that only an absent source can define it, so that it has got a substitute. */
  readonly value: 'defined' | 'default' | 'unknown';
}

export interface DeliveryContent extends Rendering {
  /** The paths in the repository from which it was rendered. */
  readonly locations: readonly Location[];
  readonly release?: FluxRelease;
  /** The Namespace that is created if it is missing. It is never pruned. */
  readonly createdNamespace?: string;
  /** Why some of the object's sources are missing from the delivery. */
  readonly omissions?: readonly NotRendered[];
  /** It is undefined if no variables are substituted. */
  readonly variables?: UsedVariables | undefined;
  /** The likely mistakes in what was rendered. */
  readonly mistakes?: readonly LikelyMistake[];
}

/** How one object is applied. */
export interface ApplyOptions {
  readonly mode: 'server-side' | 'client-side' | 'replace' | 'create-only' | 'skip';
  /** When an existing object is deleted and created again. */
  readonly recreates: 'never' | 'if-immutable' | 'always';
  /** Argo CD's phase and wave as one number. A stage starts when the lower ones are healthy. */
  readonly stage?: number;
  /** The phase of an Argo CD hook, such as `PreSync`. A hook is never pruned. */
  readonly hook?: string;
}

/** How a controller reconciles one delivery. */
export interface SyncPolicy {
  readonly tool: 'Flux' | 'Argo CD';
  readonly dependencies: readonly Target[];
  /** The objects that must be healthy before its dependents start. */
  readonly awaited: 'all' | readonly Target[];
  /** Whether `all` leaves out the Jobs. */
  readonly ignoresJobs?: boolean;
  readonly applyOptionsOf: (object: KubeObject) => ApplyOptions;
  /** Whether an object that has left the delivery is deleted, if `remainingCount` others stay. */
  readonly prunes: (live: KubeObject, remainingCount: number) => boolean;
  /** Whether an object is deleted together with the Flux or Argo CD object. */
  readonly deletes: (live: KubeObject) => boolean;
}

/** The policy of a kind that applies no manifests itself. */
export const passivePolicy: SyncPolicy = {
  tool: 'Flux',
  dependencies: [],
  awaited: [],
  applyOptionsOf: () => ({ mode: 'skip', recreates: 'never' }),
  prunes: () => false,
  deletes: () => false,
};

/** Reads one kind of Flux or Argo CD object. Its functions get objects whose namespace is set. */
export interface GitOpsKind {
  readonly group: string;
  readonly kind: string;
  /** @throws NotRendered if the source cannot be rendered here, as for a suspended one. */
  readonly load: (object: KubeObject, context: DeliveryContext) => Promise<DeliveryContent>;
  readonly policyOf: (object: KubeObject) => SyncPolicy;
  /** The namespace of the delivered objects, or `''` if they may be in any. */
  readonly targetNamespaceOf: (object: KubeObject) => string;
  /**
   * For an object that was not rendered, returns a text that changes with its inputs other than
   * `spec`. It is undefined if files of the repository may be among them.
   */
  readonly describeRemoteInputs?: (
    object: KubeObject,
    context: DeliveryContext,
  ) => string | undefined;
  /** For an object that was not rendered, returns a text that changes with its known inputs. */
  readonly describeKnownInputs?: (object: KubeObject, context: DeliveryContext) => string;
  /** For a generator, returns the templates of its objects, if they are known. */
  readonly templatesOf?: (object: KubeObject) => readonly JsonObject[];
  readonly fields: FieldTable;
}

/** The outcome for one Flux or Argo CD object: what it delivers, or why it was not rendered. */
export interface Delivery extends DeliveryContent {
  /** For example, `Kustomization flux-system/apps`. */
  readonly key: string;
  readonly object: ObjectName;
  /** The object as it was first found, and as another delivery may have patched it. */
  readonly declared: KubeObject;
  readonly manifest: KubeObject;
  readonly kind: GitOpsKind;
  readonly policy: SyncPolicy;
  /** The delivery that has this object. It is undefined if the project itself has it. */
  readonly parent: Delivery | undefined;
  /** The objects that it delivers, including those of a release's chart, each with a namespace. */
  readonly objects: readonly KubeObject[];
  /** Equal digests mean that nothing has changed. It is undefined if that cannot be known. */
  readonly digest?: string | undefined;
  /** For one that was not rendered, different texts mean that an input besides `spec` has changed. */
  readonly omittedInputs?: string | undefined;
}

/**
 * Returns the keys of the delivery and of those that deliver it. If these change, as when a
 * Kustomization is renamed, pruning may delete an object that is itself unchanged.
 */
export const ancestryOf = (delivery: Delivery | undefined): string[] =>
  delivery === undefined ? [] : [delivery.key, ...ancestryOf(delivery.parent)];

export function withMetadata(manifest: RenderedManifest, fields: JsonObject): RenderedManifest {
  const { object } = manifest;
  return { ...manifest, object: { ...object, metadata: { ...object.metadata, ...fields } } };
}

/** Adds the labels and annotations of a Flux object's `spec.commonMetadata`. */
export function withCommonMetadata(manifest: RenderedManifest, spec: JsonObject): RenderedManifest {
  const fields = (['labels', 'annotations'] as const).flatMap((field) => {
    const added = getStringMap(spec, 'commonMetadata', field);
    const merged = { ...manifest.object.metadata[field], ...added };
    return Object.keys(added).length === 0 ? [] : [[field, merged] as const];
  });
  return fields.length === 0 ? manifest : withMetadata(manifest, Object.fromEntries(fields));
}
