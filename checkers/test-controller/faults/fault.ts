// The contract between a fault and the engine. A `Fault` says everything about itself: when it is
// planned, what it does, and how its runs are judged. No other file knows its name. README.md has
// the recipe for a new one.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Assumption } from '../../live/assumptions.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { Difference } from '../model/difference.ts';
import type { Step } from '../model/scenario.ts';
import type { State } from '../model/state.ts';
import type { ActiveFault, FaultContext } from './fault-context.ts';
import type { PlannedWrite, StepWrites } from './write-points.ts';

/** A value of --faults. */
export interface FaultChoice {
  /** A public name, which is also part of each run's ID. */
  readonly name: string;
  /** The smallest set of --faults that includes it. An `explicit` one is in no set. */
  readonly set: 'default' | 'all' | 'explicit';
  /** Its row in docs/reference/controller-faults.md, in Markdown. */
  readonly summary: string;
}

/** `Params` is whatever `plan` passes on to the other members, such as the resource that lags. */
export interface Fault<Params = unknown> extends FaultChoice {
  /** Returns the fault's runs at one step, if any. It is called for each of the user's steps. */
  readonly plan: (context: PlanContext) => RunPlan<Params>[];
  /**
   * Performs `context.steps` while it disturbs the controller, and returns as soon as the
   * controller is free to recover. The engine then waits for the result of the clean runs.
   */
  readonly apply: (context: FaultContext, params: Params) => Promise<ActiveFault>;
  /** Selects the differences that count. Default: `found`, and then `findSkippedWork()`. */
  readonly differences?: (comparison: StepComparison, params: Params) => Difference[];
  /** The ways in which a correct controller may end differently under this fault. */
  readonly assumptions?: readonly DifferenceAssumption<Params>[];

  /** Whether each run targets one write. Such a fault is also planned at step 0. */
  readonly isAtWrite?: boolean;
  /** Whether selecting the fault appends the recreation step to a scenario from --sample. */
  readonly needsRecreation?: boolean;
  /** Whether `plan` is also called for that step, at which most faults would repeat earlier runs. */
  readonly isPlannedAtRecreation?: boolean;
  /** The option without which the fault cannot run. Setting the option selects the fault. */
  readonly selectedBy?: 'upgradeFrom';
  /** Whether a run ends after the fault's steps, because its damage would fail the later ones. */
  readonly stopsAfterItsStep?: boolean;
  /** Whether its harm often shows only in later steps, so that --quick performs those too. */
  readonly hasDelayedEffect?: boolean;
  /** A harsher form of the fault, whose run --quick performs instead if both are selected. */
  readonly coveredBy?: Fault;
  /** Whether a long run cannot explain a deviation under this fault, so that none is performed. */
  readonly skipsLongRun?: boolean;
  /** Whether runs often wait for the whole timeout, and then only warn. See `interleave`. */
  readonly isSlow?: boolean;
  /** The time that the controller has to recover if --timeout is not set. Default: 70 s. */
  readonly defaultTimeoutMs?: number;
  /** If the fault holds a request, how the HTML report explains that. */
  readonly holdPurpose?: 'crash' | 'conflict';
}

/** Checks a fault against its own `Params`, and lets it share a list with other faults. */
export const defineFault = <Params = undefined>(fault: Fault<Params>): Fault =>
  // Safe because the engine passes a run's `params` only to the fault that has planned the run.
  fault as Fault;

/** The step whose runs are being planned. */
export interface PlanContext {
  readonly expectation: Expectation;
  readonly steps: readonly Step[];
  readonly step: Step;
  /** The index of `step` in `steps`. */
  readonly index: number;
  /** The controller's writes during this step of the clean runs. */
  readonly writes: StepWrites;
  /** Whether the controller lacks something in this step, and so never finishes its work. */
  readonly isBlocked: boolean;
}

interface RunFields {
  /** Says what happens, as in `the controller is down`. A report appends the step. */
  readonly description: string;
  /** Further lines for a finding, such as what a write changes. */
  readonly faultDetails?: readonly string[];
  readonly write?: PlannedWrite;
  /** Why the fault cannot affect this controller. The run is then listed, but not performed. */
  readonly notApplicable?: string | undefined;
  /** True if the run is skipped by default, because similar writes are tested instead. */
  readonly isSampledOut?: boolean;
  /** Whether --quick prefers another run of the same variant. */
  readonly isSecondChoice?: boolean;
  /** Without `write`, --quick performs one run of each variant in a step. Default: `idSuffix`. */
  readonly variant?: string | undefined;
}

/** One run, as its fault describes it. */
export type RunPlan<Params = undefined> = RunFields & {
  /** Tells apart the fault's runs in one step. The ID is `STEP/FAULT` or `STEP/FAULT/SUFFIX`. */
  readonly idSuffix?: string;
  /** The indexes of the first and the last step that `apply` performs. Default: this step's. */
  readonly index?: number;
  readonly endIndex?: number;
} & (undefined extends Params ? { readonly params?: Params } : { readonly params: Params });

/** A `RunPlan` that the engine has completed. */
export interface PlannedRun extends RunFields {
  /** The argument of --replay, such as `1/crash/create/configmaps/default/web`. */
  readonly id: string;
  readonly fault: Fault;
  readonly params?: unknown;
  /** The step that the ID names. */
  readonly step: Step;
  readonly index: number;
  readonly endIndex: number;
  /** With --quick, the index of the step after which the run ends if nothing has differed. */
  readonly lastIndex?: number;
  /** If --quick leaves this run out, the one that stands for it. */
  readonly similarRunId?: string;
}

/** The result of a step during or after the fault, and what it can be compared with. */
export interface StepComparison {
  readonly expectation: Expectation;
  readonly state: State;
  readonly cleanStates: readonly State[];
  /** The unmet wait conditions, and the differences between `state` and `cleanStates`. */
  readonly found: readonly Difference[];
  /** Returns the work that only the clean runs did. It is empty without `--faults skipped-work`. */
  readonly findSkippedWork: () => Difference[];
  /**
   * The state that the fault has recorded with `recordState`. It is undefined in later steps, in
   * which the controller has new reasons to write.
   */
  readonly before: State | undefined;
  readonly requestsSinceFault: readonly RequestRecord[];
}

/** The facts about the run in which a difference occurs. */
export interface Circumstances<Params = unknown> {
  readonly expectation: Pick<Expectation, 'periodicWrites' | 'variesInSomeStep'>;
  /** The state in which the difference was found. */
  readonly state: State;
  /** All differences of that state, including the one that is being rated. */
  readonly differences: readonly Difference[];
  /** The state that the fault has recorded with `recordState`. */
  readonly before: State | undefined;
  readonly params: Params;
}

/**
 * Keeps a difference from being an error. For a note, `explain` returns the words that follow
 * "assuming that". For a warning, it returns the whole message.
 */
export interface DifferenceAssumption<Params = unknown> extends Assumption<
  Difference,
  Circumstances<Params>
> {
  /**
   * - `note`: the difference is harmless, as `status.items: []` is in place of no such field.
   * - `warning`: it follows from a design that some controllers choose, and is often a mistake.
   */
  readonly severity: 'warning' | 'note';
  /** Its example in docs/reference/controller-faults.md, in Markdown. */
  readonly summary: string;
}
