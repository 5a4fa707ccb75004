// The runtime cost of calls, in cel-go's units. A call whose cost is independent of its arguments
// costs 1.
import { Dictionary, Foreign, List, type Value } from './values.js';

export type Cost = (args: readonly Value[]) => number;

export const listCost = 10;
export const mapCost = 30;
export const objectCost = 40;

const perCharacter = 0.1;
const perPatternCharacter = 0.25;

export const sizeOf = (value: Value | undefined): number => {
  if (typeof value === 'string') return value.length;
  if (value instanceof List || value instanceof Dictionary || value instanceof Foreign)
    return value.size;
  return value instanceof Uint8Array ? value.length : 1;
};

export const traversal = (size: number): number => Math.ceil(size * perCharacter);

const ofFirst: Cost = ([first]) => traversal(sizeOf(first));
const ofShorter: Cost = ([first, second]) => traversal(Math.min(sizeOf(first), sizeOf(second)));
const ofBoth: Cost = ([first, second]) => traversal(sizeOf(first) + sizeOf(second));

const costOfPattern = (text: Value | undefined, patternSize: number): number =>
  traversal(1 + sizeOf(text)) * Math.ceil(patternSize * perPatternCharacter);
const costOfMatch = (text: Value | undefined, pattern: Value | undefined): number =>
  costOfPattern(text, sizeOf(pattern));

const parsing =
  (factor: number): Cost =>
  ([text]) =>
    Math.ceil(sizeOf(text) * perCharacter * factor);
const pairing =
  (factor: number): Cost =>
  ([first, second]) =>
    sizeOf(first) * sizeOf(second) * factor + 1;

/** The cost of creating a list, plus `work` for its items or comparisons. */
const making =
  (work: Cost): Cost =>
  (args) =>
    work(args) + listCost + 1;
const ofPairs: Cost = ([list]) => {
  const isText = list instanceof List && typeof list.at(0) === 'string';
  return Math.floor(sizeOf(list) ** 2 * (isText ? 2 + perCharacter : 2));
};
const number = (value: Value | undefined): number =>
  typeof value === 'bigint' ? Number(value) : 0;

const joined: Cost = ([list, gap]) => {
  let characters = 0;
  if (list instanceof List) {
    for (const item of list) characters += sizeOf(item);
    characters += Math.max(0, list.size - 1) * (typeof gap === 'string' ? gap.length : 0);
  }
  return Math.ceil(characters * 2 * perCharacter);
};

/** The cost of traversing a value recursively. It rounds down, so a short string is free. */
const allOf = (value: Value | undefined): number => {
  if (typeof value === 'string' || value instanceof Uint8Array)
    return Math.floor(value.length * perCharacter);
  if (!(value instanceof List)) return 1;
  let cost = 0;
  for (const item of value) cost += allOf(item);
  return cost;
};

/** The cost of parsing an address argument, which is 0 unless it is a string. */
const ofAddress = (value: Value | undefined): number =>
  typeof value === 'string' ? traversal(value.length) : 0;

const selector: Cost = ([, text]) => {
  const size = sizeOf(text);
  return listCost + traversal(size) + Math.ceil(size / 2) * (listCost + objectCost);
};

const rows = (ids: string, cost: Cost): readonly (readonly [string, Cost])[] =>
  ids.split(' ').map((id) => [id, cost] as const);
const ofTypes = (types: string, ...names: readonly string[]): string =>
  types
    .split(' ')
    .flatMap((type) => names.map((name) => `list_${type}_${name}`))
    .join(' ');
const ordered = 'int uint double bool duration timestamp string bytes';

const comparisons = ['less', 'less_equals', 'greater', 'greater_equals'];

/** Cost functions by function name. They apply to every overload. */
export const namedCosts: ReadonlyMap<string, Cost> = new Map<string, Cost>([
  // The per-call limit allows at most two authorization checks per expression.
  ['check', () => 350_000],
  ...rows('fieldSelector labelSelector', selector),
  ...rows('isSorted sum max min indexOf lastIndexOf', ([value]) => allOf(value)),
  ...rows('url lowerAscii upperAscii substring trim jsonpatch.escapeKey', parsing(1)),
  ...rows('cidr isIP isCIDR quantity isQuantity semver isSemver', parsing(1)),
  ...rows('replace split ip.isCanonical', parsing(2)),
  ['ip', ([value]) => (typeof value === 'string' ? traversal(value.length) : 1)],
  ['join', joined],
  ...rows('find findAll', ([text, pattern]) => costOfMatch(text, pattern)),
  ['containsIP', ([cidr, ip]) => traversal(2 * sizeOf(cidr)) + ofAddress(ip)],
  [
    'containsCIDR',
    ([cidr, other]) => traversal(2 * sizeOf(cidr)) + traversal(sizeOf(cidr)) + 1 + ofAddress(other),
  ],
  // A format's size is the length of its regular expression.
  ['validate', ([format, text]) => costOfPattern(text, sizeOf(format))],
  ['_==_', (args) => (args[0] instanceof Foreign ? 1 : ofShorter(args))],
]);

/**
 * Cost functions by overload ID. They apply only if the type checker resolved a single overload.
 */
export const usualCosts: ReadonlyMap<string, Cost> = new Map<string, Cost>([
  ...rows(
    'starts_with_string ends_with_string string_to_bytes bytes_to_string strings_quote string_format',
    ofFirst,
  ),
  ...comparisons.flatMap((id) => [
    [`${id}_string`, ofShorter] as const,
    [`${id}_bytes`, ofShorter] as const,
  ]),
  ['not_equals', ofShorter],
  ['add_string', ofBoth],
  ['add_bytes', ofBoth],
  ['in_list', ([, list]) => sizeOf(list)],
  ['matches', ([text, pattern]) => costOfMatch(text, pattern)],
  ['matches_string', ([text, pattern]) => costOfMatch(text, pattern)],
  ...rows('list_sets_contains_list list_sets_intersects_list', pairing(1)),
  ...rows('list_sets_equivalent_list', pairing(2)),
  ...rows(`list_distinct ${ofTypes(ordered, 'sort', 'sortByAssociatedKeys')}`, making(ofPairs)),
  ...rows(
    'list_reverse list_flatten',
    making(([list]) => sizeOf(list)),
  ),
  ['list_flatten_int', making(([list, depth]) => sizeOf(list) * number(depth))],
  ['list_slice', making(([, start, end]) => Math.max(0, number(end) - number(start)))],
  ['lists_range', making(([count]) => Math.max(0, number(count)))],
  ['contains_string', ([text, part]) => traversal(sizeOf(text)) * traversal(sizeOf(part))],
]);
