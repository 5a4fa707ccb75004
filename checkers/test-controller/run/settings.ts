// The settings that all runs of a sweep share.
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { SweepNote } from '../model/remark-types.ts';
import type { Scenario } from '../model/scenario.ts';
import type { PodPlan } from '../pod/plan.ts';

/**
 * This outlasts the 60 s after which kopf, a Python operator framework, retries a failed handler.
 */
export const defaultTimeoutMs = 70_000;

export interface ServiceAccountRef {
  readonly namespace: string;
  readonly name: string;
}

/** The user's options and files. */
export interface Inputs {
  /** The controller's command, with its placeholders. */
  readonly command: readonly string[];
  /** The command of the version to upgrade from. */
  readonly upgradeFrom?: readonly string[] | undefined;
  /** The manifests that each run installs first. */
  readonly setup: readonly SourceManifest[];
  /** Defined with --as-pod, where the command takes the place of a Deployment's container. */
  readonly pod?: PodPlan | undefined;
  /** The notes about the set-up, for the report. */
  readonly setupNotes?: readonly SweepNote[];
  readonly scenario: Scenario;
  readonly namespace: string;
  readonly serviceAccount: ServiceAccountRef | undefined;
  readonly kubernetesVersion: string | undefined;
  readonly simulatedNodes: number;
  readonly podBehaviorFile: string | undefined;
  /** A step of a clean run is finished once nothing has changed for this long (--quiet-period). */
  readonly quietMs: number;
  /** The idle time that the controller has to finish a step. */
  readonly timeoutMs: number;
}

export interface Settings extends Inputs {
  readonly clock: Clock;
  /**
   * The namespaces that a step creates for its manifests. Only the clean runs add to them, because
   * under a fault, a namespace may be missing merely because the controller has yet to create it.
   */
  readonly sampleNamespaces: Set<string>;
  /** A temporary directory, in which each run creates its own. */
  readonly directory: string;
  /** Aborts on Ctrl-C, and when the time budget is spent. */
  readonly signal: AbortSignal;
}

/** The run ID for whatever happens in the clean runs. */
export const cleanRunId = 'clean';

/** Returns the manifests of the set-up and of all steps. */
export const manifestsOf = ({ setup, scenario }: Inputs): SourceManifest[] => [
  ...setup,
  ...scenario.steps.flatMap(({ action }) => ('manifests' in action ? action.manifests : [])),
];

export const manifestFilesOf = (inputs: Inputs): string[] => [
  ...new Set(manifestsOf(inputs).flatMap(({ position }) => position?.file ?? [])),
];
