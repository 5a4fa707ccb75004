// Rates each difference as an error, a warning or a note. It is an error unless an assumption
// applies: one of those below, which hold under every fault, or one of the run's fault.
import { findDowngrade } from '../../live/assumptions.ts';
import { allFaults } from '../faults/catalog.ts';
import type { Circumstances, DifferenceAssumption, Fault } from '../faults/fault.ts';
import { isEmptyAgainstUnset, type Difference } from '../model/difference.ts';
import {
  conditionOf,
  isLabelOrAnnotation,
  isStatusPath,
  isUnnamedItem,
} from '../model/field-path.ts';
import { groupOf, pathsOf } from '../model/state.ts';

/** More creations of an object for a deleted owner are a loop, and no longer only a note. */
const maxCreationsPerObject = 10;

const isForDeletedOwner = (
  difference: Difference,
): difference is Difference & { type: 'surplus' } =>
  difference.type === 'surplus' && difference.excess <= 0;

const generalAssumptions: readonly DifferenceAssumption[] = [
  {
    name: 'empty-is-unset',
    severity: 'note',
    summary: 'A field is `[]` in this run, and unset in the clean runs.',
    explain: (difference) =>
      isMeaninglessEmptyValue(difference) && 'an empty value means the same as none',
  },
  {
    name: 'newer-generation',
    severity: 'note',
    summary: '`observedGeneration` is up to date in this run, and out of date in the clean runs.',
    explain: (difference) =>
      isMoreCurrent(difference) && 'the clean runs had no reason to write it again',
  },
  {
    name: 'varying-number',
    severity: 'note',
    summary:
      'A field is `1532` instead of `1498`, and the clean runs also disagree on it after another step.',
    explain: (difference, { expectation }) =>
      differsOnlyInLongNumber(difference) &&
      expectation.variesInSomeStep(difference) &&
      'the clean runs agree only by chance, since they differ in it after another step',
  },
  {
    name: 'deleted-owner',
    severity: 'note',
    summary:
      'The operator created the Secret three more times after the Database was deleted, and the garbage collector removed each.',
    explain: (difference) =>
      isForDeletedOwner(difference) &&
      difference.created <= maxCreationsPerObject * Math.max(difference.usualTotal, 1) &&
      'the controller saw a dependent disappear before it saw that the owner was gone',
  },
  {
    name: 'deleted-owner',
    severity: 'warning',
    summary:
      'After the Database was deleted, the operator created the Secret more than ten times, as fast as the garbage collector removed it.',
    explain: (difference) =>
      isForDeletedOwner(difference) &&
      `${difference.message}; the controller kept creating it for a deleted owner`,
  },
  {
    name: 'other-command',
    severity: 'warning',
    summary: 'The operator ran a command in a Pod that it ran in no clean run.',
    explain: ({ type, message }) => type === 'command' && message,
  },
];

/** These apply only if none of the fault's own does, so that --accept of that one still covers all. */
const fallbackAssumptions: readonly DifferenceAssumption[] = [
  {
    name: 'depends-on-history',
    severity: 'warning',
    summary:
      'A condition is absent, where the clean runs have it as `False`, and the rest of the status agrees.',
    explain: (difference, circumstances) =>
      isInAbsentCondition(difference, circumstances) &&
      `${difference.object}: ${conditionOf(difference.field) ?? ''} is absent, and False in the clean runs`,
  },
];

/** Every assumption once, for --accept and the reference. Two may share a name. */
export const allAssumptions: readonly DifferenceAssumption[] = [
  ...new Set([
    ...generalAssumptions,
    ...allFaults.flatMap(({ assumptions = [] }) => assumptions),
    ...fallbackAssumptions,
  ]),
];

/** A difference that an assumption has made a warning or a note. */
export type DowngradedDifference = Difference & {
  readonly severity: 'warning' | 'note';
  readonly assumption: string;
  /** The message of the warning or note. */
  readonly remark: string;
};

export type RatedDifference = DowngradedDifference | (Difference & { readonly severity: 'error' });

/**
 * The first assumption that applies wins, and those for notes come before those for warnings.
 * @param fault Undefined until the run's fault has been applied.
 */
export function rate(
  difference: Difference,
  fault: Fault | undefined,
  circumstances: Circumstances,
): RatedDifference {
  const assumptions = [
    ...generalAssumptions,
    ...(fault?.assumptions ?? []),
    ...fallbackAssumptions,
  ];
  for (const severity of ['note', 'warning'] as const) {
    const candidates = assumptions.filter((it) => it.severity === severity);
    const downgrade = findDowngrade(difference, candidates, circumstances);
    if (downgrade === undefined) continue;
    const { assumption, reason } = downgrade;
    const remark = severity === 'note' ? `${difference.message}; assuming that ${reason}` : reason;
    return { ...difference, severity, assumption, remark };
  }
  return { ...difference, severity: 'error' };
}

export const errorsIn = (differences: readonly RatedDifference[]): Difference[] =>
  differences.filter(({ severity }) => severity === 'error');

export const downgradedTo = (
  severity: DowngradedDifference['severity'],
  differences: readonly RatedDifference[],
): DowngradedDifference[] =>
  differences.filter((it): it is DowngradedDifference => it.severity === severity);

/**
 * An `observedGeneration` or a recorded resourceVersion is normalized to `<current…>` or
 * `<outdated…>`. Here this run is up to date where the clean runs are not.
 */
function isMoreCurrent(difference: Difference): boolean {
  if (difference.type !== 'field') return false;
  const { actual, expected } = difference.values;
  return actual !== undefined && actual === expected?.replaceAll('<outdated', '<current');
}

/**
 * Whether the values are equal apart from numbers of three digits or more, such as `1500` or
 * `1.25`. Times and durations are that long, and most counts of replicas are not.
 */
function differsOnlyInLongNumber(difference: Difference): boolean {
  if (difference.type !== 'field') return false;
  const { actual, expected } = difference.values;
  if (actual === undefined || expected === undefined) return false;
  const withoutLongNumbers = (text: string): string => text.replace(/\d(?:[.:]?\d){2,}/g, '0');
  return withoutLongNumbers(actual) === withoutLongNumbers(expected);
}

/**
 * An empty list means the same as none, and so does an empty map in a status, labels or annotations.
 * Elsewhere, `{}` can matter: `selector: {}` selects everything, and `ingress: [{}]` allows all
 * traffic.
 */
function isMeaninglessEmptyValue(difference: Difference): boolean {
  if (difference.type !== 'field') return false;
  const { field, values } = difference;
  if (!isEmptyAgainstUnset(difference) || isUnnamedItem(field)) return false;
  const isList = values.actual === '[]' || values.expected === '[]';
  return isList || isStatusPath(field) || isLabelOrAnnotation(field);
}

/**
 * Many controllers add a condition such as `Progressing` only when it first becomes true. A run that
 * never passes through that state lacks the condition, and the others end with it as `False`.
 */
function isInAbsentCondition(
  { object, field }: Difference,
  { differences, state }: Circumstances,
): boolean {
  if (conditionOf(field) === undefined) return false;
  const inStatus = differences.filter((it) => it.object === object && isStatusPath(it.field));
  const absent = inStatus
    .filter(
      (it) => it.type === 'field' && it.side === 'missing' && it.values.expected === '"False"',
    )
    .filter((it) => it.field === `${conditionOf(it.field) ?? ''}.status`)
    .map((it) => conditionOf(it.field));
  // A controller that has written no status at all has lost a write.
  const hasStatus = pathsOf(groupOf(state, object)).some(isStatusPath);
  return hasStatus && inStatus.every((it) => absent.includes(conditionOf(it.field)));
}
