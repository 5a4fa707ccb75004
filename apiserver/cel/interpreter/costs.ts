// The runtime cost of calls, in cel-go's units. A call whose cost is independent of its arguments
// costs 1.
import { CelMap, OpaqueValue, CelList, type CelValue } from './values.ts';

export type CostFunction = (args: readonly CelValue[]) => number;

export const listCost = 10;
export const mapCost = 30;
export const objectCost = 40;

const traversalCostFactor = 0.1;
const perPatternCharacter = 0.25;

export const runtimeSize = (value: CelValue | undefined): number => {
  if (typeof value === 'string') return value.length;
  if (value instanceof CelList || value instanceof CelMap || value instanceof OpaqueValue)
    return value.size;
  return value instanceof Uint8Array ? value.length : 1;
};

export const traversal = (size: number): number => Math.ceil(size * traversalCostFactor);

const traverseFirst: CostFunction = ([first]) => traversal(runtimeSize(first));
const traverseShorter: CostFunction = ([first, second]) =>
  traversal(Math.min(runtimeSize(first), runtimeSize(second)));
const traverseBoth: CostFunction = ([first, second]) =>
  traversal(runtimeSize(first) + runtimeSize(second));

const costOfPattern = (text: CelValue | undefined, patternSize: number): number =>
  traversal(1 + runtimeSize(text)) * Math.ceil(patternSize * perPatternCharacter);
const costOfMatch = (text: CelValue | undefined, pattern: CelValue | undefined): number =>
  costOfPattern(text, runtimeSize(pattern));

const parseCost =
  (factor: number): CostFunction =>
  ([text]) =>
    Math.ceil(runtimeSize(text) * traversalCostFactor * factor);
const pairwiseCost =
  (factor: number): CostFunction =>
  ([first, second]) =>
    runtimeSize(first) * runtimeSize(second) * factor + 1;

/** The cost of creating a list, plus `work` for its items or comparisons. */
const listCreationCost =
  (work: CostFunction): CostFunction =>
  (args) =>
    work(args) + listCost + 1;
const quadraticCost: CostFunction = ([list]) => {
  const hasStrings = list instanceof CelList && typeof list.at(0) === 'string';
  return Math.floor(runtimeSize(list) ** 2 * (hasStrings ? 2 + traversalCostFactor : 2));
};
const intToNumber = (value: CelValue | undefined): number =>
  typeof value === 'bigint' ? Number(value) : 0;

const joinCost: CostFunction = ([list, separator]) => {
  let characters = 0;
  if (list instanceof CelList) {
    for (const item of list) characters += runtimeSize(item);
    characters +=
      Math.max(0, list.size - 1) * (typeof separator === 'string' ? separator.length : 0);
  }
  return Math.ceil(characters * 2 * traversalCostFactor);
};

/** The cost of traversing a value recursively. It rounds down, so a short string is free. */
const deepTraversalCost = (value: CelValue | undefined): number => {
  if (typeof value === 'string' || value instanceof Uint8Array)
    return Math.floor(value.length * traversalCostFactor);
  if (!(value instanceof CelList)) return 1;
  let cost = 0;
  for (const item of value) cost += deepTraversalCost(item);
  return cost;
};

/** The cost of parsing an address argument, which is 0 unless it is a string. */
const addressParseCost = (value: CelValue | undefined): number =>
  typeof value === 'string' ? traversal(value.length) : 0;

const selectorCost: CostFunction = ([, text]) => {
  const size = runtimeSize(text);
  return listCost + traversal(size) + Math.ceil(size / 2) * (listCost + objectCost);
};

/** Builds table entries for a space-separated list of function names or overload IDs. */
const forNames = (ids: string, cost: CostFunction): readonly (readonly [string, CostFunction])[] =>
  ids.split(' ').map((id) => [id, cost] as const);
const listOverloadIds = (types: string, ...names: readonly string[]): string =>
  types
    .split(' ')
    .flatMap((type) => names.map((name) => `list_${type}_${name}`))
    .join(' ');
const orderedTypes = 'int uint double bool duration timestamp string bytes';

const comparisons = ['less', 'less_equals', 'greater', 'greater_equals'];

/** Cost functions by function name. They apply to every overload. */
export const costsByFunction: ReadonlyMap<string, CostFunction> = new Map<string, CostFunction>([
  // The per-call limit allows at most two authorization checks per expression.
  ['check', () => 350_000],
  ...forNames('fieldSelector labelSelector', selectorCost),
  ...forNames('isSorted sum max min indexOf lastIndexOf', ([value]) => deepTraversalCost(value)),
  ...forNames('url lowerAscii upperAscii substring trim jsonpatch.escapeKey', parseCost(1)),
  ...forNames('cidr isIP isCIDR quantity isQuantity semver isSemver', parseCost(1)),
  ...forNames('replace split ip.isCanonical', parseCost(2)),
  ['ip', ([value]) => (typeof value === 'string' ? traversal(value.length) : 1)],
  ['join', joinCost],
  ...forNames('find findAll', ([text, pattern]) => costOfMatch(text, pattern)),
  ['containsIP', ([cidr, ip]) => traversal(2 * runtimeSize(cidr)) + addressParseCost(ip)],
  [
    'containsCIDR',
    ([cidr, other]) =>
      traversal(2 * runtimeSize(cidr)) + traversal(runtimeSize(cidr)) + 1 + addressParseCost(other),
  ],
  // A format's size is the length of its regular expression.
  ['validate', ([format, text]) => costOfPattern(text, runtimeSize(format))],
  ['_==_', (args) => (args[0] instanceof OpaqueValue ? 1 : traverseShorter(args))],
]);

/**
 * Cost functions by overload ID. They apply only if the type checker resolved a single overload.
 */
export const costsByOverload: ReadonlyMap<string, CostFunction> = new Map<string, CostFunction>([
  ...forNames(
    'starts_with_string ends_with_string string_to_bytes bytes_to_string strings_quote string_format',
    traverseFirst,
  ),
  ...comparisons.flatMap((id) => [
    [`${id}_string`, traverseShorter] as const,
    [`${id}_bytes`, traverseShorter] as const,
  ]),
  ['not_equals', traverseShorter],
  ['add_string', traverseBoth],
  ['add_bytes', traverseBoth],
  ['in_list', ([, list]) => runtimeSize(list)],
  ['matches', ([text, pattern]) => costOfMatch(text, pattern)],
  ['matches_string', ([text, pattern]) => costOfMatch(text, pattern)],
  ...forNames('list_sets_contains_list list_sets_intersects_list', pairwiseCost(1)),
  ...forNames('list_sets_equivalent_list', pairwiseCost(2)),
  ...forNames(
    `list_distinct ${listOverloadIds(orderedTypes, 'sort', 'sortByAssociatedKeys')}`,
    listCreationCost(quadraticCost),
  ),
  ...forNames(
    'list_reverse list_flatten',
    listCreationCost(([list]) => runtimeSize(list)),
  ),
  ['list_flatten_int', listCreationCost(([list, depth]) => runtimeSize(list) * intToNumber(depth))],
  [
    'list_slice',
    listCreationCost(([, start, end]) => Math.max(0, intToNumber(end) - intToNumber(start))),
  ],
  ['lists_range', listCreationCost(([count]) => Math.max(0, intToNumber(count)))],
  [
    'contains_string',
    ([text, part]) => traversal(runtimeSize(text)) * traversal(runtimeSize(part)),
  ],
]);
