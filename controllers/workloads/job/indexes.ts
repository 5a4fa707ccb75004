// Sets of completion indexes. They are kept as intervals, because a Job can have billions.
import { parseIndexIntervals, type Interval } from '../../../apiserver/kinds/batch/job/indexes.ts';

export type Indexes = readonly Interval[];

/** Drops the indexes from `completions` on, which remain after an elastic Job has scaled down. */
export function parseIndexes(list: string | undefined, completions: number): Indexes {
  const intervals = parseIndexIntervals(list ?? '', Infinity);
  return (typeof intervals === 'string' ? [] : intervals)
    .filter(([first]) => first < completions)
    .map(([first, last]) => [first, Math.min(last, completions - 1)]);
}

export const formatIndexes = (indexes: Indexes): string =>
  indexes
    .map(([first, last]) =>
      first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`,
    )
    .join(',');

export const hasIndex = (indexes: Indexes, index: number): boolean =>
  indexes.some(([first, last]) => first <= index && index <= last);

export const toIndexes = (indexes: readonly number[]): Indexes =>
  indexes.map((index) => [index, index]);

export function unionOf(a: Indexes, b: Indexes): Indexes {
  const united: [number, number][] = [];
  for (const [first, last] of [...a, ...b].sort(([x], [y]) => x - y)) {
    const previous = united.at(-1);
    if (previous === undefined || first > previous[1] + 1) united.push([first, last]);
    else previous[1] = Math.max(previous[1], last);
  }
  return united;
}

/** Yields the indexes below `completions` that are not in the set, in ascending order. */
export function* missingIndexes(indexes: Indexes, completions: number): Generator<number> {
  let index = 0;
  // The extra interval makes the loop also yield the gap after the last real one.
  for (const [first, last] of [...indexes, [completions, completions] as const]) {
    for (; index < first; index++) yield index;
    index = last + 1;
  }
}
