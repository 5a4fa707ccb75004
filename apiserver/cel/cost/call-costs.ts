// Static cost estimates for function calls, by overload ID. An overload without an entry costs 1.
import { ofLists } from './list-costs.js';
import {
  at,
  costing,
  fixed,
  none,
  one,
  perCharacter,
  rows,
  sameSize,
  sum,
  traversal,
  type CallEstimate,
  type Estimate,
  type Given,
} from './helpers.js';
import { add, exactly, multiply, scale, union, type Range } from './size-range.js';

const perPatternCharacter = 0.25;
const match = (sizes: readonly Range[]): Range =>
  multiply(scale(add(at(sizes, 0), one), perCharacter), scale(at(sizes, 1), perPatternCharacter));
const comparison: Estimate = ({ costs, sizes }) => {
  const most = Math.min(at(sizes, 0).most, at(sizes, 1).most);
  return { cost: add(scale({ least: most > 0 ? 1 : 0, most }, perCharacter), ...costs) };
};

/** Opaque library types compare in constant time, except for URLs. */
const equality: Estimate = (asked) => {
  const [left, right] = asked.given.map(({ type }) => type);
  const isForeign = left?.kind === 'abstract' && left.of.length === 0;
  if (!isForeign || right?.kind !== 'abstract' || right.name !== left.name)
    return comparison(asked);
  const { most } = left.name === 'kubernetes.URL' ? at(asked.sizes, 1) : one;
  return { cost: add({ least: 1, most: Math.ceil(most * perCharacter) }, ...asked.costs) };
};

const logical: Estimate = ({ costs }) => ({
  cost: { least: at(costs, 0).least, most: add(...costs).most },
});

const conditional: Estimate = ({ costs, sizes }) => ({
  cost: add(at(costs, 0), union(at(costs, 1), at(costs, 2))),
  size: union(at(sizes, 1), at(sizes, 2)),
});

/**
 * Returns the length of a string after every match is replaced. An empty search string matches
 * before and after each character.
 */
function replacedLength(text: number, sought: number, by: number): number {
  if (sought === 0) return text + (text + 1) * by;
  return by <= sought ? text : Math.ceil(text / sought) * by;
}

/** The result is longest when the search string is shortest. */
const replacedSize = ([text = none, sought = none, by = none]: readonly Range[]): Range => ({
  least: replacedLength(text.least, sought.most, by.least),
  // Infinity * 0 is NaN in JavaScript; the size is 0.
  most: replacedLength(text.most, sought.least, by.most) || 0,
});

const upToText = (sizes: readonly Range[]): Range => ({ least: 0, most: at(sizes, 0).most });
const access = 350_000;

/** The cost factor for the longest regular expression of a named format. */
const formatPattern = 32;

/** A fixed cost plus the cost of parsing the second argument, which is a string. */
const reading = (cost: number): Estimate =>
  costing((sizes) => add(exactly(cost), traversal(1, 1)(sizes)));
const orders = ['less', 'less_equals', 'greater', 'greater_equals'];

const estimates: ReadonlyMap<string, Estimate> = new Map([
  ...rows('equals', equality),
  ...rows('not_equals', comparison),
  ...rows(orders.flatMap((id) => [`${id}_string`, `${id}_bytes`]).join(' '), comparison),
  ...rows('logical_and logical_or', logical),
  ...rows('conditional', conditional),
  ...rows('string_format', costing(traversal())),
  ...rows(
    'string_to_bytes',
    costing(traversal(), ([size = none]) => ({ least: size.least, most: size.most * 4 })),
  ),
  ...rows(
    'bytes_to_string',
    costing(traversal(), ([size = none]) => ({
      least: Math.floor(size.least / 4),
      most: size.most,
    })),
  ),
  ...rows(
    'strings_quote',
    costing(traversal(), ([size = none]) => ({ least: size.least, most: size.most * 2 })),
  ),
  ...rows('starts_with_string ends_with_string', costing(traversal(1, 1))),
  ...rows(
    'in_list',
    costing((sizes) => at(sizes, 1)),
  ),
  ...rows('matches_string matches', costing(match)),
  ...rows(
    'string_find_string string_find_all_string string_find_all_string_int',
    costing(match, upToText),
  ),
  ...rows(
    'contains_string',
    costing((sizes) =>
      multiply(scale(at(sizes, 0), perCharacter), scale(at(sizes, 1), perCharacter)),
    ),
  ),
  ...rows(
    'add_string add_bytes',
    costing((sizes) => scale(sum(sizes), perCharacter), sum),
  ),
  ...rows(
    'add_list',
    costing(() => one, sum),
  ),
  ...rows('pathcheck_check resourcecheck_check', fixed(access)),
  ...rows(
    'string_lower_ascii string_upper_ascii string_substring_int string_substring_int_int string_trim',
    costing(traversal(), sameSize),
  ),
  ...rows(
    'string_replace_string_string string_replace_string_string_int',
    costing(traversal(2), replacedSize),
  ),
  ...rows('string_split_string string_split_string_int', costing(traversal(2), upToText)),
  ...rows(
    'string_to_ip is_ip string_to_cidr is_cidr string_to_quantity is_quantity_string',
    costing(traversal()),
  ),
  ...rows(
    'string_to_semver string_bool_to_semver is_semver_string is_semver_string_bool',
    costing(traversal()),
  ),
  ...rows('cidr_contains_ip_ip', fixed(4)),
  ...rows('cidr_contains_ip_string', reading(4)),
  ...rows('cidr_contains_cidr', fixed(7)),
  ...rows('cidr_contains_cidr_string', reading(7)),
  ...rows(
    'format-validate',
    costing((sizes) => scale(scale(at(sizes, 1), perCharacter), formatPattern)),
  ),
  ...rows('string_to_url', costing(traversal(), sameSize)),
  ...rows('ip_is_canonical', costing(traversal(2))),
  ...rows(
    'string_index_of_string string_index_of_string_int string_last_index_of_string string_last_index_of_string_int',
    costing(traversal()),
  ),
  ...ofLists,
]);

/** Estimates the cost and result size of a call to the overload `id`. */
export function callEstimate(id: string, given: readonly Given[]): CallEstimate {
  const costs = given.map(({ cost }) => cost);
  const sizes = given.map(({ size }) => size);
  return (estimates.get(id) ?? fixed(1))({ costs, sizes, given });
}
