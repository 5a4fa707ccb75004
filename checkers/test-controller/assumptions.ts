// Decides what each difference from the clean runs means. It is an error, unless an assumption turns
// it into a note, or it follows from a design that some controllers choose, which is a warning.
import { applyAssumptions, type Assumption } from '../assumptions.js';
import type { NoteType, WarningType } from './acceptance.js';
import { groupOf, isCorrectable, isEmptyOrUnset, isPod, type Difference } from './compare.js';
import type { RunType } from './fault-types.js';
import { isStatusPath, valueAt } from './flatten.js';
import { isGeneratedKey, type State } from './normalize.js';

/** Describes the two steps of a fault that spans both. */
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

export interface Circumstances {
  /** Undefined before the fault is applied. */
  readonly fault: RunType | undefined;
  readonly state: State;
  /** For a fault that follows its step, the state before it. */
  readonly before?: State | undefined;
  readonly span?: Span | undefined;
  readonly hidesUpdate?: boolean | undefined;
  readonly periodicWrites: ReadonlySet<string>;
}

type Rule<Name> = Assumption<Difference, Circumstances> & { readonly name: Name };

const rule = <Name extends string>(
  name: Name,
  reason: string,
  applies: (difference: Difference, circumstances: Circumstances) => boolean,
): Rule<Name> => ({ name, explain: (...args) => (applies(...args) ? reason : undefined) });

const isMetadata = (field = ''): boolean =>
  /(?:^|\.)metadata\.(?:labels|annotations)\b/.test(field);

const hasSameValue = ({ object, field = '' }: Difference, a?: State, b?: State): boolean =>
  valueAt(groupOf(a, object).fields(), field) === valueAt(groupOf(b, object).fields(), field);

function isHarmlessRepetition(difference: Difference, { fault, before, state }: Circumstances) {
  const { type, object } = difference;
  if (fault !== 'stale-list' && fault !== 'stale-view') return false;
  if (type === 'changes') return hasSameValue(difference, before, state);
  if (type !== 'surplus') return false;
  const { uids } = groupOf(state, object);
  const isIntact = groupOf(before, object).uids.every((uid) => uids.includes(uid));
  return isGeneratedKey(object) || uids.length === 0 || isIntact;
}

const assumptions: readonly Rule<NoteType>[] = [
  rule(
    'empty-is-unset',
    'an empty value means the same as none',
    ({ type, field = '', actual, expected }) =>
      type === 'field' &&
      isEmptyOrUnset(actual, expected) &&
      !field.endsWith('[*]') &&
      ([actual, expected].includes('[]') || isStatusPath(field) || isMetadata(field)),
  ),
  rule(
    'newer-generation',
    'the clean runs had no reason to write it again',
    ({ actual, expected }) => actual === '<current>' && expected === '<outdated>',
  ),
  rule(
    'deleted-owner',
    'the controller saw a dependent disappear before it saw that the owner was gone',
    ({ type, excess = 0 }) => type === 'surplus' && excess <= 0,
  ),
  rule(
    'unknown-generated-name',
    'the controller could not know the name of the object whose response it never got',
    ({ type, object, excess }, { fault }) =>
      (fault === 'crash' || fault === 'lost-response') &&
      type === 'surplus' &&
      excess === 1 &&
      isGeneratedKey(object),
  ),
  rule(
    'stale-repeats-work',
    'it does no harm to repeat earlier work and to undo it again',
    isHarmlessRepetition,
  ),
  rule(
    'periodic-write',
    'this is the write that a clean run also repeats from time to time',
    ({ type, message }, { periodicWrites }) => type === 'write' && periodicWrites.has(message),
  ),
  rule(
    'deleted-before-seen',
    'nothing needs it after the deletion',
    ({ type, side }, { span }) =>
      span?.endsWithDeletion === true && type === 'count' && side === 'missing',
  ),
  rule(
    'upgrade-metadata',
    'nothing depends on this label or annotation',
    ({ field }, { fault }) => fault === 'upgrade' && isMetadata(field),
  ),
];

/** Whether a correct controller can end differently, because it saw fewer intermediate states. */
function dependsOnHistory(difference: Difference, { span }: Circumstances): boolean {
  if (span === undefined) return false;
  const { type, object, field, side } = difference;
  if (!isCorrectable(difference)) return true;
  // A status or an annotation often counts generations, or records the last transition.
  if (isStatusPath(field ?? '') || /metadata\.annotations\b/.test(field ?? '')) return true;
  if (span.endsWithDeletion) return type === 'field' && side !== 'extra';
  if (span.startsWithCreation) {
    // The clean runs kept what they built in the first step, and this run had a fresh creation.
    const { intermediate, final } = span;
    const [first, second] = [intermediate, final].map((it) => groupOf(it, object).uids.length);
    if (type === 'count') return first === second && side === 'missing' && span.isOverwritten;
    return type === 'field' && hasSameValue(difference, intermediate, final);
  }
  return span.isOverwritten && side === 'missing';
}

/**
 * A controller that trusts its cache rolls back to the older spec and then forward again, as those of
 * Deployments and StatefulSets do. That replaces Pods and shows in its records of revisions.
 */
function isTraceOfRollback(difference: Difference, { hidesUpdate, state }: Circumstances): boolean {
  const { type, object, field = '' } = difference;
  const group = groupOf(state, object);
  if (hidesUpdate !== true) return false;
  if (type === 'surplus') return isPod(group);
  const isRevision = group.histories[0]?.kind === 'ControllerRevision' && field === 'revision';
  return type === 'field' && (isRevision || field.startsWith('metadata.annotations'));
}

const designChoices: readonly Rule<WarningType>[] = [
  rule('fresh-creation', '', (_, { fault }) => fault === 'fresh-creation'),
  rule('drift', '', (_, { fault }) => fault === 'drift'),
  rule(
    'status-after-restart',
    '',
    ({ type, field = '' }) => type === 'write' && isStatusPath(field),
  ),
  rule('other-command', '', ({ type }) => type === 'command'),
  rule(
    'upgrade-leftover',
    '',
    (difference, { fault, before, state }) =>
      fault === 'upgrade' &&
      difference.side === 'extra' &&
      groupOf(before, difference.object).uids.length > 0 &&
      hasSameValue(difference, before, state),
  ),
  rule('depends-on-history', '', dependsOnHistory),
  rule('stale-rollback', '', isTraceOfRollback),
];

export interface Remark {
  readonly type: string;
  readonly message: string;
  readonly difference: Difference;
}

export interface Classification {
  readonly errors: readonly Difference[];
  readonly warnings: readonly Remark[];
  readonly notes: readonly Remark[];
}

export function classify(
  differences: readonly Difference[],
  circumstances: Circumstances,
): Classification {
  const notes = applyAssumptions(differences, assumptions, circumstances);
  const warnings = applyAssumptions(notes.standing, designChoices, circumstances);
  return {
    errors: warnings.standing,
    warnings: warnings.excused.map(({ finding, assumption: type }) => ({
      type,
      message: describeWarning(type, finding),
      difference: finding,
    })),
    notes: notes.excused.map(({ finding, assumption: type, explanation }) => ({
      type,
      message: `${finding.message}; ${explanation}`,
      difference: finding,
    })),
  };
}

const warningSuffixes: Readonly<Record<string, string>> = {
  'status-after-restart': ' after a restart',
  drift: '; the controller did not undo the change of another client',
  'upgrade-leftover': '; the old version left it',
  'depends-on-history': ', if a step follows before the controller has finished the previous one',
  'stale-rollback': '; the controller followed the older spec in a stale view',
  'fresh-creation': ' in a fresh creation of the same spec',
};

function describeWarning(warningType: string, difference: Difference): string {
  const { type, object, field, actual = '', expected = '', message } = difference;
  if (warningType !== 'fresh-creation' || (type !== 'field' && type !== 'count'))
    return message + (warningSuffixes[warningType] ?? '');
  // Here the clean runs are under suspicion, and not the run with the fault.
  const subject = `${object}: ${field ?? 'the number of objects'}`;
  return `${subject} is ${expected} after an update, but ${actual} after a fresh creation of the same spec`;
}
