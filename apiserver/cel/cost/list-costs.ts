// Static cost estimates for functions that traverse or create lists.
import { listCost } from '../interpreter/costs.ts';
import {
  rangeAt,
  estimator,
  one,
  traversalCostFactor,
  forOverloads,
  sameSize,
  type CallEstimator,
} from './helpers.ts';
import { add, exactly, multiply, scale, unbounded, type SizeRange } from './size-range.ts';

/** Costs 1 per item, plus a traversal of each string or bytes item. */
const listTraversal: CallEstimator = ({ costs, sizes, args: [list] }) => {
  const item = list?.type.kind === 'list' ? list.type.item : undefined;
  const isStringOrBytes =
    item?.kind === 'simple' && (item.name === 'string' || item.name === 'bytes');
  const costPerItem =
    isStringOrBytes && list ? add(one, scale(list.itemSize, traversalCostFactor)) : one;
  return { cost: add(multiply(rangeAt(sizes, 0), costPerItem), ...costs) };
};

const joinEstimator: CallEstimator = ({ costs, sizes, args: [list] }) => {
  const count = rangeAt(sizes, 0);
  const gaps = { min: Math.max(0, count.min - 1), max: Math.max(0, count.max - 1) };
  const size = add(multiply(count, list?.itemSize ?? unbounded), multiply(rangeAt(sizes, 1), gaps));
  return { cost: add(scale(size, traversalCostFactor), ...costs), size };
};

const pairwiseEstimator = (factor: number): CallEstimator =>
  estimator((sizes) => add(scale(multiply(rangeAt(sizes, 0), rangeAt(sizes, 1)), factor), one));

/** Estimates a call that creates a list whose length is computed by `size`. */
const listCreation = (
  factor: number,
  size: (sizes: readonly SizeRange[]) => SizeRange,
): CallEstimator =>
  estimator((sizes) => add(scale(size(sizes), factor), one, exactly(listCost)), size);
/** Estimates a call whose result length also depends on integer literal arguments. */
const sizedByIntArgs = (
  lengthOf: (size: SizeRange, ...numbers: (number | undefined)[]) => SizeRange,
  work = lengthOf,
): CallEstimator => {
  return ({ costs, sizes, args }) => {
    const numbers = args.map(({ number }) => number);
    const length = lengthOf(rangeAt(sizes, 0), ...numbers);
    const cost = add(work(rangeAt(sizes, 0), ...numbers), one, exactly(listCost), ...costs);
    return { cost, size: length };
  };
};
/** The range from 0 to a bound. It is unbounded if the argument is not a literal. */
const upTo = (max = Infinity): SizeRange => ({ min: 0, max: Math.max(0, max) });
/** Squares the size of the last argument: the sort keys if there are any, otherwise the list. */
const square = (sizes: readonly SizeRange[]): SizeRange => {
  const last = rangeAt(sizes, sizes.length - 1);
  return multiply(last, last);
};
const sortOverloadIds = (items: readonly string[]): string =>
  items.flatMap((type) => [`list_${type}_sort`, `list_${type}_sortByAssociatedKeys`]).join(' ');

export const listEstimators: readonly (readonly [string, CallEstimator])[] = [
  ...forOverloads('list_a_index_of_int list_a_last_index_of_int', listTraversal),
  ...forOverloads(
    ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes']
      .flatMap((type) => ['is_sorted', 'min', 'max', 'sum'].map((name) => `list_${type}_${name}`))
      .join(' '),
    listTraversal,
  ),
  ...forOverloads('list_flatten', listCreation(1, sameSize)),
  ...forOverloads(
    'list_flatten_int',
    sizedByIntArgs(
      (size) => size,
      (size, _list, depth) => multiply(size, upTo(depth)),
    ),
  ),
  ...forOverloads(
    'list_slice',
    sizedByIntArgs(({ max }, _list, start = 0, end = max) => upTo(end - start)),
  ),
  ...forOverloads(
    'lists_range',
    sizedByIntArgs((_, count) => upTo(count)),
  ),
  ...forOverloads('list_sets_contains_list list_sets_intersects_list', pairwiseEstimator(1)),
  ...forOverloads('list_sets_equivalent_list', pairwiseEstimator(2)),
  ...forOverloads('list_reverse', listCreation(1, sameSize)),
  ...forOverloads('list_distinct', listCreation(2, square)),
  ...forOverloads(
    sortOverloadIds(['int', 'uint', 'double', 'bool', 'duration', 'timestamp']),
    listCreation(2, square),
  ),
  ...forOverloads(
    sortOverloadIds(['string', 'bytes']),
    listCreation(2 + traversalCostFactor, square),
  ),
  ...forOverloads('list_join list_join_string', joinEstimator),
];
