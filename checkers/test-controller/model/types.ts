// The public types of `testController()`. The report is also the JSON output of the command.
//
// One call is a "sweep". It runs the controller through the steps of a scenario, such as applying
// and deleting a sample: first without a fault (the clean runs), and then once for each fault. A
// finding is a run whose result differs from that of the clean runs.
import type { CheckerReport, FailOptions, Note } from '../../report.ts';
import type { FaultName } from './fault-name.ts';

/**
 * The controller's command, and one option for each flag of `frontdesk test-controller`. A duration
 * is a string such as `1m30s`, or a number of milliseconds.
 */
export interface TestControllerOptions extends FailOptions {
  /** The program and its arguments, which may have placeholders such as `{port}`. */
  readonly command: readonly string[];
  /** Files or directories with the manifests to install first, such as CRDs and RBAC. */
  readonly filename?: string | readonly string[] | undefined;
  /** A kustomization to render and install, such as `config/default`. */
  readonly kustomize?: string | undefined;
  /**
   * Runs the command in place of a Deployment's container. `NAMESPACE/NAME` picks the Deployment.
   */
  readonly asPod?: boolean | string | undefined;
  /** With `asPod`, the files that an empty volume starts with, each as `VOLUME=DIRECTORY`. */
  readonly fillVolume?: string | readonly string[] | undefined;
  /** Without `asPod`, sends the webhooks of the manifests to the command. */
  readonly webhooks?: boolean | undefined;
  /** Files or directories to apply, one in each step. The last step deletes them all. */
  readonly sample?: string | readonly string[] | undefined;
  /** The path of a scenario file, in place of `sample`. */
  readonly scenario?: string | undefined;
  /** The namespace of manifests that name none. Default: `default`. */
  readonly namespace?: string | undefined;
  /** The controller's ServiceAccount, as `NAME` or `NAMESPACE/NAME`. Default: an administrator. */
  readonly serviceAccount?: string | undefined;
  /**
   * The faults to inject, such as `crash`, or one of the sets `default` and `all`. If omitted, it
   * is `all` with `asPod`, and `default` without.
   */
  readonly faults?: FaultName | readonly FaultName[] | undefined;
  /** Performs one run of each group of similar runs, and ends most after the step of their fault. */
  readonly quick?: boolean | undefined;
  /** The shell command of an older version, from which the controller takes over after each step. */
  readonly upgradeFrom?: string | undefined;
  /** The ID of the only run to perform after the clean runs. */
  readonly replay?: string | undefined;
  /** The warnings and notes that do not fail the sweep, each as `TYPE` or `TYPE=PATTERN`. */
  readonly accept?: string | readonly string[] | undefined;
  /** The objects and fields not to compare, each as `KIND[/NAME][:FIELD]`. */
  readonly ignore?: string | readonly string[] | undefined;
  /** The results of commands in Pods, each a rule in YAML or JSON, such as `{stdout: ok}`. */
  readonly exec?: string | readonly string[] | undefined;
  /**
   * The local programs that run in place of containers, each a rule in YAML or JSON, such as
   * `{match: {image: "*etcd:*"}, program: etcd}`. It needs Linux.
   */
  readonly podProgram?: string | readonly string[] | undefined;
  /** The requests that RBAC may deny without a finding, such as `list namespaces`. */
  readonly optionalPermission?: string | readonly string[] | undefined;
  /** The number of active runs. Default: 1, unless each run can have its own ports. */
  readonly parallel?: number | undefined;
  /** The time after which an unfinished sweep ends as inconclusive. Default: no limit. */
  readonly timeBudget?: string | number | undefined;
  /** The time that the controller has to finish a step. Default: 70 seconds. */
  readonly timeout?: string | number | undefined;
  /** The time without a change that ends a step of a clean run. Default: 3 seconds. */
  readonly quietPeriod?: string | number | undefined;
  /** The release to serve, such as `1.32`. Default: FRONTDESK_KUBERNETES_VERSION, or else 1.36. */
  readonly kubernetesVersion?: string | undefined;
  /** The number of Nodes in each run's cluster. Default: 3. */
  readonly simulatedNodes?: number | undefined;
  /** A file of rules for the simulated Pods, for example that those with a certain image crash. */
  readonly podBehaviorFile?: string | undefined;
  /** Receives each line that `frontdesk test-controller` would print on stderr. */
  readonly onProgress?: ((line: string) => void) | undefined;
  /** Ends all runs. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

export type ControllerFindingType =
  | 'different-end-state'
  | 'extra-creations'
  | 'no-recovery'
  | 'never-at-rest'
  | 'writes-after-restart'
  | 'denied-request'
  | 'stuck-finalizer'
  | 'skipped-work'
  | 'replaced-in-upgrade'
  | 'rejected-in-upgrade';

export interface Evidence {
  /** The writes and rejected requests that explain the result, oldest first. */
  readonly requests: readonly string[];
  /** An excerpt of the controller's output. In a finding, it starts at the time of the fault. */
  readonly log: readonly string[];
  /** With `podProgram`, the last output of the Pods' programs. Each line names its Pod. */
  readonly podLog?: readonly string[];
}

export interface ControllerFinding extends Evidence {
  readonly type: ControllerFindingType;
  readonly summary: string;
  /** The ID of the run, or `clean`. */
  readonly run: string;
  readonly fault: string;
  /**
   * More about the fault: the old values that the controller was served, or what the write changed.
   */
  readonly faultDetails?: readonly string[];
  readonly differences: readonly string[];
  /** The shell command that repeats the run. */
  readonly replay: string;
  /** Findings that show the same harm have the same number. The first of them shows all of it. */
  readonly group: number;
  /** A reason to doubt the finding, or the flag that accepts it. */
  readonly hint?: string;
}

export interface ControllerWarning {
  /** The name by which the option `accept` refers to it, such as `drift`. */
  readonly type: string;
  readonly message: string;
  /** The IDs of the runs in which it occurred. */
  readonly runs: readonly string[];
  /** If the warning is that the controller has exited, the last error in its output. */
  readonly lastError?: string | undefined;
  /** Whether the option `accept` covers it. */
  readonly ignored?: boolean;
}

export interface ControllerNote extends Note {
  /** If the note is about a difference, the IDs of the runs in which it occurred. */
  readonly runs?: readonly string[];
}

/** Explains why the sweep ended early. */
export interface SweepDiagnosis extends Evidence {
  readonly message: string;
  readonly details: readonly string[];
}

export interface SweepRun {
  readonly id: string;
  readonly fault: string;
  readonly result: 'passed' | 'failed' | 'inconclusive' | 'not-applicable' | 'not-run';
  readonly reason?: string | undefined;
  readonly details?: readonly string[];
  /** True if the sweep skipped this run, because it performed a similar one instead. */
  readonly sampledOut?: boolean;
  readonly durationMs: number;
  readonly replay: string;
}

export interface TestControllerReport extends CheckerReport {
  /**
   * A finding makes it `failed`. So can a warning with `failOnWarning`, or a note with
   * `failOnNote`.
   */
  readonly result: 'passed' | 'failed' | 'inconclusive';
  readonly diagnosis: SweepDiagnosis | undefined;
  /** Why the clean runs look stuck, such as `the controller cannot connect to its Pods`. */
  readonly stuckReason?: string | undefined;
  /** True if the controller sent commands to Pods. `exec` rules answered them, and none of them ran. */
  readonly hasScriptedCommands?: boolean | undefined;
  readonly findings: readonly ControllerFinding[];
  readonly warnings: readonly ControllerWarning[];
  /** By the type of a warning, an example of a pattern with which `accept` covers only one object. */
  readonly acceptPatterns?: Readonly<Record<string, string>>;
  readonly notes: readonly ControllerNote[];
  /**
   * What RBAC grants, but no run has used. Defined only for a complete sweep with a ServiceAccount.
   */
  readonly unusedPermissions: readonly string[] | undefined;
  readonly runs: readonly SweepRun[];
  readonly cleanRunsDurationMs: number;
  readonly durationMs: number;
}
