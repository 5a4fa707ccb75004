// The moments of a run at which rules look at the cluster, and what their checks get at each.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import type { BehaviorSources } from '../../../simulation/behaviors/plan.ts';
import type { GroupKind } from '../../group-kind.ts';
import type { ObjectName, Source } from '../../report.ts';
import type { ClusterState } from '../snapshot/readiness.ts';
import type { RejectedWrite } from '../snapshot/rejected-writes.ts';
import type { Entry, Snapshot } from '../snapshot/snapshot.ts';
import type { Subject } from '../snapshot/subject.ts';
import type { UnrenderedSource } from '../types.ts';
import type { Renaming } from './shared/renaming.ts';

/** The moments, in the order in which a run reaches them. */
export interface Moments {
  /** A step has applied manifests, and the cluster has settled. */
  readonly manifests: AppliedManifests & { readonly snapshot: Snapshot };
  /** The manifests of a kustomization have been applied, and the cluster has settled. */
  readonly kustomization: RenderedKustomization & { readonly snapshot: Snapshot };
  /** The user's command has succeeded, and the cluster has settled. */
  readonly command: FinishedCommand & { readonly snapshot: Snapshot };
  /** After the installation, and again after the upgrade. */
  readonly workloads: ClusterState & {
    /** The workloads whose new Pods wait for their old ones. The moment `rollout` covers them. */
    readonly stuck: readonly Entry[];
  };
  /** Once for each of the user's objects, after the installation and again after the upgrade. */
  readonly object: Subject;
  /** Once for the whole cluster, after its objects. */
  readonly installed: Snapshot;
  /** A step has failed, in any phase. */
  readonly failedStep: Snapshot;
  /** Once for each write that the server has rejected in a failed upgrade. */
  readonly rejectedWrite: RejectedWrite & { readonly unappliedCrds: readonly UnappliedCrd[] };
  /** After the upgrade of a chart, even if it has failed. */
  readonly chartCrds: {
    readonly snapshot: Snapshot;
    readonly unappliedCrds: readonly UnappliedCrd[];
    /** The objects of the new version. */
    readonly declared: readonly ObjectName[];
  };
  /** An upgrade or a restart has replaced Pods. */
  readonly rollout: Rollout;
  readonly upgrade: Upgrade;
  /** After the upgrade, which has run a second time if it has replaced the value of a Secret. */
  readonly repeatedUpgrade: {
    readonly before: Snapshot;
    readonly after: ClusterState;
    /** The same as `after.snapshot` if there was no second upgrade. */
    readonly afterRepeat: Snapshot;
  };
  /** The server has refused to evict a Pod in a dry run. */
  readonly refusedEviction: RefusedEviction;
  /** `helm rollback` has led from the upgraded release back to the revision of `old`. */
  readonly rollback: { readonly old: Snapshot; readonly after: Snapshot };
  /** The project has been removed. */
  readonly uninstall: Snapshot;
  /** After the last phase. */
  readonly end: Snapshot;
  /** A chart has also been installed in another cluster, under another name or namespace. */
  readonly secondInstallation: {
    readonly first: Snapshot;
    readonly second: Snapshot;
    readonly renaming: Renaming;
  };
}

export type Moment = keyof Moments;

/** The facts about the run that each check gets as its second argument. */
export interface RunContext {
  /** When the step or the phase began whose effects are checked. It is 0 for the installation. */
  readonly sinceMs: number;
  /** When the project's installation began. Older objects, such as those of `-f`, are the cluster's. */
  readonly projectStartMs: number;
  /** The times at which `try` had just waited for the cluster, and so for its webhooks. */
  readonly settledTimesMs: readonly number[];
  /** The resources that the cluster serves. */
  readonly resources: readonly Resource[];
  /** The minor Kubernetes version that the server behaves as, such as 36. */
  readonly newestMinor: number;
  readonly skipsWebhooks: boolean;
  /** Whether the caller expects remote charts to be checked. */
  readonly asksForCharts: boolean;
  /** The rules for how simulated Pods behave, such as that a container fails. */
  readonly behaviors: BehaviorSources;
  /** The names that --ignore and its annotation accept. */
  readonly ignorableNames: IgnorableNames;
  /** The sources of Flux and Argo CD objects that the last step could not render. */
  readonly notRendered: readonly Omission[];
  /** Whether the run installs only what a change concerns, as with --base. */
  readonly assumesBaseWorks?: boolean | undefined;
  /** At the moment `object`, the result of a dry run that creates each CronJob's Pod, by its UID. */
  readonly cronJobPods?: ReadonlyMap<string, Pod | ApiError>;
}

export interface IgnorableNames {
  readonly rules: readonly string[];
  readonly assumptions: readonly string[];
}

export interface AppliedManifests {
  /** The manifests that the server has accepted. */
  readonly accepted: readonly SourceManifest[];
  readonly defaultNamespace: string;
  /** The manifests in subdirectories, which only -R (--recursive) would have included. */
  readonly skipped: readonly { readonly directory: string; readonly kind: string }[];
}

export interface RenderedKustomization {
  /** The project's own kustomization comes first, and then its local bases and components. */
  readonly files: readonly KustomizationFile[];
  readonly rendered: readonly KubeObject[];
}

export interface KustomizationFile {
  readonly source: Source;
  readonly content: JsonObject;
  /** The documents of the files in its `resources`, as they are before any change. */
  readonly resources: readonly JsonObject[];
}

/** A CRD in the `crds/` of a chart that is not in the cluster as the chart has it. */
export interface UnappliedCrd extends GroupKind {
  readonly object: ObjectName;
  /** Whether the cluster has another version of it, as opposed to none. */
  readonly isOutdated: boolean;
}

export interface FinishedCommand {
  readonly args: readonly string[];
  readonly startMs: number;
  readonly isUpgrade: boolean;
  /** Whether the manifests of `-f` accompany the command. */
  readonly hasManifests: boolean;
}

export interface Rollout {
  readonly during: 'upgrade' | 'restart';
  readonly before: Snapshot;
  readonly after: ClusterState;
  /** The workloads whose Pod template has changed. */
  readonly rolledOut: readonly Entry[];
  /** Those of them whose rollout has not finished. */
  readonly stuck: readonly Entry[];
  /** Those of them for which the run has added a Node, because their old Pods were on all others. */
  readonly givenSpareNode: readonly Entry[];
}

export interface Upgrade {
  readonly before: Snapshot;
  readonly after: Snapshot;
  /** The objects of the new version. It is empty if a command has upgraded the project. */
  readonly declared: readonly ObjectName[];
  readonly unappliedCrds: readonly UnappliedCrd[];
  /** Whether the project was upgraded to a copy of itself, with the same values. */
  readonly changesOnlyVersions: boolean;
  /** The error that the same upgrade would have with `helm upgrade --reuse-values`. */
  readonly reuseError: ToolError | undefined;
}

export interface ToolError {
  readonly message: string;
  /** The mistakes in a manifest that the message is about. */
  readonly diagnostics?: readonly Diagnostic[] | undefined;
  readonly source?: Source | undefined;
}

export interface RefusedEviction {
  readonly snapshot: Snapshot;
  readonly workload: Entry;
  readonly pod: Pod;
  readonly error: ApiError;
}

/** A source of a Flux or Argo CD object that was not rendered. */
export interface Omission extends UnrenderedSource {
  /** The namespace of the objects that the source would deliver, or `''` if they may be in any. */
  readonly targetNamespace: string;
  /** Whether a chart from a repository or a registry is what it lacks. */
  readonly needsDownload?: boolean;
  /** Whether the controller would fail too, because the repository lacks the chart. */
  readonly isCertain?: boolean;
  /** Whether the old version is known to have the same source. */
  readonly isUnchanged?: boolean;
  /** Whether only a change is judged, so that a project without any other workload may pass. */
  readonly isPartOfChange?: boolean;
  /** Set if `object` has no manifest of its own. */
  readonly source?: Source | undefined;
  /** Whether the delivery could be rendered, but has failed, was held back or was left out. */
  readonly isRenderable?: boolean;
  /** The objects that it would apply, if they are known. */
  readonly objects?: readonly KubeObject[] | undefined;
  /** The kinds of those objects, if only these are known. */
  readonly objectKinds?: readonly string[] | undefined;
}
