// Describes a deviation, such as a Secret that is still missing 70 s after a crash.
import type { Expectation } from '../compare/expectation.ts';
import {
  identityOf,
  isCorrectable,
  isIrreversible,
  messagesOf,
  type Difference,
} from '../model/difference.ts';
import type { ObjectKey } from '../model/object-key.ts';
import { groupOf } from '../model/state.ts';
import type { ControllerFindingType, Evidence } from '../model/types.ts';
import { errorsIn, downgradedTo, type DowngradedDifference } from './assumptions.ts';
import { compareStep, type StepResult } from './compare-step.ts';
import type { Observation } from './verdict.ts';

export interface Deviation extends Evidence {
  readonly stepIndex: number;
  /** The differences and the controller's condition when the wait ended. */
  readonly observation: Observation;
  /** Whether a write has failed since the fault began, so that the controller may be backing off. */
  readonly hasFailedWrite: boolean;
  /** The run that made it needless to wait for the whole timeout. See precedents.ts. */
  readonly precedentId?: string;
  /** The input of the comparison at that moment. */
  readonly stepResult: StepResult;
  /** The type of finding to report, or `warning` if all differences are warnings. */
  readonly type: ControllerFindingType | 'warning';
  /** The finding's first line, such as `no recovery within 70 s`. */
  readonly summary: string;
  /** The differences that the finding shows. */
  readonly subjects: readonly Difference[];
  /** Its lines about them, such as `Secret default/db: is missing`. */
  readonly differences: readonly string[];
  readonly warnings: readonly DowngradedDifference[];
  readonly faultDetails: readonly string[];
}

/** The part of a deviation that is known while the controller still has time to recover. */
export type Suspicion = Pick<Deviation, 'stepIndex' | 'observation' | 'hasFailedWrite'>;

/** Returns a text that is equal for two runs with the same differences after the same step. */
export const signatureOf = ({ stepIndex, observation: { errors, warnings } }: Suspicion): string =>
  JSON.stringify([stepIndex, [...errors, ...warnings].map(identityOf)]);

/** Whether the controller is healthy, and all differences are warnings. */
export const hasOnlyWarnings = ({
  observation: { errors, controller, phase },
}: Suspicion): boolean => errors.length === 0 && controller === 'ready' && phase !== 'write-loop';

/** Whether the controller has had the whole timeout. No run waits for an irreversible error. */
export const hasTimedOut = ({ observation: { phase, errors } }: Deviation): boolean =>
  phase !== 'quiet' && !errors.some(isIrreversible);

/**
 * Returns an additional object whose name holds the current time, such as the Job of a CronJob. If
 * there is one, the cause may be a schedule that happened to be due, and not the fault.
 */
export const findScheduledObject = ({ subjects, stepResult }: Deviation): ObjectKey | undefined =>
  subjects.find(
    ({ type, object }) => type === 'surplus' && groupOf(stepResult.state, object).isScheduled,
  )?.object;

/**
 * Compares the same state again, after a long run has been added to the expectation. A difference
 * disappears if that run has it too, because the fault is then not its cause.
 * @returns What remains of the deviation, or undefined if the long run explains it.
 */
export function recheck(deviation: Deviation, expectation: Expectation): Deviation | undefined {
  const { observation, stepResult } = deviation;
  if (isWrongInAnyCase(observation)) return deviation;
  const differences = compareStep({ ...stepResult, unmetConditions: [] }, expectation);
  const errors = errorsIn(differences);
  const warnings = downgradedTo('warning', differences);
  // Only the differences of the deviation's own severity can uphold it.
  const remaining = deviation.type === 'warning' ? warnings : errors;
  // They must also be of the kind that ended the wait. Suppose that a duplicate Job ended it early,
  // while a Secret was still missing. If the new clean run explains the Job, the Secret proves
  // nothing, because the controller has not had the time to create it.
  const hadIrreversibleError = observation.errors.some(isIrreversible);
  if (!remaining.some(hadIrreversibleError ? isIrreversible : isCorrectable)) return undefined;
  const shown = selectShown(errors, warnings);
  return { ...deviation, subjects: shown, differences: messagesOf(shown), warnings };
}

/** No further clean run can explain a write loop, a crash loop or an unmet wait condition. */
const isWrongInAnyCase = ({ phase, controller, errors, warnings }: Observation): boolean =>
  phase === 'write-loop' ||
  controller === 'crash-looping' ||
  selectShown(errors, warnings).some(({ type }) => type === 'condition');

/**
 * Selects the differences for the report: the writes that followed a restart (type `write`) if
 * there are any, or else all errors, or else the warnings.
 */
export function selectShown(
  errors: readonly Difference[],
  warnings: readonly Difference[],
): readonly Difference[] {
  const writes = errors.filter(({ type }) => type === 'write');
  if (writes.length > 0) return writes;
  return errors.length > 0 ? errors : warnings;
}
