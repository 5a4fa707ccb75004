// Static cost estimates for function calls, by overload ID. An overload without an entry costs 1.
// `sizes` and `costs` have one range per argument. `rangeAt(sizes, 0)` is the size of the receiver,
// or of the first argument if there is no receiver.
import { listEstimators } from './list-costs.ts';
import {
  rangeAt,
  estimator,
  fixedCost,
  zero,
  one,
  traversalCostFactor,
  forOverloads,
  sameSize,
  sumOfSizes,
  traversalCost,
  type CallEstimate,
  type CallEstimator,
  type ArgEstimate,
} from './helpers.ts';
import { add, exactly, multiply, scale, union, type SizeRange } from './size-range.ts';

const perPatternCharacter = 0.25;
const regexMatchCost = (sizes: readonly SizeRange[]): SizeRange =>
  multiply(
    scale(add(rangeAt(sizes, 0), one), traversalCostFactor),
    scale(rangeAt(sizes, 1), perPatternCharacter),
  );
const comparison: CallEstimator = ({ costs, sizes }) => {
  const max = Math.min(rangeAt(sizes, 0).max, rangeAt(sizes, 1).max);
  return { cost: add(scale({ min: max > 0 ? 1 : 0, max }, traversalCostFactor), ...costs) };
};

/** Opaque library types compare in constant time, except for URLs. */
const equality: CallEstimator = (call) => {
  const [left, right] = call.args.map(({ type }) => type);
  const isOpaque = left?.kind === 'abstract' && left.of.length === 0;
  if (!isOpaque || right?.kind !== 'abstract' || right.name !== left.name) return comparison(call);
  const { max } = left.name === 'kubernetes.URL' ? rangeAt(call.sizes, 1) : one;
  return { cost: add({ min: 1, max: Math.ceil(max * traversalCostFactor) }, ...call.costs) };
};

const logical: CallEstimator = ({ costs }) => ({
  cost: { min: rangeAt(costs, 0).min, max: add(...costs).max },
});

const conditional: CallEstimator = ({ costs, sizes }) => ({
  cost: add(rangeAt(costs, 0), union(rangeAt(costs, 1), rangeAt(costs, 2))),
  size: union(rangeAt(sizes, 1), rangeAt(sizes, 2)),
});

/**
 * Returns the length of a string after every match is replaced. An empty search string matches
 * before and after each character.
 */
function replacedLength(input: number, search: number, replacement: number): number {
  if (search === 0) return input + (input + 1) * replacement;
  return replacement <= search ? input : Math.ceil(input / search) * replacement;
}

/** The result is longest when the search string is shortest. */
const replacedSize = ([
  input = zero,
  search = zero,
  replacement = zero,
]: readonly SizeRange[]): SizeRange => ({
  min: replacedLength(input.min, search.max, replacement.min),
  // Infinity * 0 is NaN in JavaScript; the size is 0.
  max: replacedLength(input.max, search.min, replacement.max) || 0,
});

const upToInputSize = (sizes: readonly SizeRange[]): SizeRange => ({
  min: 0,
  max: rangeAt(sizes, 0).max,
});
const authorizationCheckCost = 350_000;

/** The cost factor for the longest regular expression of a named format. */
const formatRegexCost = 32;

/** The cost of reading two addresses of 16 bytes, the size of IPv6, rounded up. */
const containsIpCost = 4;
/** `containsIpCost`, plus 2 to read one more address and 1 to compare the prefix lengths. */
const containsCidrCost = 7;

/** A fixed cost plus the cost of parsing the second argument, which is a string. */
const withParseCost = (cost: number): CallEstimator =>
  estimator((sizes) => add(exactly(cost), traversalCost({ argIndex: 1 })(sizes)));
const orderingOperators = ['less', 'less_equals', 'greater', 'greater_equals'];

const estimators: ReadonlyMap<string, CallEstimator> = new Map([
  ...forOverloads('equals', equality),
  ...forOverloads('not_equals', comparison),
  ...forOverloads(
    orderingOperators.flatMap((id) => [`${id}_string`, `${id}_bytes`]).join(' '),
    comparison,
  ),
  ...forOverloads('logical_and logical_or', logical),
  ...forOverloads('conditional', conditional),
  ...forOverloads('string_format', estimator(traversalCost())),
  ...forOverloads(
    'string_to_bytes',
    estimator(traversalCost(), ([size = zero]) => ({ min: size.min, max: size.max * 4 })),
  ),
  ...forOverloads(
    'bytes_to_string',
    estimator(traversalCost(), ([size = zero]) => ({
      min: Math.floor(size.min / 4),
      max: size.max,
    })),
  ),
  ...forOverloads(
    'strings_quote',
    estimator(traversalCost(), ([size = zero]) => ({ min: size.min, max: size.max * 2 })),
  ),
  ...forOverloads('starts_with_string ends_with_string', estimator(traversalCost({ argIndex: 1 }))),
  ...forOverloads(
    'in_list',
    estimator((sizes) => rangeAt(sizes, 1)),
  ),
  ...forOverloads('matches_string matches', estimator(regexMatchCost)),
  ...forOverloads(
    'string_find_string string_find_all_string string_find_all_string_int',
    estimator(regexMatchCost, upToInputSize),
  ),
  ...forOverloads(
    'contains_string',
    estimator((sizes) =>
      multiply(
        scale(rangeAt(sizes, 0), traversalCostFactor),
        scale(rangeAt(sizes, 1), traversalCostFactor),
      ),
    ),
  ),
  ...forOverloads(
    'add_string add_bytes',
    estimator((sizes) => scale(sumOfSizes(sizes), traversalCostFactor), sumOfSizes),
  ),
  ...forOverloads(
    'add_list',
    estimator(() => one, sumOfSizes),
  ),
  ...forOverloads('pathcheck_check resourcecheck_check', fixedCost(authorizationCheckCost)),
  ...forOverloads(
    'string_lower_ascii string_upper_ascii string_substring_int string_substring_int_int string_trim',
    estimator(traversalCost(), sameSize),
  ),
  ...forOverloads(
    'string_replace_string_string string_replace_string_string_int',
    estimator(traversalCost({ passes: 2 }), replacedSize),
  ),
  ...forOverloads(
    'string_split_string string_split_string_int',
    estimator(traversalCost({ passes: 2 }), upToInputSize),
  ),
  ...forOverloads(
    'string_to_ip is_ip string_to_cidr is_cidr string_to_quantity is_quantity_string',
    estimator(traversalCost()),
  ),
  ...forOverloads(
    'string_to_semver string_bool_to_semver is_semver_string is_semver_string_bool',
    estimator(traversalCost()),
  ),
  ...forOverloads('cidr_contains_ip_ip', fixedCost(containsIpCost)),
  ...forOverloads('cidr_contains_ip_string', withParseCost(containsIpCost)),
  ...forOverloads('cidr_contains_cidr', fixedCost(containsCidrCost)),
  ...forOverloads('cidr_contains_cidr_string', withParseCost(containsCidrCost)),
  ...forOverloads(
    'format-validate',
    estimator((sizes) => scale(scale(rangeAt(sizes, 1), traversalCostFactor), formatRegexCost)),
  ),
  ...forOverloads('string_to_url', estimator(traversalCost(), sameSize)),
  ...forOverloads('ip_is_canonical', estimator(traversalCost({ passes: 2 }))),
  ...forOverloads(
    'string_index_of_string string_index_of_string_int string_last_index_of_string string_last_index_of_string_int',
    estimator(traversalCost()),
  ),
  ...listEstimators,
]);

/** Estimates the cost and result size of a call to the overload `id`. */
export function estimateCall(id: string, args: readonly ArgEstimate[]): CallEstimate {
  const costs = args.map(({ cost }) => cost);
  const sizes = args.map(({ size }) => size);
  return (estimators.get(id) ?? fixedCost(1))({ costs, sizes, args });
}
