// A `PlannedRun` describes one test before it is performed: which fault to inject, in which step of
// the scenario, and at which request. An example is "crash after `create ConfigMap default/web`, in
// step 1". The functions in plan*.ts create them from a `StepContext`.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { RequestMatch } from '../../../apiserver/apimachinery/test-control-types.js';
import type { Baseline } from '../compare/baseline.js';
import type { RunType } from '../model/fault-types.js';
import type { ObjectKey } from '../model/object-key.js';
import type { Step } from '../model/scenario.js';
import type { State } from '../model/state.js';
import type { ActionEdge } from '../run/run.js';
import type { StepWrites, WriteTarget } from './write-points.js';

export interface PlannedRun {
  /** The argument of --replay, such as `1/crash/create/configmaps/default/web`. */
  readonly id: string;
  readonly type: RunType;
  /** The step that the ID names. */
  readonly step: Step;
  /** The index in `Scenario.steps` of the first step that is performed under the fault. */
  readonly index: number;
  /** The index of the last such step. */
  readonly endIndex: number;
  readonly description: string;
  /** Further lines for a finding, such as what a write changes. */
  readonly details?: readonly string[];
  /** For a fault at a write, its label, such as `create ConfigMap default/web`. */
  readonly write?: string;
  /** For a fault at a write, how to recognize the request. */
  readonly target?: WriteTarget | undefined;
  /** For `kind-lag`, the watches that lag. */
  readonly laggingKind?: RequestMatch;
  /** For `stale-list` and `stale-view`, the old data that the restarted controller reads. */
  readonly staleView?: StaleView;
  /** Whether `staleView` shows objects with the spec that they had before the step updated them. */
  readonly hidesUpdate?: boolean;
  /** For a fault that lasts for two steps, facts about them, such as whether the second deletes. */
  readonly span?: Span;
  /**
   * For `drift`, the object that another client changes, and how. Without a patch, it is deleted.
   */
  readonly drift?: { readonly key: ObjectKey; readonly patch?: JsonObject };
  /** Why the fault cannot affect this controller. */
  readonly notApplicable?: string | undefined;
  /** True if the run is skipped by default, because similar writes are tested instead. */
  readonly isSampledOut?: boolean;
}

/** Whether the fault is at a repetition of a write in its step, such as the second status update. */
export const targetsLaterWrite = ({ target }: PlannedRun): boolean =>
  target !== undefined && target.earlierWrites > 0;

/** The reads that return old data, and the moment that they show. */
interface StaleView {
  readonly matches: readonly RequestMatch[];
  readonly step: Step;
  /** Whether the data is from just before the action of `step`, or from just after it. */
  readonly edge: ActionEdge;
}

/** The step whose runs are being planned. */
export interface StepContext {
  /** The recorded results of the runs without a fault. */
  readonly baseline: Baseline;
  readonly steps: readonly Step[];
  readonly step: Step;
  readonly index: number;
  /** The controller's writes during this step in those runs. */
  readonly writes: StepWrites;
  /** Creates a run at this step, with the ID `STEP/TYPE` or `STEP/TYPE/SUFFIX`. */
  readonly createRun: (type: RunType, fields: PlannedFields) => PlannedRun;
}

interface PlannedFields extends Partial<PlannedRun> {
  /** Tells apart the runs of one fault in one step, as `create/configmaps/default/web` does. */
  readonly idSuffix?: string;
  readonly description: string;
}

/**
 * Describes two steps of the scenario, such as two applies, where the fault starts the second
 * before the controller has finished the first.
 */
export interface Span {
  /** Whether the first step only creates objects. */
  readonly startsWithCreation: boolean;
  /** Whether the second step replaces a value of the first, which the controller may never see. */
  readonly isOverwritten: boolean;
  readonly endsWithDeletion: boolean;
  /** The state of a clean run after the first step. */
  readonly intermediate: State | undefined;
  /** The state of a clean run after the second step. */
  readonly final: State | undefined;
}
