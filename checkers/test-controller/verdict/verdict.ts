// Decides whether a controller has recovered from a fault, has failed, or needs more time. An
// attempt calls these pure functions again and again while it waits after a step. For example, a
// missing ConfigMap gives `wait` until the timeout and a finding after it, while a duplicate one is
// a finding without that wait, because its creation cannot be undone.
import { isCorrectable, type Difference } from '../model/difference.ts';
import { seconds } from '../run/stopwatch.ts';
import type { ControllerFindingType } from '../model/types.ts';

/**
 * For how long nothing must happen before a step without a fault is compared. A step that has
 * reached its timeout also waits for such a pause.
 */
export const minQuietMs = 200;

/** The time to recover that a run gets if another has had the whole timeout for its differences. */
export const shortTimeoutMs = 5000;

/** The measurements since the step's action. */
export interface Progress {
  /** The real time. */
  readonly wallMs: number;
  readonly idleMs: number;
  /** The idle time since the last activity. */
  readonly quietForMs: number;
  readonly writeCount: number;
}

export interface Limits {
  readonly timeoutMs: number;
  /** For how long nothing must happen before the state is compared. */
  readonly requiredQuietMs: number;
  /** A controller that keeps writing may never be idle, so writes and real time limit it too. */
  readonly maxWrites: number;
}

/**
 * - `working`: something has happened recently, so the state is not compared yet.
 * - `quiet`: nothing has happened for `Limits.requiredQuietMs`.
 * - `timed-out`: the idle time has reached the timeout.
 * - `write-loop`: the controller is still writing at the timeout, far more often than in a clean run.
 */
export type Phase = 'working' | 'quiet' | 'timed-out' | 'write-loop';

export function phaseOf(progress: Progress, limits: Limits): Phase {
  const { wallMs, idleMs, quietForMs, writeCount } = progress;
  const isQuiet = quietForMs >= limits.requiredQuietMs;
  const keepsWriting = !isQuiet && writeCount > limits.maxWrites;
  // Hardly any idle time may pass in a write loop, so its timeout counts real time.
  if (keepsWriting && wallMs >= limits.timeoutMs) return 'write-loop';
  if (idleMs >= limits.timeoutMs && quietForMs >= minQuietMs) return 'timed-out';
  return isQuiet ? 'quiet' : 'working';
}

export interface Observation {
  readonly phase: Exclude<Phase, 'working'>;
  /**
   * - `fired`: the fault has affected the controller.
   * - `pending`: it has not fired yet.
   * - `overdue`: it has not fired, and the controller has been quiet for the whole --quiet-period.
   */
  readonly fault: 'fired' | 'pending' | 'overdue';
  /** `starting` has yet to open its watches, and so has not had a chance to act. */
  readonly controller: 'ready' | 'starting' | 'crash-looping';
  /** Whether the controller has changed something since the last injected fault. */
  readonly hasResumed: boolean;
  /** The differences from the clean runs, by their severity. */
  readonly errors: readonly Difference[];
  readonly warnings: readonly Difference[];
}

export type StepVerdict =
  | { readonly type: 'wait' }
  | { readonly type: 'passed' | 'warning' }
  /** The attempt is inconclusive: the fault, or the controller, never got its chance. */
  | { readonly type: 'never-fired' | 'never-ready' }
  | { readonly type: 'finding'; readonly finding: ControllerFindingType };

/** Pairs each type of difference that cannot be undone with its finding, the most telling first. */
const irreversibleFindings = [
  { differenceType: 'write', findingType: 'writes-after-restart' },
  { differenceType: 'replaced', findingType: 'replaced-in-upgrade' },
  { differenceType: 'surplus', findingType: 'extra-creations' },
  // A random value, such as a password, was generated again.
  { differenceType: 'changes', findingType: 'different-end-state' },
] as const;

export function judgeStep(observation: Observation): StepVerdict {
  const { phase, fault, controller, errors, warnings } = observation;
  const finding = (type: ControllerFindingType): StepVerdict => ({
    type: 'finding',
    finding: type,
  });
  const hasTimedOut = phase !== 'quiet';
  const isStateAsExpected = ![...errors, ...warnings].some(isCorrectable);
  // The state proves nothing until the fault has fired.
  if (fault !== 'fired') {
    const hasFinishedWithoutFault = isStateAsExpected && fault === 'overdue';
    return { type: hasTimedOut || hasFinishedWithoutFault ? 'never-fired' : 'wait' };
  }
  if (phase === 'write-loop') return finding('never-at-rest');
  for (const { differenceType, findingType } of irreversibleFindings)
    if (errors.some(({ type }) => type === differenceType)) return finding(findingType);
  if (isStateAsExpected && controller === 'ready') return { type: 'passed' };
  if (!hasTimedOut) return { type: 'wait' };
  // The timeout has passed, and the state is still wrong or the controller not ready.
  if (controller === 'crash-looping') return finding('no-recovery');
  if (isStateAsExpected) return { type: 'never-ready' };
  if (errors.length === 0) return { type: 'warning' };
  if (errors.some(({ type }) => type === 'rejected')) return finding('rejected-in-upgrade');
  if (errors.every(({ type }) => type === 'skipped')) return finding('skipped-work');
  return finding(observation.hasResumed ? 'different-end-state' : 'no-recovery');
}

/** Returns the first line of a finding. `lastExit` is a text such as `exited with code 1`. */
export function summarize(
  type: ControllerFindingType,
  { controller, errors }: Observation,
  { timeoutMs, lastExit }: { readonly timeoutMs: number; readonly lastExit: string | undefined },
): string {
  const timeout = seconds(timeoutMs);
  if (type === 'no-recovery' && controller === 'crash-looping')
    return `no recovery: the controller keeps exiting (it ${lastExit ?? 'exited'})`;
  if (type === 'different-end-state' && errors.some((error) => error.type === 'changes'))
    return 'a value was generated again';
  const summaries: Record<ControllerFindingType, string> = {
    'different-end-state': `different end state after ${timeout}`,
    'no-recovery': `no recovery within ${timeout}`,
    'extra-creations': 'extra creations or deletions',
    'never-at-rest': 'the controller never comes to rest',
    'writes-after-restart': 'the controller wrote after a restart, although nothing had changed',
    'skipped-work': `work of the clean runs was not done within ${timeout}`,
    'replaced-in-upgrade': 'the upgrade replaced what the old version had created',
    'rejected-in-upgrade': 'a write of the new version is rejected',
    'denied-request': 'RBAC denied a request',
    'stuck-finalizer': `a finalizer was not removed within ${timeout}`,
  };
  return summaries[type];
}
