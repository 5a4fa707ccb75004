// The input and the result of `Fault.apply`, and the helpers that all faults share. For example,
// `server-error` injects a 500 for one write, performs its step, and expects a delayed reaction.
import type {
  FaultAction,
  FaultHandle,
  FaultRule,
} from '../../../apiserver/apimachinery/test-control-types.ts';
import { InconclusiveError } from '../model/errors.ts';
import { describeStep, type Step } from '../model/scenario.ts';
import type { State } from '../model/state.ts';
import type { OnBlocked, Run } from '../run/run.ts';
import { Stopwatch } from '../run/stopwatch.ts';
import type { PlannedWrite } from './write-points.ts';

export interface FaultContext {
  /** The cluster and the controller process that the fault acts on. */
  readonly run: Run;
  /** The step that the run's ID names, and the write at which the fault strikes, if any. */
  readonly planned: { readonly step: Step; readonly write?: PlannedWrite };
  /** The steps that the fault performs. */
  readonly steps: readonly Step[];
  /**
   * How much idle time the controller needs without a fault to start and to finish `steps[0]`. A
   * fault uses it as a limit when it waits for the controller.
   */
  readonly cleanIdleMs: number;
  /** Performs the planned step without a fault, and waits until it has its usual result. */
  readonly finishStep: () => Promise<void>;
  /**
   * Records and returns the present state. A fault such as `restart` calls this just before it acts,
   * so that the controller's reaction can be told from its earlier work.
   */
  readonly recordState: () => Promise<State>;
  /** Whether the controller has opened its watches. */
  readonly isReady: () => boolean;
}

export interface ActiveFault {
  /** Whether the fault has affected the controller. */
  hasFired(): boolean;
  /** For how long the controller must be quiet before its state is compared. */
  readonly requiredQuietMs: number;
  /** Replaces the planned `faultDetails`, for example to say what the controller was shown. */
  readonly faultDetails?: readonly string[];
}

/** The ways in which an attempt can end without its fault. */
export type MissedFault =
  /** The run has shown that the scenario does not allow this fault. */
  | { readonly type: 'not-applicable'; readonly reason: string }
  /** The request never came. `isOptional` says that the step has still ended as in the clean runs. */
  | { readonly type: 'never-fired'; readonly isOptional: boolean };

/** Ends the attempt from inside a fault, with the given result. */
export class MissedFaultError extends Error {
  readonly result: MissedFault;

  constructor(result: MissedFault) {
    super(result.type);
    this.result = result;
  }
}

export const notApplicableError = (reason: string): MissedFaultError =>
  new MissedFaultError({ type: 'not-applicable', reason });

/** The idle time in which the built-in controllers and the informers react to a write. */
export const reactionMs = 100;
/** The time for which the faults that delay watch events hold them back. */
export const watchLagMs = 500;
/** Ends `passIdleTime` for a controller that keeps sending requests, and so is never idle. */
const maxRequestsPerWait = 300;

/**
 * Builds the result of a fault to which a controller reacts at once, so that a third of
 * --quiet-period is enough.
 */
export function expectPromptReaction(
  { run }: FaultContext,
  hasFired = (): boolean => true,
): ActiveFault {
  return { hasFired, requiredQuietMs: run.settings.quietMs / 3 };
}

/** Builds the result of a fault after which a controller may pause, as before a retry. */
export function expectDelayedReaction(
  { run }: FaultContext,
  hasFired = (): boolean => true,
): ActiveFault {
  return { hasFired, requiredQuietMs: run.settings.quietMs };
}

/** Injects a rule that affects only the controller's requests. */
export function inject(
  { run }: FaultContext,
  action: FaultAction,
  rule: Partial<FaultRule> = {},
): FaultHandle {
  const { controls, user } = run.environment;
  return controls.inject({ ...rule, match: { ...rule.match, user }, action });
}

/**
 * Lets time pass in short ticks: at least one, and more for as long as `isWaiting` returns true.
 */
export async function waitWhile(
  { run }: FaultContext,
  isWaiting: (stopwatch: Stopwatch) => boolean,
): Promise<void> {
  const stopwatch = new Stopwatch(run);
  do {
    await run.tick();
    stopwatch.throwIfBusyTooLong(run.settings.timeoutMs);
  } while (isWaiting(stopwatch));
}

/** Lets idle time pass, so that the load of the machine does not decide what the controller does. */
export const passIdleTime = (context: FaultContext, ms: number): Promise<void> =>
  waitWhile(
    context,
    ({ idleMs, requestCount }) => idleMs < ms && requestCount < maxRequestsPerWait,
  );

/**
 * Performs a step although the controller has not finished the previous one.
 * @param onBlocked Is called if the step's action seems to be waiting for the controller.
 * @throws MissedFaultError if the step fails for that reason.
 */
export async function performEarly(
  { run }: FaultContext,
  step: Step,
  onBlocked: OnBlocked,
): Promise<void> {
  try {
    await run.perform(step, onBlocked);
  } catch (error) {
    const hasStepFailed = error instanceof InconclusiveError && !run.settings.signal.aborted;
    if (!hasStepFailed) throw error;
    throw notApplicableError(`${describeStep(step)} needs the result of an earlier step`);
  }
}
