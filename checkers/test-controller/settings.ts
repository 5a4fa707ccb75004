// The settings of a sweep, and the errors that end one of its runs or all of it. A sweep is one
// invocation of test-controller. It runs the controller through the steps of a scenario, first
// without a fault (the clean runs), and then once for each fault.
//
// Most waits are measured in "idle time", which passes only while the controller could act but does
// not. A slow machine therefore does not use up a timeout.
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import type { Clock } from '../../runtime/clock.js';
import type { SweepNote } from './acceptance.js';
import type { PodPlan } from './pod/plan.js';
import type { Scenario } from './scenario.js';
import type { SweepDiagnosis } from './types.js';

/**
 * This outlasts the 60 s after which kopf, a Python operator framework, retries a failed handler.
 */
export const defaultTimeoutMs = 70_000;

export interface ServiceAccountRef {
  readonly namespace: string;
  readonly name: string;
}

/** The user's options and files. The clean runs depend on nothing else. */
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
  /** Replaces `timeoutMs` for the fault `watch-stall`, from which recovery can take minutes. */
  readonly stallTimeoutMs: number;
}

export interface Settings extends Inputs {
  readonly clock: Clock;
  /** A temporary directory, in which each run creates its own. */
  readonly directory: string;
  /** Aborts on Ctrl-C, and when the time budget is spent. */
  readonly signal: AbortSignal;
}

/** A run has neither passed nor failed. If it is a clean run, this ends the sweep. */
export class InconclusiveError extends Error {
  readonly details: readonly string[];

  constructor(message: string, details: readonly string[] = []) {
    super(message);
    this.details = details;
  }
}

/** The clean runs cannot serve as the expected result, which ends the sweep. */
export class DiagnosisError extends Error {
  readonly diagnosis: SweepDiagnosis;

  constructor(diagnosis: SweepDiagnosis) {
    super(diagnosis.message);
    this.diagnosis = diagnosis;
  }
}

/** Turns either error above into the report's reason for ending early. Rethrows any other error. */
export function diagnosisOf(error: unknown): SweepDiagnosis {
  if (error instanceof DiagnosisError) return error.diagnosis;
  if (!(error instanceof InconclusiveError)) throw error;
  return { message: error.message, details: [], requests: [], log: [] };
}
