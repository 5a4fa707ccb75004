// Describes one run with a fault, and what the functions that plan such runs get.
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import type { RequestMatch } from '../../apiserver/apimachinery/test-control-types.js';
import type { Span } from './assumptions.js';
import type { Baseline } from './baseline.js';
import type { RunType } from './fault-types.js';
import type { ActionEdge } from './run.js';
import type { Step } from './scenario.js';
import type { StepWrites, WriteTarget } from './write-points.js';

export interface PlannedRun {
  /** The argument of --replay, such as `1/crash/create/configmaps/default/web`. */
  readonly id: string;
  readonly type: RunType;
  /** The step that the ID names. */
  readonly step: Step;
  /** The indexes in `Scenario.steps` of the first and the last step that the fault performs. */
  readonly index: number;
  readonly endIndex: number;
  readonly description: string;
  /** Further lines for a finding, such as what a write changes. */
  readonly details?: readonly string[];
  /** For a fault at a write, its label. */
  readonly write?: string;
  readonly target?: WriteTarget | undefined;
  /** For `kind-lag`, the watches that lag. */
  readonly laggingKind?: RequestMatch;
  readonly staleView?: StaleView;
  /** For a stale view, whether it shows an older spec of objects that were only updated since. */
  readonly hidesUpdate?: boolean;
  /** Defined if the fault performs two steps. */
  readonly span?: Span;
  /** For drift, the key of the object and the merge patch. Without a patch, it is deleted. */
  readonly drift?: { readonly key: string; readonly patch?: JsonObject };
  /** Why the fault cannot affect this controller. */
  readonly notApplicable?: string | undefined;
  /** Whether runs at similar writes stand for this one. */
  readonly isSampledOut?: boolean;
}

/** The reads that return old data, and the moment that they show. */
interface StaleView {
  readonly matches: readonly RequestMatch[];
  readonly step: Step;
  readonly edge: ActionEdge;
}

/** The step whose runs are being planned. */
export interface StepContext {
  readonly baseline: Baseline;
  readonly steps: readonly Step[];
  readonly step: Step;
  readonly index: number;
  readonly writes: StepWrites;
  /** Creates a run at this step. `path` is the end of its ID. */
  readonly plan: (type: RunType, path: string, fields: PlannedFields) => PlannedRun;
}

export type PlannedFields = Partial<PlannedRun> & Pick<PlannedRun, 'description'>;
