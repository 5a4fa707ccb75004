// Compares the state of a run with the states of the clean runs after the same step. Whatever
// differs among the clean runs is masked.
import { isStatusPath, valueAt, type Fields } from './flatten.js';
import { isGeneratedKey, learnRandomSuffixes, type ObjectGroup, type State } from './normalize.js';

export interface Difference {
  /**
   * `count` and `field` describe the present state. `surplus` (more objects have been created) and
   * `changes` (a masked field has changed more often) describe the history, and so are permanent.
   */
  readonly type: 'count' | 'field' | 'surplus' | 'changes';
  readonly object: string;
  readonly field?: string;
  /** A sentence that starts with the object. */
  readonly message: string;
  /** For `surplus`, the number of additional objects. */
  readonly excess?: number;
}

const noFields: Fields = new Map();
const emptyGroup: ObjectGroup = {
  uids: [],
  total: 0,
  isTouched: false,
  fields: () => noFields,
  changes: () => new Map(),
};

export function compare(cleanStates: readonly State[], state: State): Difference[] {
  const touched = [...cleanStates, state].flatMap((each) =>
    [...each].filter(([, { isTouched }]) => isTouched).map(([key]) => key),
  );
  const differences = [...new Set(touched)].sort().flatMap((key) => {
    const clean = cleanStates.map((each) => each.get(key) ?? emptyGroup);
    const actual = state.get(key) ?? emptyGroup;
    const counts = clean.map(({ uids }) => uids.length);
    const isComparable = counts.every((count) => count === actual.uids.length);
    return [
      ...compareCounts(key, counts, actual.uids.length),
      ...compareTotals(key, clean, actual),
      ...(isComparable ? compareFields(key, clean, actual) : []),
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
  const text = isGeneratedKey(object)
    ? `${count} exist, expected ${formatRange(clean)}`
    : count === 0
      ? 'is missing'
      : 'exists, but should not';
  return [{ type: 'count', object, message: `${object}: ${text}` }];
}

function compareTotals(
  object: string,
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): Difference[] {
  const totals = clean.map(({ total }) => total);
  const excess = actual.total - Math.max(...totals);
  if (excess <= 0) return [];
  const deletionsOf = ({ total, uids }: ObjectGroup): number => total - uids.length;
  const message =
    `${object}: ${actual.total} created and ${deletionsOf(actual)} deleted, ` +
    `expected ${formatRange(totals)} and ${formatRange(clean.map(deletionsOf))}`;
  return [{ type: 'surplus', object, message, excess }];
}

function compareFields(
  object: string,
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): Difference[] {
  const cleanPaths = clean.map((group) => [...group.fields().keys()]);
  const reducePath = learnRandomSuffixes(cleanPaths);
  const paths = new Set([...cleanPaths.flat(), ...actual.fields().keys()]);
  return [...paths].flatMap((field): Difference[] => {
    // A path with a random part, such as a generated map key, has no counterpart in other runs.
    if (reducePath(field) !== field) return [];
    const [expected, ...others] = clean.map((group) => valueAt(group.fields(), field));
    const value = valueAt(actual.fields(), field);
    const isMasked = others.some((other) => other !== expected);
    const isMissing = value === undefined && ![expected, ...others].includes(undefined);
    // A masked field may have any value, but it must be set if every clean run sets it.
    if (isMasked && !isMissing) return compareChanges(object, field, clean, actual);
    if (value === expected) return [];
    const isSecret = object.startsWith('Secret ') && /^data\b/.test(field);
    const [actualText, expectedText] = describeValues(value, expected, isSecret || isMasked);
    const message = `${object}: ${field} is ${actualText}, expected ${expectedText}`;
    return [{ type: 'field', object, field, message }];
  });
}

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
  if (!isRepeatable || count <= expected || actual.total !== clean[0]?.total) return [];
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
    if (isHidden) return index === 0 && b !== undefined ? 'different' : 'a value (not shown)';
    const end = start + maxValueLength;
    return `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  });
}

/** Lists what the controller has created, deleted or changed between two states of one run. */
export function writesBetween(before: State, after: State): Difference[] {
  return [...after].flatMap(([object, group]): Difference[] => {
    const earlier = before.get(object) ?? emptyGroup;
    if (!group.isTouched) return [];
    if (group.total > earlier.total)
      return [{ type: 'surplus', object, message: `${object}: was created` }];
    if (group.uids.length < earlier.uids.length)
      return [{ type: 'count', object, message: `${object}: was deleted` }];
    return [...group.changes()]
      .filter(([field, count]) => count > (earlier.changes().get(field) ?? 0))
      .map(([field]) => ({
        type: 'changes',
        object,
        field,
        message: `${object}: ${field} was changed`,
      }));
  });
}
