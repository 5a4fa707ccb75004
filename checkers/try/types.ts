// The options and the report of `tryInstall`. These types are public, and the report is also the
// shape of the JSON output.
import type { Diagnostic } from '../../client/diagnostics/diagnostic.ts';
import type { CheckerReport, FailOptions, Note, ObjectName, Source } from '../report.ts';
import type { RuleName } from './rule-names.ts';

export type TryPhase = 'install' | 'upgrade' | 'restart' | 'drain' | 'rollback' | 'uninstall';

/** The options of {@link tryInstall}. Each has the meaning of the flag of `frontdesk try`. */
export interface TryOptions extends FailOptions {
  /** The project: a chart's directory or archive, a kustomization, or manifests. */
  readonly path?: string | undefined;
  /** Like `path`, but it must be a kustomization. */
  readonly kustomize?: string | undefined;
  /** Values files of the chart, for the installation and the upgrade. */
  readonly values?: string | readonly string[] | undefined;
  /** Values of the chart, such as `image.tag=2`, for the installation and the upgrade. */
  readonly set?: string | readonly string[] | undefined;
  /** Like `set`, but each value is a string, even if it looks like a number. */
  readonly setString?: string | readonly string[] | undefined;
  /** The name of the Helm release. Default: the chart's name. */
  readonly releaseName?: string | undefined;
  /** The old version of `path`, which is installed first. */
  readonly upgradeFrom?: string | undefined;
  /** Like `values`, but only for the upgrade. */
  readonly upgradeValues?: string | readonly string[] | undefined;
  /** Like `set`, but only for the upgrade. */
  readonly upgradeSet?: string | readonly string[] | undefined;
  /** Like `setString`, but only for the upgrade. */
  readonly upgradeSetString?: string | readonly string[] | undefined;
  /** A shell command that installs the old version. */
  readonly before?: string | undefined;
  /**
   * The phases to run. `install` always runs, and `rollback` implies `upgrade`. Default: all but
   * `rollback` if `path`, `kustomize` or `before` is set, and otherwise only `install`.
   */
  readonly phases?: readonly TryPhase[] | undefined;
  /** Manifests to apply first, as with `-f`: files, directories, globs or URLs. */
  readonly filename?: string | readonly string[] | undefined;
  /** Whether to read the subdirectories of a directory of manifests. Default: false. */
  readonly recursive?: boolean | undefined;
  /** A program and its arguments. It runs after the manifests are applied, with `KUBECONFIG` set. */
  readonly command?: readonly string[] | undefined;
  /** A namespace to create first, and to make the default. */
  readonly namespace?: string | undefined;
  /** Whether a warning fails the run. By default, each one does unless it is `unrequested`. */
  readonly failOnWarning?: boolean | undefined;
  /** The findings and notes to accept, each as `RULE[:KIND/[NAMESPACE/]NAME]`. */
  readonly ignore?: readonly string[] | undefined;
  /** Whether a finding that the old version has too is accepted. Default: false. */
  readonly onlyNewFindings?: boolean | undefined;
  /** How long the cluster may take to settle: `30s`, or milliseconds. Default: one minute. */
  readonly timeout?: string | number | undefined;
  /** The number of Nodes. Default: 3. */
  readonly simulatedNodes?: number | undefined;
  /** Whether a missing Secret or ConfigMap blocks its Pod, and a simulated webhook fails. */
  readonly simulationStrict?: boolean | undefined;
  /** An older Kubernetes release, such as `1.31`. What it would reject or drop is a finding. */
  readonly kubernetesVersion?: string | undefined;
  /** Further APIs that your cluster has, each as `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
  readonly apiVersions?: string | readonly string[] | undefined;
  /** Feature gates of the API server, each as `NAME=BOOL`. */
  readonly featureGates?: string | readonly string[] | undefined;
  /** A file of rules that choose the behavior of simulated Pods. */
  readonly podBehaviorFile?: string | undefined;
  /** Whether to refuse a link, a base or a dependency that leads out of the repository. Default: true. */
  readonly confineToRepository?: boolean | undefined;
  /**
   * Whether to pull the remote charts and dependencies that the cache lacks, and to fetch remote
   * bases and the remote parts of a chart's schema. Default: false.
   */
  readonly download?: boolean | undefined;
  /** Like `download`, but only for the URLs with one of these prefixes. */
  readonly downloadFrom?: string | readonly string[] | undefined;
  /** The directory of pulled charts. Default: `frontdesk/charts` in the user's cache directory. */
  readonly chartCache?: string | undefined;
  /** Local directories for GitRepositories and OCIRepositories, each as `NAMESPACE/NAME=DIR`. */
  readonly source?: string | readonly string[] | undefined;
  /** Receives each line of progress, and of the command's output. Default: they are dropped. */
  readonly onProgress?: ((line: string) => void) | undefined;
  /** Ends the run and its command. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface TryFinding {
  readonly rule: RuleName;
  readonly severity: 'warning' | 'error';
  /** The phase that found it. */
  readonly phase?: TryPhase | undefined;
  /** Undefined if the finding concerns the whole run. */
  readonly object?: ObjectName | undefined;
  /** The object that a wrong reference names. */
  readonly target?: Omit<ObjectName, 'apiVersion'> | undefined;
  readonly message: string;
  /** Whether `ignore`, the annotation `frontdesk.test/ignore` or `onlyNewFindings` has accepted it. */
  readonly ignored: boolean;
  readonly ignoredByAnnotation?: true;
  /**
   * Set if it is a warning about what the caller has not asked to check, such as a remote chart
   * without `download`. It fails the run only if `failOnWarning` or `failOnNote` is true.
   */
  readonly unrequested?: true;
  /** Set if `onlyNewFindings` has accepted it. */
  readonly inOldVersion?: true;
  /** Findings with one cause, such as a missing Secret, have the same text here. Others have none. */
  readonly group?: string;
  /** The file that defines the object, or its owner. It is absent for the objects of a command. */
  readonly source?: Source;
}

export interface TryNote extends Note {
  /** Notes with one cause have the same text here. Others have none. */
  readonly group?: string;
  readonly ignoredByAnnotation?: true;
  /** Set if `onlyNewFindings` has accepted it. */
  readonly inOldVersion?: true;
}

export interface AwaitedObject extends ObjectName {
  readonly reason: string;
}

export interface TryCommand {
  readonly args: readonly string[];
  readonly exitCode: number;
  /** The objects that were not ready when the command failed. */
  readonly waitingFor?: readonly AwaitedObject[];
}

export interface Readiness {
  readonly ready: boolean;
  /** A short summary, such as `2/3 ready`. */
  readonly status: string;
  /** Why the workload is not ready. */
  readonly reasons: readonly string[];
}

export interface TryWorkload extends ObjectName, Readiness {
  /** The messages of the workload's warnings, which are also among the findings. */
  readonly warnings: readonly string[];
}

/**
 * The oldest Kubernetes release that the project can use: it rejects no write, and drops no field,
 * that the newest release accepts.
 */
export interface LowestRelease {
  readonly release: string;
  /** The problem in the preceding release. Undefined for the oldest release that is checked. */
  readonly reason: string | undefined;
}

export interface TryPhaseResult {
  readonly name: TryPhase;
  /** A phase is skipped if an earlier one prevents it, as a failed installation does an upgrade. */
  readonly result: 'passed' | 'failed' | 'skipped';
}

/** The effects of an upgrade. */
export interface TryChanges {
  /** The workloads whose Pods were replaced. */
  readonly restarted: readonly ObjectName[];
  readonly deleted: readonly ObjectName[];
}

/** A source of a Flux or Argo CD object that was not rendered, so its objects were not checked. */
export interface UnrenderedSource {
  readonly object: ObjectName;
  readonly reason: string;
  /**
   * Set if the source was rendered for the old version. Those objects stay installed, so the report
   * lists them in their old state.
   */
  readonly keepsOldVersion?: boolean;
}

export interface TryReport extends CheckerReport {
  /** The verdict. `frontdesk try` exits with code 1 if it is false. */
  readonly ok: boolean;
  /** A reminder that no container ran. */
  readonly note: string;
  readonly phases: readonly TryPhaseResult[];
  /** Undefined unless an upgrade was applied. */
  readonly upgrade: TryChanges | undefined;
  /** Set with `base`. `notChecked` has the lines of `coverage.notChecked` that concern the change. */
  readonly change?: { readonly base: string; readonly notChecked: readonly string[] };
  /** Absent unless the project was uninstalled. `remaining` has the objects that this left behind. */
  readonly uninstall?: { readonly remaining: readonly ObjectName[] };
  readonly command: TryCommand | undefined;
  /** Messages about manifests that were rejected, or about a cluster that did not settle. */
  readonly errors: readonly string[];
  /** The source of each entry of `errors`, or null. It is absent if there are no errors. */
  readonly errorSources?: readonly (Source | null)[];
  /** The mistakes in a manifest behind each entry of `errors`. It is absent if none has any. */
  readonly errorDiagnostics?: readonly (readonly Diagnostic[])[];
  /** The project's Chart.yaml, kustomization.yaml or first manifest. */
  readonly source?: Source;
  /** The objects and the workloads are those after the upgrade, or else after the installation. */
  readonly objects: readonly ObjectName[];
  readonly workloads: readonly TryWorkload[];
  readonly findings: readonly TryFinding[];
  readonly notes: readonly TryNote[];
  /** The Flux and Argo CD sources that were not checked. It is absent if there are none. */
  readonly notRendered?: readonly UnrenderedSource[];
  /** The custom resources that no CRD has validated. It is absent if there are none. */
  readonly notValidated?: readonly ObjectName[];
  /** The names of the charts whose values.schema.json was applied without its URLs. It is absent if there are none. */
  readonly partialSchemas?: readonly string[];
  /** The HelmReleases that `onlyChanged` has not installed. It is absent if there are none. */
  readonly leftOut?: readonly ObjectName[];
  /**
   * Undefined if `kubernetesVersion` is set, because a chart may render differently for that
   * release.
   */
  readonly lowestRelease: LowestRelease | undefined;
}
