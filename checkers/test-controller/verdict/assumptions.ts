// Decides whether a difference between a run with a fault and the clean runs (those without one) is
// an error, a warning or a note. It is an error unless a rule in one of two tables applies:
//
//   noteRules     The difference is harmless under an assumption, which the note states. For
//                 example, `status.items: []` is assumed to mean the same as no such field.
//   warningRules  It follows from a design that some controllers choose. For example, they do
//                 not restore a ConfigMap that another client has deleted (the fault `drift`).
//
// The rules mostly look at a difference's `type`, which difference.ts defines:
//
//   field     A field has another value.        count     The number of objects differs.
//   surplus   More objects were created.        changes   A random value was generated again.
//   write     A write followed a restart.       command   An additional command ran in a Pod.
//
// For `field` and `count`, `side` says whether something is `missing` or `extra` in this run. A
// difference's `object` is a key such as `Pod default/web-*`, which several objects can share, and
// `groupOf` returns those objects.
//
// docs/reference/controller-faults.md describes the faults.
import { applyAssumptions, type Assumption } from '../../assumptions.js';
import type { Span } from '../faults/planned-run.js';
import type { NoteType, WarningType } from '../model/acceptance.js';
import {
  isEmptyAgainstUnset,
  isIrreversible,
  isOnSide,
  type Difference,
  type Subject,
} from '../model/difference.js';
import type { RunType } from '../model/fault-types.js';
import {
  isAnnotation,
  isLabelOrAnnotation,
  isOwnAnnotation,
  isStatusPath,
  isUnnamedItem,
} from '../model/field-path.js';
import { isGeneratedKey } from '../model/object-key.js';
import { countExisting, groupOf, isPod, valueIn, type State } from '../model/state.js';

/** The facts about the run in which a difference occurs. */
export interface Circumstances {
  /** Undefined before the fault is applied. */
  readonly fault: RunType | undefined;
  /** The cluster's objects, in which the difference was found. */
  readonly state: State;
  /** For a fault that follows its step, such as a restart, the state before the fault. */
  readonly before?: State | undefined;
  /** Defined for a fault that spans two steps. */
  readonly span?: Span | undefined;
  /** Whether the restarted controller read old data, which showed a spec from before its update. */
  readonly hidesUpdate?: boolean | undefined;
  /**
   * The fields that the controller writes from time to time even in a clean run, such as a
   * heartbeat.
   */
  readonly periodicWrites: readonly Subject[];
  /** Whether the clean runs disagree on the field's value after any step of the scenario. */
  readonly variesInSomeStep: (subject: Subject) => boolean;
}

type Condition = (difference: Difference, circumstances: Circumstances) => boolean;

interface NoteRule {
  readonly name: NoteType;
  /** The words that follow "assuming that" in the note. */
  readonly reason: string;
  readonly applies: Condition;
}

interface WarningRule {
  readonly name: WarningType;
  readonly applies: Condition;
  readonly describe: (difference: Difference) => string;
}

/** The first rule that applies wins, here and in `warningRules`. */
const noteRules: readonly NoteRule[] = [
  {
    name: 'empty-is-unset',
    reason: 'an empty value means the same as none',
    applies: isMeaninglessEmptyValue,
  },
  {
    name: 'newer-generation',
    reason: 'the clean runs had no reason to write it again',
    // An `observedGeneration` or a recorded resourceVersion is normalized to `<current…>` or
    // `<outdated…>`. Here this run is up to date where the clean runs are not.
    applies: (difference) =>
      difference.type === 'field' &&
      difference.values.actual !== undefined &&
      difference.values.actual === difference.values.expected?.replaceAll('<outdated', '<current'),
  },
  {
    name: 'varying-number',
    reason: 'the clean runs agree only by chance, since they differ in it after another step',
    applies: (difference, { variesInSomeStep }) =>
      differsOnlyInLongNumber(difference) && variesInSomeStep(difference),
  },
  {
    name: 'deleted-owner',
    reason: 'the controller saw a dependent disappear before it saw that the owner was gone',
    // More objects were created than in the clean runs. Those that were created after their owner's
    // deletion, and then garbage-collected, are harmless. `excess` is the number of the others.
    applies: (difference) => difference.type === 'surplus' && difference.excess <= 0,
  },
  {
    name: 'unknown-generated-name',
    reason: 'the controller could not know the name of the object whose response it never got',
    // Exactly one more object with a generated name was created.
    applies: (difference, { fault }) =>
      (fault === 'crash' || fault === 'lost-response') &&
      difference.type === 'surplus' &&
      difference.excess === 1 &&
      isGeneratedKey(difference.object),
  },
  {
    name: 'stale-repeats-work',
    reason: 'it does no harm to repeat earlier work and to undo it again',
    applies: isHarmlessRepetition,
  },
  {
    name: 'periodic-write',
    reason: 'this is the write that a clean run also repeats from time to time',
    applies: ({ type, object, field }, { periodicWrites }) =>
      type === 'write' && periodicWrites.some((it) => it.object === object && it.field === field),
  },
  {
    name: 'deleted-before-seen',
    reason: 'nothing needs it after the deletion',
    // The deletion came so soon that the controller never created an object that would outlive it.
    applies: (difference, { span }) =>
      span?.endsWithDeletion === true &&
      difference.type === 'count' &&
      difference.side === 'missing',
  },
  {
    name: 'upgrade-metadata',
    reason: 'nothing depends on this label or annotation',
    applies: ({ field }, { fault }) => fault === 'upgrade' && isLabelOrAnnotation(field),
  },
];

const warningRules: readonly WarningRule[] = [
  {
    name: 'fresh-creation',
    applies: (_, { fault }) => fault === 'fresh-creation',
    describe: describeFreshCreation,
  },
  {
    name: 'drift',
    applies: (_, { fault }) => fault === 'drift',
    describe: ({ message }) =>
      `${message}; the controller did not undo the change of another client`,
  },
  {
    name: 'status-after-restart',
    applies: ({ type, field }) => type === 'write' && isStatusPath(field),
    describe: ({ message }) => `${message} after a restart`,
  },
  {
    name: 'other-command',
    applies: ({ type }) => type === 'command',
    describe: ({ message }) => message,
  },
  {
    name: 'upgrade-leftover',
    applies: isLeftByOldVersion,
    describe: ({ message }) => `${message}; the old version left it`,
  },
  {
    name: 'depends-on-history',
    applies: dependsOnHistory,
    describe: ({ message }) =>
      `${message}, if a step follows before the controller has finished the previous one`,
  },
  {
    name: 'stale-rollback',
    applies: isTraceOfRollback,
    describe: ({ message }) => `${message}; the controller followed the older spec in a stale view`,
  },
];

/** The `noteRules` in the form that `applyAssumptions` takes. */
const noteAssumptions = noteRules.map(
  ({ name, reason, applies }): Assumption<Difference, Circumstances, NoteType> => ({
    name,
    explain: (difference, circumstances) =>
      applies(difference, circumstances) ? reason : undefined,
  }),
);

/** A warning or a note. */
export interface Remark<Type = NoteType | WarningType> {
  /** The name of the rule that applies, such as `empty-is-unset`. */
  readonly type: Type;
  readonly message: string;
  readonly difference: Difference;
}

export interface Classification {
  readonly errors: readonly Difference[];
  readonly warnings: readonly Remark[];
  readonly notes: readonly Remark<NoteType>[];
}

export function classify(
  differences: readonly Difference[],
  circumstances: Circumstances,
): Classification {
  const { standing: unexcused, excused } = applyAssumptions(
    differences,
    noteAssumptions,
    circumstances,
  );
  const notes = excused.map(({ finding, assumption, explanation }) => ({
    type: assumption,
    message: `${finding.message}; ${explanation}`,
    difference: finding,
  }));
  const errors: Difference[] = [];
  const warnings: Remark[] = [];
  for (const difference of unexcused) {
    const rule = warningRules.find(({ applies }) => applies(difference, circumstances));
    if (rule === undefined) errors.push(difference);
    else warnings.push({ type: rule.name, message: rule.describe(difference), difference });
  }
  return { errors, warnings, notes };
}

/**
 * Whether the field that differs has the same value in the states `a` and `b`. This is true for a
 * difference without a field, such as `count`.
 */
const hasSameValue = (subject: Subject, a?: State, b?: State): boolean =>
  valueIn(a, subject) === valueIn(b, subject);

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

/** Whether an object or a field that the clean runs lack was already there before the upgrade. */
function isLeftByOldVersion(
  difference: Difference,
  { fault, before, state }: Circumstances,
): boolean {
  if (fault !== 'upgrade' || !isOnSide(difference, 'extra')) return false;
  const existedBefore = countExisting(groupOf(before, difference.object)) > 0;
  return existedBefore && hasSameValue(difference, before, state);
}

/** After a stale read, the controller has redone old work and undone it, and has lost nothing. */
function isHarmlessRepetition(
  difference: Difference,
  { fault, before, state }: Circumstances,
): boolean {
  const { type, object } = difference;
  if (fault !== 'stale-list' && fault !== 'stale-view') return false;
  // A random value was generated again, but the field ends with its value from before the fault.
  if (type === 'changes') return hasSameValue(difference, before, state);
  if (type !== 'surplus') return false;
  // More objects were created. That does harm only if one with a fixed name, such as a
  // PersistentVolumeClaim, was deleted and created again: it then exists with another UID.
  if (isGeneratedKey(object)) return true;
  const currentUids = groupOf(state, object).uids;
  const earlierUids = groupOf(before, object).uids;
  const wasReplaced =
    currentUids.length > 0 && earlierUids.some((uid) => !currentUids.includes(uid));
  return !wasReplaced;
}

/**
 * Whether a correct controller can end differently, because it saw fewer intermediate states. If two
 * steps set 3 and then 5 replicas in quick succession, for example, it may never see the 3.
 */
function dependsOnHistory(difference: Difference, { span }: Circumstances): boolean {
  if (span === undefined) return false;
  const { type, field } = difference;
  // An irreversible difference, such as an additional creation, concerns the controller's actions.
  // Those may differ if it never saw the first step.
  if (isIrreversible(difference)) return true;
  // A status or an annotation often counts generations, or records the last transition.
  if (isStatusPath(field) || isAnnotation(field)) return true;
  // The deletion may have come before the controller acted on the first step. An object that
  // outlives the deletion then has a field's older value, or lacks the field.
  if (span.endsWithDeletion) return type === 'field' && !isOnSide(difference, 'extra');
  if (span.startsWithCreation) return isKeptFromFirstStep(difference, span);
  // A missing field or object may result from the first step's value, which the controller never saw.
  return span.isOverwritten && isOnSide(difference, 'missing');
}

/**
 * Whether the clean runs got the field or object in the first step, and kept it in the second. A
 * controller may set a volume's size only at its creation, for example. If it first sees the spec of
 * the second step, it then ends with another size than in the clean runs.
 */
function isKeptFromFirstStep(difference: Difference, span: Span): boolean {
  const { type, object } = difference;
  const { intermediate, final, isOverwritten } = span;
  if (type === 'field') return hasSameValue(difference, intermediate, final);
  // A whole object may be missing if only the first spec asks for it: the clean runs created it and
  // never deleted it, while in this run the second step overwrote that spec before it was seen.
  const isObjectMissing = type === 'count' && isOnSide(difference, 'missing');
  const wasKept =
    countExisting(groupOf(intermediate, object)) === countExisting(groupOf(final, object));
  return isObjectMissing && wasKept && isOverwritten;
}

/**
 * A controller that trusts its cache rolls back to the older spec and then forward again, as those of
 * Deployments and StatefulSets do. That replaces Pods and shows in its records of revisions.
 */
function isTraceOfRollback(difference: Difference, { hidesUpdate, state }: Circumstances): boolean {
  if (hidesUpdate !== true) return false;
  const { type, object, field } = difference;
  const group = groupOf(state, object);
  if (type === 'surplus') return isPod(group);
  const isRevision = group.histories[0]?.kind === 'ControllerRevision' && field === 'revision';
  return type === 'field' && (isRevision || isOwnAnnotation(field));
}

/**
 * In this fault, the controller sees only the final spec, while the clean runs reached it through
 * updates. If the results differ, the clean runs are the likelier ones to be wrong.
 */
function describeFreshCreation(difference: Difference): string {
  if (difference.type !== 'field' && difference.type !== 'count')
    return `${difference.message} in a fresh creation of the same spec`;
  const { object, field, actual, expected } = difference;
  const subject = `${object}: ${field ?? 'the number of objects'}`;
  return `${subject} is ${expected} after an update, but ${actual} after a fresh creation of the same spec`;
}
