// The input and the result of a phase.
import type { ObjectName } from '../../report.ts';
import type { Plan } from '../installers/plan.ts';
import type { StepInput } from '../installers/step.ts';
import type { RuleProblem } from '../rules/rule.ts';
import type { ClusterState } from '../snapshot/readiness.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import type { RunError } from '../trial/step-log.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryChanges, TryCommand } from '../types.ts';

/** The results of one or more phases. */
export interface Results {
  readonly problems: readonly RuleProblem[];
  readonly errors: readonly RunError[];
  /** The lines of the report's "Checked" and "Not checked" sections. */
  readonly checked: readonly string[];
  readonly notChecked: readonly string[];
  /** The user's command with its exit code. */
  readonly command?: TryCommand;
  /** The cluster after the installation or the upgrade, which is what the report lists. */
  readonly installed?: ClusterState;
  /** The snapshot in which the project's current version, not an old one, was first checked. */
  readonly currentVersion?: Snapshot;
  /** Set if `install` has installed an old version. */
  readonly oldVersion?: OldInstallation;
  /** The cluster just before a successful upgrade, to which a rollback must return. */
  readonly beforeUpgrade?: Snapshot;
  /** The workloads that the upgrade has restarted, and the objects that it has deleted. */
  readonly changes?: TryChanges;
  /** The deliveries that have failed, and their objects, as `describeObject` names them. */
  readonly failedObjects?: ReadonlySet<string>;
  /** The objects that still exist after the uninstallation. */
  readonly leftovers?: readonly ObjectName[];
}

interface OldInstallation {
  /** These are not reported. They only keep the upgrade from being blamed for them. */
  readonly problems: readonly RuleProblem[];
  /** The `identityOf` each of them that was only a note. */
  readonly downgraded: ReadonlySet<string>;
  /** The manifests of `-f`, which are checked together with the current version. */
  readonly preparation: StepInput;
}

/** Lists are concatenated. Of any other field, the later value wins. */
export const addResults = <T extends Results>(earlier: T, later: Partial<Results>): T => ({
  ...earlier,
  ...later,
  problems: [...earlier.problems, ...(later.problems ?? [])],
  errors: [...earlier.errors, ...(later.errors ?? [])],
  checked: [...earlier.checked, ...(later.checked ?? [])],
  notChecked: [...earlier.notChecked, ...(later.notChecked ?? [])],
});

export interface PhaseResult extends Partial<Results> {
  /** The state from which the next phase starts, or `stopped` if a failure prevents later phases. */
  readonly next: ClusterState | 'stopped';
}

export interface PhaseContext {
  readonly trial: Trial;
  readonly plan: Plan;
  /** The state in which the previous phase has left the cluster. */
  readonly before: ClusterState;
  readonly earlier: Results;
}

/** @param description What the phase was going to check, such as `the installation`. */
export const stoppedAtFailure = (description: string): PhaseResult => ({
  next: 'stopped',
  checked: [`${description}, up to the failure`],
});
