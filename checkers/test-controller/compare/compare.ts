// Compares the touched objects of a run with those of the clean runs after the same step. It checks
// three things, with results such as these:
//
//   which objects exist      Secret default/db: is missing
//   how many were created    Job default/init-*: 2 created and 1 deleted, expected 1 and 0
//   their fields             Deployment default/web: spec.replicas is 1, expected 3
import {
  harmRankOf,
  isEmptyAgainstUnset,
  type Difference,
  type Side,
} from '../model/difference.ts';
import {
  isInList,
  isInside,
  isStatusPath,
  isUnnamedItem,
  isWholeItems,
  listOf,
  mayHoldSecretValues,
  wholeObject,
  type FieldPath,
} from '../model/field-path.ts';
import { isGeneratedKey, type ObjectKey } from '../model/object-key.ts';
import {
  countCreated,
  countExisting,
  groupOf,
  isSecret,
  pathsOf,
  selectKeys,
  valueAt,
  type ObjectGroup,
  type State,
} from '../model/state.ts';
import { learnRandomSuffixes } from '../normalize/random-suffixes.ts';
import { hideValues, shortenValues } from './shown-values.ts';

/** The objects with one key, in each clean run and in the run that is compared with them. */
interface Comparison {
  readonly object: ObjectKey;
  readonly clean: readonly ObjectGroup[];
  readonly actual: ObjectGroup;
}

/** Fewer clean runs than this would not show which fields vary. */
const minCleanRuns = 3;

const isTouched = (group: ObjectGroup): boolean => group.isTouched;

/** Returns how `state` differs from `cleanStates`. A `State` has the groups of one run. */
export function compare(cleanStates: readonly State[], state: State): Difference[] {
  const differences = selectKeys([...cleanStates, state], isTouched).flatMap((object) => {
    const clean = cleanStates.map((each) => groupOf(each, object));
    const actual = groupOf(state, object);
    return compareGroup({ object, clean, actual });
  });
  // A report shows only the first differences, and a missing object says more than a field.
  return differences.sort((a, b) => harmRankOf(a) - harmRankOf(b));
}

function compareGroup(comparison: Comparison): Difference[] {
  const { clean, actual } = comparison;
  // A group merges the fields of its objects, so two Pods cannot be compared with three. Fields
  // are therefore compared only with the clean runs that have as many objects, if enough of them do.
  const withSameCount = clean.filter((group) => countExisting(group) === countExisting(actual));
  const canCompareFields = withSameCount.length >= Math.min(clean.length, minCleanRuns);
  return [
    ...compareExisting(comparison),
    ...compareCreated(comparison),
    ...(canCompareFields ? compareFields({ ...comparison, clean: withSameCount }) : []),
  ];
}

/** Returns text such as `2` or `1 to 3`. */
const formatRange = (values: readonly number[]): string =>
  [...new Set([Math.min(...values), Math.max(...values)])].join(' to ');

/** The number of existing objects must be within the range of the clean runs. */
function compareExisting({ object, clean, actual }: Comparison): Difference[] {
  const counts = clean.map(countExisting);
  const count = countExisting(actual);
  if (count >= Math.min(...counts) && count <= Math.max(...counts)) return [];
  const side = count < Math.min(...counts) ? 'missing' : 'extra';
  const expected = formatRange(counts);
  const textForFixedName = side === 'missing' ? 'is missing' : 'exists, but should not';
  const text = isGeneratedKey(object) ? `${count} exist, expected ${expected}` : textForFixedName;
  const message = `${object}: ${text}`;
  return [{ type: 'count', object, side, actual: String(count), expected, message }];
}

/** A group has one history for each object that has ever existed. */
const countAll = ({ histories }: ObjectGroup): number => histories.length;
const countDeleted = (group: ObjectGroup): number => countAll(group) - countExisting(group);

/** No more objects may have been created than in a clean run, even if they are gone again. */
function compareCreated({ object, clean, actual }: Comparison): Difference[] {
  // A controller with a stale cache may create an object for a deleted owner, and the garbage
  // collector removes it again. `countAll` includes such harmless objects, and `countCreated` does
  // not. If they are the only additional ones, there is no `excess`. Most controllers create each
  // object once more in this way, so only a higher total is a difference, and later a remark.
  const cleanTotals = clean.map(countAll);
  const usualTotal = Math.max(...cleanTotals);
  const hasHigherTotal = countAll(actual) > 2 * usualTotal;
  const excess = countCreated(actual) - Math.max(...clean.map(countCreated));
  if (!hasHigherTotal && excess <= 0) return [];
  const created = countAll(actual);
  const deleted = countDeleted(actual);
  const message =
    `${object}: ${created} created and ${deleted} deleted, ` +
    `expected ${formatRange(cleanTotals)} and ${formatRange(clean.map(countDeleted))}`;
  return [{ type: 'surplus', object, message, created, deleted, excess, usualTotal }];
}

export const variesIn = (clean: readonly ObjectGroup[], field: FieldPath): boolean =>
  new Set(clean.map((group) => valueAt(group.fields(), field))).size > 1;

function compareFields(comparison: Comparison): Difference[] {
  const cleanPaths = comparison.clean.map(pathsOf);
  const paths = [...new Set([...cleanPaths.flat(), ...pathsOf(comparison.actual)])];
  // A path with a random part, such as a generated map key, has no counterpart in other runs, and
  // is skipped. `reduceRandomSuffix` changes only such paths, as from `data.key-7f3a` to `data.key-*`.
  const reduceRandomSuffix = learnRandomSuffixes(cleanPaths);
  const isConstantPath = (path: FieldPath): boolean => reduceRandomSuffix(path) === path;
  const differences = paths
    .filter(isConstantPath)
    .flatMap((field) => compareField(comparison, field));
  return differences.filter((difference) => !isImplied(difference, differences, paths));
}

/** Values are JSON text, so `""` is the empty string. */
const isBlank = (value: string | undefined): boolean => value === undefined || value === '""';

function compareField(comparison: Comparison, field: FieldPath): Difference[] {
  const { object, clean } = comparison;
  const cleanValues = clean.map((group) => valueAt(group.fields(), field));
  const value = valueAt(comparison.actual.fields(), field);
  const isVarying = variesIn(clean, field);
  // A varying field may have any value, but it must have one if it does in every clean run.
  const isLost = isBlank(value) && !cleanValues.some(isBlank);
  if (isVarying && !isLost) return compareChangeCounts(comparison, field);

  // The first clean run can stand for all: they either agree, or all have a value that was lost.
  const [cleanValue] = cleanValues;
  if (value === cleanValue) return [];
  const isHidden = isVarying || (isSecret(comparison.actual) && mayHoldSecretValues(field));
  const { actual, expected } = isHidden
    ? hideValues(value, cleanValue)
    : shortenValues(value, cleanValue);
  const message = `${object}: ${field} is ${actual}, expected ${expected}`;
  const side = sideOf(value, cleanValue);
  const values = { actual: value, expected: cleanValue };
  return [{ type: 'field', object, field, message, side, actual, expected, values }];
}

/** Says whether the run lacks a field or has it in addition. Undefined if both sides have it. */
function sideOf(value: string | undefined, cleanValue: string | undefined): Side | undefined {
  if (cleanValue === undefined) return 'extra';
  return value === undefined ? 'missing' : undefined;
}

/**
 * Whether a difference in a map or a list only repeats what the paths inside it show. The first of
 * these two adds nothing to the second:
 *
 *     spec.selector is {}, expected unset
 *     spec.selector.app is unset, expected "web"
 */
function isImplied(
  difference: Difference,
  all: readonly Difference[],
  paths: readonly FieldPath[],
): boolean {
  if (difference.type !== 'field') return false;
  const { field } = difference;
  // `spec.rules[*] as a whole` differs whenever a path such as `spec.rules[*].host` does.
  if (isWholeItems(field))
    return all.some((other) => other !== difference && isInList(other.field, listOf(field)));
  // Otherwise only a `{}` or `[]` on one side, with the field unset on the other, can be implied.
  if (!isEmptyAgainstUnset(difference)) return false;
  // All unnamed items share the path `list[*]`. In `[{}, { port: 80 }]`, `list[*].port` belongs to
  // the second item, so it does not show that there is also an empty one.
  if (isUnnamedItem(field)) return false;
  // Only leaves have a path, so a map or list with content counts as unset. Paths inside it show
  // that this is the case here.
  return paths.some((path) => isInside(path, field));
}

/** A varying value, such as a password, should not be generated more often than in the clean runs. */
function compareChangeCounts(
  { object, clean, actual }: Comparison,
  field: FieldPath,
): Difference[] {
  const changesIn = (group: ObjectGroup): number => group.changes().get(field) ?? 0;
  const count = changesIn(actual);
  const cleanCounts = clean.map(changesIn);
  const expected = Math.max(...cleanCounts);
  // How often a status changes depends on how many intermediate states the controller has seen.
  const isRepeatable = cleanCounts.every((each) => each === expected) && !isStatusPath(field);
  const hasSameObjects = clean.some((group) => countCreated(group) === countCreated(actual));
  if (!isRepeatable || !hasSameObjects || count <= expected) return [];
  const message = `${object}: ${field} was changed ${formatTimes(count)}, expected ${formatTimes(expected)}`;
  return [{ type: 'changes', object, field, message, count }];
}

const formatTimes = (count: number): string => (count === 1 ? 'once' : `${count} times`);

/** Returns the fields of each object that vary among the clean runs. `wholeObject` stands for all of them. */
export function findVaryingFields(cleanStates: readonly State[]): Map<ObjectKey, FieldPath[]> {
  const varying = new Map<ObjectKey, FieldPath[]>();
  for (const key of selectKeys(cleanStates, isTouched)) {
    const fields = findVaryingFieldsOf(cleanStates.map((state) => groupOf(state, key)));
    if (fields.length > 0) varying.set(key, fields);
  }
  return varying;
}

function findVaryingFieldsOf(clean: readonly ObjectGroup[]): FieldPath[] {
  const hasVaryingCount = new Set(clean.map(countExisting)).size > 1;
  if (hasVaryingCount) return [wholeObject];
  const paths = clean.map(pathsOf);
  const varying = paths.flat().filter((path) => variesIn(clean, path) && !isWholeItems(path));
  // Paths such as `data.key-7f3a` and `data.key-c019` are listed once, as `data.key-*`.
  const reduceRandomSuffix = learnRandomSuffixes(paths);
  return [...new Set(varying.map(reduceRandomSuffix))];
}
