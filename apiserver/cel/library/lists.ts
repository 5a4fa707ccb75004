// The Kubernetes CEL list library, and cel-go's list and set extensions.
import { overload, type Library, type Overload, type Result } from '../checker/declarations.js';
import { Items } from '../interpreter/collections.js';
import { compare, equal, type Ordered } from '../interpreter/equality.js';
import { Failure } from '../interpreter/error-value.js';
import { look } from '../interpreter/frame.js';
import { int, isUint, uintOverflow } from '../interpreter/numbers.js';
import { checkItems } from '../interpreter/limits.js';
import { durationOf } from '../interpreter/time-parsing.js';
import { Duration, List, Uint, type Value } from '../interpreter/values.js';

const orderedTypes = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];

/** Declares one overload per comparable item type, all with the same implementation. */
const ofOrdered = (
  name: string,
  result: (type: string) => string,
  run: (list: List) => Result,
): readonly Overload[] =>
  orderedTypes.map((type) =>
    overload(`list_${type}_${name}`, `list<${type}>.() -> ${result(type)}`, run),
  );

const isSorted = (list: List): Result => {
  let before: Value | undefined;
  for (const item of list) {
    if (before !== undefined && (compare(before as Ordered, item as Ordered) ?? 1) > 0)
      return false; // Safe because the signature allows only comparable items.
    before = item;
  }
  return true;
};

const extreme =
  (name: string, isBetter: (order: number) => boolean) =>
  (list: List): Result => {
    let best: Value | undefined;
    for (const item of list)
      if (best === undefined || isBetter(compare(item as Ordered, best as Ordered) ?? 0))
        best = item; // Safe because the signature allows only comparable items.
    return best === undefined ? new Failure(`${name} called on empty list`) : best;
  };

function sum(list: List): Result {
  let total: Value = 0n;
  let isFirst = true;
  for (const item of list) {
    const next: Result = isFirst ? item : added(total, item);
    if (next instanceof Failure) return next;
    total = next;
    isFirst = false;
  }
  return total;
}

function added(first: Value, second: Value): Result {
  if (typeof first === 'number' && typeof second === 'number') return first + second;
  if (first instanceof Duration && second instanceof Duration)
    return durationOf(first.nanos + second.nanos);
  if (first instanceof Uint && second instanceof Uint) {
    const total = first.value + second.value;
    return isUint(total) ? new Uint(total) : uintOverflow;
  }
  // Safe because int is the only remaining type that can be summed.
  return int((first as bigint) + (second as bigint));
}

const zeros: Readonly<Record<string, Value>> = {
  int: 0n,
  uint: new Uint(0n),
  double: 0,
  duration: new Duration(0n),
};

const indexOf = (list: List, value: Value): Result => {
  for (let index = 0; index < list.size; index++)
    if (equal(list.at(index) ?? null, value)) return BigInt(index);
  return -1n;
};
const lastIndexOf = (list: List, value: Value): Result => {
  for (let index = list.size - 1; index >= 0; index--)
    if (equal(list.at(index) ?? null, value)) return BigInt(index);
  return -1n;
};

export const lists: Library = {
  isSorted: ofOrdered('is_sorted', () => 'bool', isSorted),
  min: ofOrdered(
    'min',
    (type) => type,
    extreme('min', (order) => order < 0),
  ),
  max: ofOrdered(
    'max',
    (type) => type,
    extreme('max', (order) => order > 0),
  ),
  sum: Object.entries(zeros).map(([type, zero]) =>
    overload(`list_${type}_sum`, `list<${type}>.() -> ${type}`, (list: List) =>
      list.size === 0 ? zero : sum(list),
    ),
  ),
  indexOf: [overload('list_a_index_of_int', 'list<A>.(A) -> int', indexOf)],
  lastIndexOf: [overload('list_a_last_index_of_int', 'list<A>.(A) -> int', lastIndexOf)],
};

/** The number of integers that `lists.range` creates per unit of work. */
const numbersPerLook = 4;

const range = (size: bigint): Result => {
  look(Math.max(0, Number(size)) / numbersPerLook);
  return new Items(Array.from({ length: Math.max(0, Number(size)) }, (_, index) => BigInt(index)));
};

const slice = (list: List, start: bigint, end: bigint): Result => {
  const size = BigInt(list.size);
  if (start < 0n || end < 0n)
    return new Failure(`cannot slice(${start}, ${end}), negative indexes not supported`);
  if (start > end)
    return new Failure(
      `cannot slice(${start}, ${end}), start index must be less than or equal to end index`,
    );
  if (end > size) return new Failure(`cannot slice(${start}, ${end}), list is length ${size}`);
  return new Items([...list].slice(Number(start), Number(end)));
};

const flatten = (list: List, depth = 1n): Result => {
  if (depth < 0n) return new Failure('level must be non-negative');
  const items: Value[] = [];
  const add = (inner: List, left: bigint): void => {
    for (const item of inner) {
      if (item instanceof List && left > 0n) add(item, left - 1n);
      else items.push(item);
      checkItems(items.length);
    }
  };
  add(list, depth);
  return new Items(items);
};

/** Limits the quadratic comparison of non-primitive items to what fits in one time slice. */
const comparedMax = 2000;

const distinct = (list: List): Result => {
  const seen = new Set<Value>();
  const items: Value[] = [];
  for (const item of list) {
    const isPlain =
      typeof item === 'string' || typeof item === 'bigint' || typeof item === 'boolean';
    if (isPlain ? seen.has(item) : items.some((other) => equal(other, item))) continue;
    seen.add(item);
    items.push(item);
    if (!isPlain && items.length > comparedMax) return new Failure('too many items to compare');
  }
  return new Items(items);
};

function sortedBy(list: List, keys: List): Result {
  // Safe because the signature allows only comparable keys.
  const rows = [...list].map((item, index) => ({ item, key: keys.at(index) as Ordered }));
  const isMixed = rows.some(({ key }) => typeof key !== typeof rows[0]?.key);
  if (isMixed) return new Failure('list elements must have the same type');
  rows.sort((first, second) => compare(first.key, second.key) ?? 0);
  return new Items(rows.map(({ item }) => item));
}

export const moreLists: Library = {
  'lists.range': [overload('lists_range', '(int) -> list<int>', range)],
  slice: [overload('list_slice', 'list<T>.(int, int) -> list<T>', slice)],
  flatten: [
    overload('list_flatten', 'list<list<T>>.() -> list<T>', flatten),
    overload('list_flatten_int', 'list<dyn>.(int) -> list<dyn>', flatten),
  ],
  distinct: [overload('list_distinct', 'list<T>.() -> list<T>', distinct)],
  reverse: [
    overload(
      'list_reverse',
      'list<T>.() -> list<T>',
      (list: List) => new Items([...list].reverse()),
    ),
  ],
  sort: orderedTypes.map((type) =>
    overload(`list_${type}_sort`, `list<${type}>.() -> list<${type}>`, (list: List) =>
      sortedBy(list, list),
    ),
  ),
  '@sortByAssociatedKeys': orderedTypes.map((type) =>
    overload(`list_${type}_sortByAssociatedKeys`, `list<T>.(list<${type}>) -> list<T>`, sortedBy),
  ),
};

const has = (list: List, value: Value): boolean => {
  for (const item of list) if (equal(item, value)) return true;
  return false;
};
const containsAll = (list: List, others: List): boolean => {
  for (const item of others) if (!has(list, item)) return false;
  return true;
};

export const sets: Library = {
  'sets.contains': [overload('list_sets_contains_list', '(list<T>, list<T>) -> bool', containsAll)],
  'sets.equivalent': [
    overload(
      'list_sets_equivalent_list',
      '(list<T>, list<T>) -> bool',
      (first: List, second: List) => containsAll(first, second) && containsAll(second, first),
    ),
  ],
  'sets.intersects': [
    overload(
      'list_sets_intersects_list',
      '(list<T>, list<T>) -> bool',
      (first: List, second: List) => {
        for (const item of first) if (has(second, item)) return true;
        return false;
      },
    ),
  ],
};
