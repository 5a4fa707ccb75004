// The record of one step of a clean run.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { ProgramFailure, ProgramOutput } from '../programs/describe-processes.ts';

/** The evidence from Pod programs at the end of a step. */
export interface ProgramEvidence {
  /** The controller's output since it last changed an object, and since the last Pod came up. */
  readonly quietLog: readonly string[];
  readonly failures: readonly ProgramFailure[];
  readonly outputs?: readonly ProgramOutput[];
  /** A sentence for each rule that no container has matched. */
  readonly unusedRules: readonly string[];
}

/** The observations of a step, which can be taken before it has ended. */
export interface StepObservation {
  readonly snapshot: Snapshot;
  /** The controller's requests during the step. */
  readonly requests: readonly RequestRecord[];
  /** The controller's output during the step. */
  readonly stepLog: readonly string[];
  /** Whether the controller has tried to reach a network outside its sandbox during the step. */
  readonly hasFailedConnections: boolean;
  /** The cluster's Events of the type Warning, from any controller. */
  readonly warningEvents: readonly KubeObject[];
  readonly programs?: ProgramEvidence | undefined;
}

export interface Checkpoint extends StepObservation {
  /** The changes that each of those requests made to an existing object, by the request's ID. */
  readonly changesByRequest: ReadonlyMap<number, readonly string[]>;
  /** The resources that the controller has read with streaming lists so far. */
  readonly streamedResources: readonly string[];
  /** The controller's latest output. */
  readonly log: readonly string[];
  /** The idle time that the step took, and the number of the controller's writes in it. */
  readonly idleMs: number;
  readonly writeCount: number;
  /** The delays of the simulated timers that fired in the step. See run/long-timers.ts. */
  readonly timerDelaysMs: readonly number[];
}
