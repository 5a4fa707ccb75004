// Compares the state of a run with the states of the clean runs after the same step. Whatever
// differs among the clean runs is masked.
import { isStatusPath, valueAt, wholeItemsSuffix, type Fields } from './flatten.js';
import { isGeneratedKey, learnRandomSuffixes, type ObjectGroup, type State } from './normalize.js';

/**
 * The first five describe the present, which the controller can still change. The others describe
 * what it has done, and are permanent.
 */
export type DifferenceType =
  | 'count'
  | 'field'
  /** A wait condition does not hold. */
  | 'condition'
  /** An object was not replaced or created, or a command was not run. */
  | 'skipped'
  /** The last write to an object was rejected. */
  | 'rejected'
  /** More objects have been created. */
  | 'surplus'
  /** A masked field has changed more often. */
  | 'changes'
  /** A write followed a restart. */
  | 'write'
  /** An upgrade replaced an object. */
  | 'replaced'
  /** A command that no clean run ran. */
  | 'command';

export interface Difference {
  readonly type: DifferenceType;
  readonly object: string;
  readonly field?: string | undefined;
  /** A sentence that starts with the object. */
  readonly message: string;
  /** For `count` and `field`, whether this run has less than the clean runs, or more. */
  readonly side?: 'missing' | 'extra' | undefined;
  /** For `count` and `field`, the texts that the message shows. */
  readonly actual?: string;
  readonly expected?: string;
  /** For `surplus`, the number of additional objects, apart from those of a deleted owner. */
  readonly excess?: number;
}

export const isCorrectable = ({ type }: Difference): boolean =>
  ['count', 'field', 'condition', 'skipped', 'rejected'].includes(type);

const noFields: Fields = new Map();
const emptyGroup: ObjectGroup = {
  histories: [],
  uids: [],
  isTouched: false,
  isScheduled: false,
  fields: () => noFields,
  changes: () => new Map(),
};

export const groupOf = (state: State | undefined, key: string): ObjectGroup =>
  state?.objects.get(key) ?? emptyGroup;

function selectKeys(states: readonly State[], isSelected: (group: ObjectGroup) => boolean) {
  const entries = states.flatMap(({ objects }) => [...objects]);
  return [...new Set(entries.filter(([, group]) => isSelected(group)).map(([key]) => key))].sort();
}

const isTouched = (group: ObjectGroup): boolean => group.isTouched;
export const isPod = ({ histories: [first] }: ObjectGroup): boolean =>
  first?.group === '' && first.kind === 'Pod';

export function compare(cleanStates: readonly State[], state: State): Difference[] {
  const differences = selectKeys([...cleanStates, state], isTouched).flatMap((key) => {
    const clean = cleanStates.map((each) => groupOf(each, key));
    const actual = groupOf(state, key);
    const counts = clean.map(({ uids }) => uids.length);
    // Runs that have the object can be compared with each other, although others lack it.
    const peers = clean.filter(({ uids }) => uids.length === actual.uids.length);
    const isComparable = peers.length === clean.length || peers.length > 2;
    return [
      ...compareCounts(key, counts, actual.uids.length),
      ...compareTotals(key, clean, actual),
      ...(isComparable ? compareFields(key, peers, actual) : []),
    ];
  });
  // A report shows only the first differences, and a missing object says more than a field.
  const rankOf = ({ field }: Difference): number => Number(field !== undefined);
  return differences.sort((a, b) => rankOf(a) - rankOf(b));
}

const formatRange = (values: readonly number[]): string =>
  [...new Set([Math.min(...values), Math.max(...values)])].join(' to ');

function compareCounts(object: string, clean: readonly number[], count: number): Difference[] {
  if (count >= Math.min(...clean) && count <= Math.max(...clean)) return [];
  const side = count < Math.min(...clean) ? 'missing' : 'extra';
  const [actual, expected] = [String(count), formatRange(clean)];
  const namedText = side === 'missing' ? 'is missing' : 'exists, but should not';
  const text = isGeneratedKey(object) ? `${actual} exist, expected ${expected}` : namedText;
  return [{ type: 'count', object, side, actual, expected, message: `${object}: ${text}` }];
}

const totalOf = ({ histories }: ObjectGroup): number => histories.length;
const ownedTotalOf = ({ histories }: ObjectGroup): number =>
  histories.filter(({ exists, hadDeletedOwner }) => exists || !hadDeletedOwner).length;

function compareTotals(
  object: string,
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): Difference[] {
  const totals = clean.map(totalOf);
  const excess = ownedTotalOf(actual) - Math.max(...clean.map(ownedTotalOf));
  if (excess <= 0 && totalOf(actual) <= Math.max(...totals)) return [];
  const deletionsOf = (group: ObjectGroup): number => totalOf(group) - group.uids.length;
  const message =
    `${object}: ${totalOf(actual)} created and ${deletionsOf(actual)} deleted, ` +
    `expected ${formatRange(totals)} and ${formatRange(clean.map(deletionsOf))}`;
  return [{ type: 'surplus', object, message, excess }];
}

const pathsOf = (group: ObjectGroup): string[] => [...group.fields().keys()];

const isMaskedIn = (clean: readonly ObjectGroup[], field: string): boolean =>
  new Set(clean.map((group) => valueAt(group.fields(), field))).size > 1;

function compareFields(
  object: string,
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): Difference[] {
  const cleanPaths = clean.map(pathsOf);
  const reducePath = learnRandomSuffixes(cleanPaths);
  const paths = [...new Set([...cleanPaths.flat(), ...pathsOf(actual)])];
  const differences = paths.flatMap((field): Difference[] => {
    // A path with a random part, such as a generated map key, has no counterpart in other runs.
    if (reducePath(field) !== field) return [];
    const values = clean.map((group) => valueAt(group.fields(), field));
    const value = valueAt(actual.fields(), field);
    const isMasked = isMaskedIn(clean, field);
    // A masked field may have any value, but it must have one if it does in every clean run.
    const isLost = isBlank(value) && !values.some(isBlank);
    if (isMasked && !isLost) return compareChanges(object, field, clean, actual);
    if (value === values[0]) return [];
    const isSecret = /^Secret\b/.test(object) && /^data\b/.test(field);
    const [shown = '', expected = ''] = describeValues(value, values[0], isSecret || isMasked);
    const message = `${object}: ${field} is ${shown}, expected ${expected}`;
    const extraSide = values[0] === undefined ? 'extra' : undefined;
    const side = value === undefined ? 'missing' : extraSide;
    return [{ type: 'field', object, field, message, side, actual: shown, expected }];
  });
  return differences.filter((difference) => !isImplied(difference, differences, paths));
}

const isBlank = (value: string | undefined): boolean => value === undefined || value === '""';

/** Whether a difference in a map or a list only repeats what the paths inside it show. */
function isImplied(difference: Difference, all: readonly Difference[], paths: readonly string[]) {
  const { field = '', actual, expected } = difference;
  if (field.endsWith(wholeItemsSuffix)) {
    const list = field.slice(0, -wholeItemsSuffix.length);
    return all.some((other) => other !== difference && other.field?.startsWith(`${list}[`));
  }
  const isInside = (path: string) => path.startsWith(`${field}.`) || path.startsWith(`${field}[`);
  return isEmptyOrUnset(actual, expected) && !field.endsWith('[*]') && paths.some(isInside);
}

export const isEmptyOrUnset = (...texts: readonly (string | undefined)[]): boolean =>
  texts.every((text) => text === '{}' || text === '[]' || text === 'unset');

/** A masked value, such as a password, should still be generated as often as in the clean runs. */
function compareChanges(
  object: string,
  field: string,
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): Difference[] {
  const [count = 0, expected = 0, ...others] = [actual, ...clean].map(
    (group) => group.changes().get(field) ?? 0,
  );
  const isRepeatable = others.every((other) => other === expected) && !isStatusPath(field);
  const hasSameObjects = clean.some((group) => ownedTotalOf(group) === ownedTotalOf(actual));
  if (!isRepeatable || count <= expected || !hasSameObjects) return [];
  const message = `${object}: ${field} was changed ${formatTimes(count)}, expected ${formatTimes(expected)}`;
  return [{ type: 'changes', object, field, message }];
}

const formatTimes = (count: number): string => (count === 1 ? 'once' : `${count} times`);

const maxValueLength = 80;
/** The number of equal characters that are shown before a difference. */
const contextLength = 20;

/** Shortens long values to the part where they start to differ. */
function describeValues(a: string | undefined, b: string | undefined, isHidden: boolean): string[] {
  let start = 0;
  while (a !== undefined && start < a.length && a[start] === b?.[start]) start++;
  start = start < maxValueLength - contextLength ? 0 : start - contextLength;
  return [a, b].map((text, index) => {
    if (text === undefined) return 'unset';
    if (isHidden && !['""', '{}'].includes(text))
      return index === 0 && b !== undefined ? 'different' : 'a value (not shown)';
    const end = start + maxValueLength;
    return `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  });
}

/** Returns the fields of each object that `compare` masks. `*` stands for all of them. */
export function findMasked(cleanStates: readonly State[]): Map<string, string[]> {
  const entries = selectKeys(cleanStates, isTouched).map((key): [string, string[]] => {
    const clean = cleanStates.map((state) => groupOf(state, key));
    if (new Set(clean.map(({ uids }) => uids.length)).size > 1) return [key, ['*']];
    const paths = clean.map(pathsOf);
    const masked = paths
      .flat()
      .filter((it) => isMaskedIn(clean, it) && !it.endsWith(wholeItemsSuffix));
    return [key, [...new Set(masked.map(learnRandomSuffixes(paths)))]];
  });
  return new Map(entries.filter(([, fields]) => fields.length > 0));
}

/** Finds the work of one step that leaves no trace in the state, such as the restart of a Pod. */
export function compareWork(cleanStates: readonly State[], state: State): Difference[] {
  const keptOf = ({ histories }: ObjectGroup): number =>
    histories.filter(({ exists, isNew }) => exists && !isNew).length;
  const hasCreated = ({ histories }: ObjectGroup): boolean =>
    histories.some(({ isNew, hadDeletedOwner }) => isNew && !hadDeletedOwner);
  const keys = selectKeys(cleanStates, (group) => group.isTouched || isPod(group));
  const objects = keys.flatMap((object): Difference[] => {
    const clean = cleanStates.map((each) => groupOf(each, object));
    const actual = groupOf(state, object);
    const isTouchedInClean = clean.some(isTouched);
    // `compare` reports another number of objects.
    if (isTouchedInClean && clean.some(({ uids }) => uids.length !== actual.uids.length)) return [];
    if (clean.every((group) => keptOf(group) < keptOf(actual)))
      return [{ type: 'skipped', object, message: `${object}: was not replaced` }];
    if (!isTouchedInClean || !clean.every(hasCreated) || hasCreated(actual)) return [];
    return [{ type: 'skipped', object, message: `${object}: was never created` }];
  });
  const known = [...new Set(cleanStates.flatMap(({ commands }) => [...commands]))];
  const expected = known.filter((it) => cleanStates.every(({ commands }) => commands.has(it)));
  const missing = expected.filter((command) => !state.commands.has(command));
  // If the commands of the clean runs vary, those of this run can, too.
  const others = known.length > expected.length ? [] : [...state.commands];
  const describe = (type: DifferenceType, text: string) => (object: string) => ({
    type,
    object,
    message: `${object} ${text}`,
  });
  return [
    ...objects,
    ...missing.map(describe('skipped', 'was not run')),
    ...others.filter((it) => !known.includes(it)).map(describe('command', 'ran only in this run')),
  ];
}

/** Lists what the controller has created, deleted or changed between two states of one run. */
export function writesBetween(before: State, after: State): Difference[] {
  return selectKeys([after], isTouched).flatMap((object): Difference[] => {
    const [earlier, group] = [groupOf(before, object), groupOf(after, object)];
    const write = (text: string, field?: string): Difference => ({
      type: 'write',
      object,
      field,
      message: `${object}: ${text}`,
    });
    if (ownedTotalOf(group) > ownedTotalOf(earlier)) return [write('was created')];
    if (group.uids.length < earlier.uids.length) return [write('was deleted')];
    return [...group.changes()]
      .filter(([field, count]) => count > (earlier.changes().get(field) ?? 0))
      .map(([field]) => write(`${field} was changed`, field));
  });
}

/** Lists the Pods and the random values that an upgrade has replaced, and the recreated objects. */
export function findReplaced(cleanStates: readonly State[], before: State, after: State) {
  const keys = selectKeys([before], (group) => group.isTouched || isPod(group));
  return keys.flatMap((object): Difference[] => {
    const [earlier, group] = [groupOf(before, object), groupOf(after, object)];
    if (earlier.uids.some((uid) => !group.uids.includes(uid))) {
      const isReplaced = isPod(earlier) || group.uids.some((uid) => !earlier.uids.includes(uid));
      return isReplaced ? [{ type: 'replaced', object, message: `${object}: was replaced` }] : [];
    }
    const clean = cleanStates.map((state) => groupOf(state, object));
    return pathsOf(earlier)
      .filter((field) => (group.changes().get(field) ?? 0) > (earlier.changes().get(field) ?? 0))
      .filter((field) => !isStatusPath(field) && isMaskedIn(clean, field))
      .map((field) => ({
        type: 'replaced',
        object,
        field,
        message: `${object}: ${field} was generated again`,
      }));
  });
}
