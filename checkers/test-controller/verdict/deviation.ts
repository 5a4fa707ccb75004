// Describes a "deviation": a step of the test scenario that ends differently in a run with a fault
// than in the clean runs, which have none. For example, a Secret is still missing 70 s after a crash.
// It is reported only once further runs have confirmed it; see confirmation.ts.
//
// A difference is either "correctable", like that missing Secret, or "irreversible", like a duplicate
// Job, whose creation the controller cannot undo. After each step, a run waits up to the timeout for
// the controller to repair the correctable ones. Independently of that, each difference has a
// severity: an error fails the test, and a warning does not.
import {
  identityOf,
  isCorrectable,
  isIrreversible,
  messagesOf,
  type Difference,
  type Subject,
} from '../model/difference.js';
import type { ObjectKey } from '../model/object-key.js';
import { groupOf, type State } from '../model/state.js';
import type { ControllerFindingType, Evidence } from '../model/types.js';
import type { Classification, Remark } from './assumptions.js';
import type { Observation } from './verdict.js';

/** A step that differs from the clean runs, while the controller may still have time to recover. */
export interface Suspicion {
  readonly stepIndex: number;
  /** A text that is equal for two runs with the same differences after the same step. */
  readonly signature: string;
  /** Whether all differences are warnings, which do not fail the test. */
  readonly isWarning: boolean;
}

export interface Deviation extends Suspicion, Evidence {
  /** The type of finding to report, or `warning` if all differences are warnings. */
  readonly type: ControllerFindingType | 'warning';
  /** The finding's first line, such as `no recovery within 70 s`. */
  readonly summary: string;
  /** Lines such as `Secret default/db: is missing`. */
  readonly differences: readonly string[];
  /** The objects and fields that differ. */
  readonly subjects: readonly Subject[];
  /** The differences that are only warnings, in the form in which they are reported. */
  readonly warnings: readonly Remark[];
  /** Whether the controller has had the whole timeout to recover. */
  readonly hasTimedOut: boolean;
  /**
   * An additional object whose name holds the current time, such as the Job of a CronJob. If there
   * is one, the cause of the deviation may be a schedule that happened to be due, and not the
   * fault.
   */
  readonly scheduledObject: string | undefined;
  /** Lines for the finding that say more about the fault, such as what old data was served. */
  readonly faultDetails: readonly string[];
  /** Compares again after a clean run has been added. Returns undefined if that run explains it. */
  recheck(): Deviation | undefined;
}

interface DeviationInput extends Pick<
  Deviation,
  'stepIndex' | 'type' | 'summary' | 'warnings' | 'faultDetails'
> {
  /** The differences and the controller's condition when the wait ended. */
  readonly observation: Observation;
  /** The cluster's objects at that moment. */
  readonly state: State;
  /** Compares `state` with the clean runs that are known at the time of the call. */
  readonly compareAgain: () => Classification;
  /** Returns excerpts of the log and the requests, with a focus on the given objects. */
  readonly collectEvidence: (objects: readonly ObjectKey[]) => Evidence;
  /** Returns lines such as `40 x update Website/status default/shop: 200`. */
  readonly summarizeNotableRequests: () => string[];
}

export function createSuspicion(stepIndex: number, observation: Observation): Suspicion {
  const { errors, warnings, phase, controller } = observation;
  const isControllerHealthy = controller === 'ready' && phase !== 'write-loop';
  return {
    stepIndex,
    signature: JSON.stringify([stepIndex, [...errors, ...warnings].map(identityOf)]),
    isWarning: errors.length === 0 && isControllerHealthy,
  };
}

export function createDeviation(input: DeviationInput): Deviation {
  const { stepIndex, type, summary, warnings, faultDetails, observation, state } = input;
  const shown = selectShown(observation.errors, observation.warnings);
  const differences = describeDifferences(shown, input);
  const additionalObjects = shown.filter((it) => it.type === 'surplus').map((it) => it.object);
  // The wait has ended before the timeout if its last phase was `quiet` (the controller had only
  // paused), or if there is an irreversible error, which no waiting would repair.
  const hasEndedEarly = observation.phase === 'quiet' || observation.errors.some(isIrreversible);
  const deviation: Deviation = {
    ...createSuspicion(stepIndex, observation),
    type,
    summary,
    differences,
    subjects: shown,
    warnings,
    faultDetails,
    hasTimedOut: !hasEndedEarly,
    scheduledObject: additionalObjects.find((object) => groupOf(state, object).isScheduled),
    ...input.collectEvidence(shown.map(({ object }) => object)),
    recheck: () => recheck(deviation, input),
  };
  return deviation;
}

function describeDifferences(shown: readonly Difference[], input: DeviationInput): string[] {
  if (input.type !== 'never-at-rest') return messagesOf(shown);
  // The controller keeps writing, so the correctable differences depend on the moment at which the
  // wait ended. Its writes are shown in their place.
  return [...messagesOf(shown.filter(isIrreversible)), ...input.summarizeNotableRequests()];
}

/**
 * Compares the same state again, now with one more clean run. A difference disappears if that run
 * has it too, because the fault is then not its cause. Returns what remains of the deviation.
 */
function recheck(
  deviation: Deviation,
  { observation, compareAgain }: DeviationInput,
): Deviation | undefined {
  if (isWrongInAnyCase(observation)) return deviation;
  const { errors, warnings } = compareAgain();
  const warningDifferences = warnings.map(({ difference }) => difference);
  // Only the differences of the deviation's own severity can uphold it.
  const remaining = deviation.type === 'warning' ? warningDifferences : errors;
  // They must also be of the kind that ended the wait. Suppose that a duplicate Job ended it early,
  // while a Secret was still missing. If the new clean run explains the Job, the Secret proves
  // nothing, because the controller has not had the time to create it.
  const hadIrreversibleError = observation.errors.some(isIrreversible);
  const stillDeviates = hadIrreversibleError
    ? remaining.some(isIrreversible)
    : remaining.some(isCorrectable);
  if (!stillDeviates) return undefined;
  const shown = selectShown(errors, warningDifferences);
  return { ...deviation, subjects: shown, differences: messagesOf(shown), warnings };
}

/** No further clean run can excuse a write loop, a crash loop or an unmet wait condition. */
const isWrongInAnyCase = ({ phase, controller, errors, warnings }: Observation): boolean =>
  phase === 'write-loop' ||
  controller === 'crash-looping' ||
  selectShown(errors, warnings).some(({ type }) => type === 'condition');

/**
 * Selects the differences for the report: the writes that followed a restart (type `write`) if
 * there are any, or else all errors, or else the warnings.
 */
function selectShown(
  errors: readonly Difference[],
  warnings: readonly Difference[],
): readonly Difference[] {
  const writes = errors.filter(({ type }) => type === 'write');
  if (writes.length > 0) return writes;
  return errors.length > 0 ? errors : warnings;
}
