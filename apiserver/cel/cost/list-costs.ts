// Static cost estimates for functions that traverse or create lists.
import { listCost } from '../interpreter/costs.js';
import { at, costing, one, perCharacter, rows, sameSize, type Estimate } from './helpers.js';
import { add, exactly, multiply, scale, unknown, type Range } from './size-range.js';

/** Costs 1 per item, plus a traversal of each string or bytes item. */
const overList: Estimate = ({ costs, sizes, given: [list] }) => {
  const item = list?.type.kind === 'list' ? list.type.item : undefined;
  const isText = item?.kind === 'simple' && (item.name === 'string' || item.name === 'bytes');
  const each = isText && list ? add(one, scale(list.itemSize, perCharacter)) : one;
  return { cost: add(multiply(at(sizes, 0), each), ...costs) };
};

const joined: Estimate = ({ costs, sizes, given: [list] }) => {
  const count = at(sizes, 0);
  const gaps = { least: Math.max(0, count.least - 1), most: Math.max(0, count.most - 1) };
  const size = add(multiply(count, list?.itemSize ?? unknown), multiply(at(sizes, 1), gaps));
  return { cost: add(scale(size, perCharacter), ...costs), size };
};

const pairing = (factor: number): Estimate =>
  costing((sizes) => add(scale(multiply(at(sizes, 0), at(sizes, 1)), factor), one));

/** Estimates a call that creates a list whose length is computed by `size`. */
const making = (factor: number, size: (sizes: readonly Range[]) => Range): Estimate =>
  costing((sizes) => add(scale(size(sizes), factor), one, exactly(listCost)), size);
/** Estimates a call whose result length also depends on integer literal arguments. */
const numbered = (
  lengthOf: (size: Range, ...numbers: (number | undefined)[]) => Range,
  work = lengthOf,
): Estimate => {
  return ({ costs, sizes, given }) => {
    const numbers = given.map(({ number }) => number);
    const length = lengthOf(at(sizes, 0), ...numbers);
    const cost = add(work(at(sizes, 0), ...numbers), one, exactly(listCost), ...costs);
    return { cost, size: length };
  };
};
/** The range from 0 to a bound. It is unbounded if the argument is not a literal. */
const upTo = (most = Infinity): Range => ({ least: 0, most: Math.max(0, most) });
/** Squares the size of the last argument: the sort keys if there are any, otherwise the list. */
const square = (sizes: readonly Range[]): Range => {
  const last = at(sizes, sizes.length - 1);
  return multiply(last, last);
};
const sortings = (items: readonly string[]): string =>
  items.flatMap((type) => [`list_${type}_sort`, `list_${type}_sortByAssociatedKeys`]).join(' ');

export const ofLists: readonly (readonly [string, Estimate])[] = [
  ...rows('list_a_index_of_int list_a_last_index_of_int', overList),
  ...rows(
    ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes']
      .flatMap((type) => ['is_sorted', 'min', 'max', 'sum'].map((name) => `list_${type}_${name}`))
      .join(' '),
    overList,
  ),
  ...rows('list_flatten', making(1, sameSize)),
  ...rows(
    'list_flatten_int',
    numbered(
      (size) => size,
      (size, _list, depth) => multiply(size, upTo(depth)),
    ),
  ),
  ...rows(
    'list_slice',
    numbered(({ most }, _list, start = 0, end = most) => upTo(end - start)),
  ),
  ...rows(
    'lists_range',
    numbered((_, count) => upTo(count)),
  ),
  ...rows('list_sets_contains_list list_sets_intersects_list', pairing(1)),
  ...rows('list_sets_equivalent_list', pairing(2)),
  ...rows('list_reverse', making(1, sameSize)),
  ...rows('list_distinct', making(2, square)),
  ...rows(sortings(['int', 'uint', 'double', 'bool', 'duration', 'timestamp']), making(2, square)),
  ...rows(sortings(['string', 'bytes']), making(2 + perCharacter, square)),
  ...rows('list_join list_join_string', joined),
];
