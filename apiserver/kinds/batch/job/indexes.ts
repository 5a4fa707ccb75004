// Parses the index lists of an Indexed Job, such as `0-2,4`. They appear in `completedIndexes`,
// `failedIndexes` and success policies.

export type Interval = readonly [first: number, last: number];

/** Returns the intervals in ascending order, or an error message if the list is invalid. */
export function parseIndexIntervals(
  indexes: string,
  completions: number,
): readonly Interval[] | string {
  const intervals: Interval[] = [];
  if (indexes === '') return intervals;
  for (const fragment of indexes.split(',')) {
    const interval = parseInterval(fragment, completions);
    if (typeof interval === 'string') return interval;
    const previous = intervals.at(-1)?.[1] ?? -1;
    if (interval[0] <= previous) return orderError(previous, interval[0]);
    intervals.push(interval);
  }
  return intervals;
}

function parseInterval(fragment: string, completions: number): Interval | string {
  const limits = fragment.split('-');
  if (limits.length > 2)
    return `the fragment ${JSON.stringify(fragment)} violates the requirement that an index interval can have at most two parts separated by '-'`;
  for (const limit of limits) {
    if (!/^\d+$/.test(limit))
      return `cannot convert string to integer for index: ${JSON.stringify(limit)}`;
    if (Number(limit) >= completions) return `too large index: ${JSON.stringify(limit)}`;
  }
  const [first = 0, last] = limits.map(Number);
  if (last === undefined) return [first, first];
  return first < last ? [first, last] : orderError(first, last);
}

const orderError = (previous: number, current: number): string =>
  `non-increasing order, previous: ${previous}, current: ${current}`;

export const countIndexes = (intervals: readonly Interval[]): number =>
  intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0);

/** Returns the first index that is in both lists. Both must be in ascending order. */
export function firstCommonIndex(
  leftIntervals: readonly Interval[],
  rightIntervals: readonly Interval[],
): number | undefined {
  for (let a = 0, b = 0; ;) {
    const [left, right] = [leftIntervals[a], rightIntervals[b]];
    if (left === undefined || right === undefined) return undefined;
    if (left[0] <= right[1] && right[0] <= left[1]) return Math.max(left[0], right[0]);
    if (left[0] < right[0]) a += 1;
    else b += 1;
  }
}
