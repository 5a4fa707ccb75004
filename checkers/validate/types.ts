// The public options and report of `validate`. The report is also the shape of the JSON output.
//
// The comments use these terms:
// - A root is a kustomization that no other includes, such as `overlays/prod`.
// - A delivery is a Flux or Argo CD object that applies manifests or installs a chart.
// - A case is one chart with one set of values.
// - The baseline is `.frontdesk-baseline.yaml`. The findings in it are accepted, and fail no run.
import type { Diagnostic } from '../../client/diagnostics/diagnostic.ts';

export type {
  Diagnostic,
  DiagnosticCode,
  DiagnosticRange,
  ExcerptLine,
  Fix,
  TextEdit,
} from '../../client/diagnostics/diagnostic.ts';

type Strings = string | readonly string[] | undefined;

/** An option that is not given may come from `validate:` in the repository's .frontdesk.yaml. */
export interface ValidateOptions {
  /**
   * Files, directories or globs, or `-` for standard input. Directories are searched recursively.
   */
  readonly paths?: Strings;
  /** Kustomizations to build and check, even bases. Their remote bases are fetched. */
  readonly kustomize?: Strings;
  /** Values files, relative to each chart's directory. The chart is rendered once with each. */
  readonly eachValues?: Strings;
  /**
   * Also renders each chart with generated values that switch on its other templates. Default:
   * false.
   */
  readonly allTemplates?: boolean | undefined;
  /**
   * A Kubernetes version such as `1.32`. Default: the one that frontdesk's API server serves by
   * default.
   */
  readonly kubernetesVersion?: string | undefined;
  /** Items such as `ImageVolume=true`. */
  readonly featureGates?: Strings;
  /** Files, directories or URLs with CRDs. Their other objects are ignored. */
  readonly crds?: Strings;
  /**
   * Where to find JSON schemas for custom resources: `ecosystem` for a public catalog, or paths or
   * URLs, which may be templates in kubeconform's syntax.
   */
  readonly schemaLocation?: Strings;
  /** Omits the warning for a kind without a schema. Default: false. */
  readonly ignoreMissingSchemas?: boolean | undefined;
  /** Kinds that are not checked, such as `Secret` or `apps/v1/Deployment`. */
  readonly skip?: Strings;
  /** Files that are not read, as patterns in the syntax of `.gitignore`. */
  readonly exclude?: Strings;
  /**
   * Whether to disable each pattern of `exclude` that matches one of `paths` or `kustomize`, so
   * that a named path is always checked. Default: false.
   */
  readonly checkNamedPaths?: boolean;
  /**
   * Diagnostics to accept, each as `CODE`, `CODE:PATH`, `CODE:KIND/NAME` or
   * `CODE:KIND/NAMESPACE/NAME`.
   */
  readonly ignore?: Strings;
  /**
   * Files whose templates and placeholders another tool fills in, as patterns like those of
   * `exclude`.
   */
  readonly preprocessed?: Strings;
  /**
   * Whether to accept the run's errors and warnings in `.frontdesk-baseline.yaml`. Default: false.
   */
  readonly writeBaseline?: boolean | undefined;
  /**
   * Whether to drop the baseline's outdated entries, and update those whose finding has moved to
   * another file. It accepts nothing new. Default: false.
   */
  readonly pruneBaseline?: boolean | undefined;
  /**
   * Whether to leave the baseline unread. With `writeBaseline`, no old entry is kept. Default:
   * false.
   */
  readonly noBaseline?: boolean | undefined;
  /** Whether to pull the remote charts and dependencies that the cache lacks. Default: false. */
  readonly download?: boolean | undefined;
  /** Like `download`, but only for the URLs with one of these prefixes. */
  readonly downloadFrom?: Strings;
  /** The directory of pulled charts. Default: `frontdesk/charts` in the user's cache directory. */
  readonly chartCache?: string | undefined;
  /**
   * Local directories to use for Flux's GitRepositories and OCIRepositories, each as
   * `NAMESPACE/NAME=DIR`.
   */
  readonly source?: Strings;
  /** Whether a warning fails the check. Default: false. */
  readonly failOnWarning?: boolean | undefined;
  /** Whether a chart, root or delivery that was not rendered is an error. Default: false. */
  readonly failOnUnchecked?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ValidateReport {
  /** Whether the run passes: `errors` is empty, and no diagnostic fails it. */
  readonly ok: boolean;
  readonly kubernetesVersion: string;
  /** The errors and warnings in the user's files, sorted by file and then by position. */
  readonly diagnostics: readonly Diagnostic[];
  /** The diagnostics that the baseline accepts. Absent if none. */
  readonly accepted?: readonly Diagnostic[];
  /** The diagnostics that `writeBaseline` has added to the baseline. Absent if none. */
  readonly newlyAccepted?: readonly Diagnostic[];
  /** The files that `writeBaseline` or `pruneBaseline` has written. Absent if none. */
  readonly writtenBaselines?: readonly string[];
  /** Why an input could not be checked, such as a missing file or program, or a failed download. */
  readonly errors: readonly string[];
  /**
   * Problems of the run that never fail it, such as the use of an expired download. Absent if none.
   */
  readonly warnings?: readonly string[];
  /**
   * The files that have objects or diagnostics. Charts are rendered in parallel, so the order of
   * their templates can vary.
   */
  readonly files: readonly string[];
  readonly counts: ValidateCounts;
  /** The charts and deliveries whose objects were not checked, or only in part. Absent if none. */
  readonly notRendered?: readonly NotRenderedSource[];
  /**
   * The templates and the `.tgz` subcharts that yielded no object, although their chart was
   * rendered. Absent if none.
   */
  readonly unrenderedTemplates?: readonly string[];
  /**
   * The files whose missing fields are not reported, because a delivery that was not rendered may
   * add those fields with a patch. Absent if none.
   */
  readonly excusedFiles?: readonly { readonly file: string; readonly delivery: string }[];
  /**
   * The manifests beside a kustomization that no kustomization lists. Each was checked alone.
   * Absent if none.
   */
  readonly unlistedFiles?: readonly string[];
  /** The values files in a rendered chart that none of its cases has used. Absent if none. */
  readonly unusedValuesFiles?: readonly string[];
  /** The names of the charts whose values.schema.json was applied without its URLs. Absent if none. */
  readonly partialSchemas?: readonly string[];
  /**
   * The files and roots that were not checked in full, because of `preprocessed` or a finding that
   * the baseline accepts. Absent if none.
   */
  readonly uncheckedFiles?: readonly UncheckedFile[];
}

export interface UncheckedFile {
  /** A file, or the directory of a root. */
  readonly file: string;
  /**
   * - `template`: syntax such as `{{ if .A }}` keeps a `preprocessed` file from parsing.
   * - `placeholder`: a `preprocessed` file has a value such as `$HOST`.
   * - `accepted`: the baseline accepts a finding that stops the check, such as a failed build.
   */
  readonly cause: 'template' | 'placeholder' | 'accepted';
}

/** A chart, or a Flux or Argo CD object, that was not rendered or only in part. */
export interface NotRenderedSource {
  readonly type: 'chart' | 'delivery';
  /** The directory of a chart, or an object such as `HelmRelease shop/web`. */
  readonly name: string;
  /** The Chart.yaml, or the file of the object. */
  readonly file: string;
  readonly cause: 'remote' | 'missing-dependency' | 'needs-values' | 'other';
  /** A clause that can follow "not rendered, because". */
  readonly reason: string;
}

export interface ValidateCounts {
  /** The checked objects. A manifest that does not parse counts as one. */
  readonly objects: number;
  readonly invalidObjects: number;
  /**
   * The checked objects that may lack fields: patches, and the objects of an unbuilt root.
   */
  readonly incompleteObjects: number;
  /** The number of objects for which only the metadata was checked. */
  readonly objectsWithoutSchema: number;
  /**
   * The objects of the kinds in `skip`, and the documents that have a `kind` but are not meant for
   * a cluster, such as those with the annotation `config.kubernetes.io/local-config`.
   */
  readonly skippedObjects: number;
  /**
   * The values that could not be checked, because they have `${NAME}` or SOPS has encrypted them.
   */
  readonly unknownValues: number;
  /** Files that hold no manifest, such as workflows and values. */
  readonly otherFiles: number;
  /** The YAML and JSON files that `exclude` has left out. Absent if none. */
  readonly excludedFiles?: number;
  /** The templates of the charts that were not rendered. */
  readonly chartTemplates: number;
  /** The charts that were rendered at least once. Absent if none. */
  readonly charts?: number;
  /** The Flux and Argo CD objects that were rendered. Absent if none. */
  readonly deliveries?: number;
  /** The roots that were built, or that only list files and so needed no build. */
  readonly kustomizations: number;
  /** The roots that were not built, as for a remote base. Absent if none. */
  readonly unbuiltKustomizations?: number;
  /** The diagnostics that `ignore` has accepted. */
  readonly ignoredDiagnostics: number;
  /** The diagnostics that the baseline has accepted. Absent if none. */
  readonly acceptedDiagnostics?: number;
}
