// The Kubernetes CEL list library, and cel-go's list and set extensions.
import { overload, type Library, type Overload, type CelResult } from '../checker/declarations.ts';
import { ArrayList } from '../interpreter/collections.ts';
import { celCompare, celEquals, type Ordered } from '../interpreter/equality.ts';
import {
  CelError,
  Duration,
  CelList,
  Uint,
  checkedInt,
  type CelValue,
  checkedUint,
} from '../interpreter/values.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { checkListSize } from '../interpreter/limits.ts';
import { checkedDuration } from '../interpreter/time-parsing.ts';

const orderedTypes = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];

/** Declares one overload per comparable item type. By default, it returns an item. */
const comparableListOverloads = (
  name: string,
  run: (list: CelList) => CelResult,
  resultType?: string,
): readonly Overload[] =>
  orderedTypes.map((type) =>
    overload(`list_${type}_${name}`, `list<${type}>.() -> ${resultType ?? type}`, run),
  );

const isSorted = (list: CelList): CelResult => {
  let previous: CelValue | undefined;
  for (const item of list) {
    if (previous !== undefined && (celCompare(previous as Ordered, item as Ordered) ?? 1) > 0)
      return false; // Safe because the signature allows only comparable items.
    previous = item;
  }
  return true;
};

const extreme =
  (name: string, isBetter: (order: number) => boolean) =>
  (list: CelList): CelResult => {
    let best: CelValue | undefined;
    for (const item of list)
      if (best === undefined || isBetter(celCompare(item as Ordered, best as Ordered) ?? 0))
        best = item; // Safe because the signature allows only comparable items.
    return best === undefined ? new CelError(`${name} called on empty list`) : best;
  };

const min = extreme('min', (order) => order < 0);
const max = extreme('max', (order) => order > 0);

function sum(list: CelList): CelResult {
  let total: CelValue = 0n;
  let isFirst = true;
  for (const item of list) {
    const next: CelResult = isFirst ? item : addValues(total, item);
    if (next instanceof CelError) return next;
    total = next;
    isFirst = false;
  }
  return total;
}

function addValues(first: CelValue, second: CelValue): CelResult {
  if (typeof first === 'number' && typeof second === 'number') return first + second;
  if (first instanceof Duration && second instanceof Duration)
    return checkedDuration(first.nanos + second.nanos);
  if (first instanceof Uint && second instanceof Uint)
    return checkedUint(first.value + second.value);
  // Safe because int is the only remaining type that can be summed.
  return checkedInt((first as bigint) + (second as bigint));
}

const zeros: Readonly<Record<string, CelValue>> = {
  int: 0n,
  uint: new Uint(0n),
  double: 0,
  duration: new Duration(0n),
};

const indexOf = (list: CelList, value: CelValue): CelResult => {
  for (let index = 0; index < list.size; index++)
    if (celEquals(list.at(index) ?? null, value)) return BigInt(index);
  return -1n;
};
const lastIndexOf = (list: CelList, value: CelValue): CelResult => {
  for (let index = list.size - 1; index >= 0; index--)
    if (celEquals(list.at(index) ?? null, value)) return BigInt(index);
  return -1n;
};

export const listLibrary: Library = {
  isSorted: comparableListOverloads('is_sorted', isSorted, 'bool'),
  min: comparableListOverloads('min', min),
  max: comparableListOverloads('max', max),
  sum: Object.entries(zeros).map(([type, zero]) =>
    overload(`list_${type}_sum`, `list<${type}>.() -> ${type}`, (list: CelList) =>
      list.size === 0 ? zero : sum(list),
    ),
  ),
  indexOf: [overload('list_a_index_of_int', 'list<A>.(A) -> int', indexOf)],
  lastIndexOf: [overload('list_a_last_index_of_int', 'list<A>.(A) -> int', lastIndexOf)],
};

/** The number of integers that `lists.range` creates per unit of work. */
const integersPerWorkUnit = 4;

const range = (size: bigint): CelResult => {
  chargeTraversal(Math.max(0, Number(size)) / integersPerWorkUnit);
  return new ArrayList(
    Array.from({ length: Math.max(0, Number(size)) }, (_, index) => BigInt(index)),
  );
};

const slice = (list: CelList, start: bigint, end: bigint): CelResult => {
  const size = BigInt(list.size);
  if (start < 0n || end < 0n)
    return new CelError(`cannot slice(${start}, ${end}), negative indexes not supported`);
  if (start > end)
    return new CelError(
      `cannot slice(${start}, ${end}), start index must be less than or equal to end index`,
    );
  if (end > size) return new CelError(`cannot slice(${start}, ${end}), list is length ${size}`);
  return new ArrayList([...list].slice(Number(start), Number(end)));
};

const flatten = (list: CelList, depth = 1n): CelResult => {
  if (depth < 0n) return new CelError('level must be non-negative');
  const items: CelValue[] = [];
  const add = (inner: CelList, levelsLeft: bigint): void => {
    for (const item of inner) {
      if (item instanceof CelList && levelsLeft > 0n) add(item, levelsLeft - 1n);
      else items.push(item);
      checkListSize(items.length);
    }
  };
  add(list, depth);
  return new ArrayList(items);
};

/** Limits the quadratic comparison of non-primitive items to what fits in one time slice. */
const maxComparedItems = 2000;

const distinct = (list: CelList): CelResult => {
  const seen = new Set<CelValue>();
  const items: CelValue[] = [];
  for (const item of list) {
    const isPrimitive =
      typeof item === 'string' || typeof item === 'bigint' || typeof item === 'boolean';
    if (isPrimitive ? seen.has(item) : items.some((other) => celEquals(other, item))) continue;
    seen.add(item);
    items.push(item);
    if (!isPrimitive && items.length > maxComparedItems)
      return new CelError('too many items to compare');
  }
  return new ArrayList(items);
};

function sortedBy(list: CelList, keys: CelList): CelResult {
  // Safe because the signature allows only comparable keys.
  const entries = [...list].map((item, index) => ({ item, key: keys.at(index) as Ordered }));
  const isMixed = entries.some(({ key }) => typeof key !== typeof entries[0]?.key);
  if (isMixed) return new CelError('list elements must have the same type');
  entries.sort((first, second) => celCompare(first.key, second.key) ?? 0);
  return new ArrayList(entries.map(({ item }) => item));
}

export const listExtLibrary: Library = {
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
      (list: CelList) => new ArrayList([...list].reverse()),
    ),
  ],
  sort: orderedTypes.map((type) =>
    overload(`list_${type}_sort`, `list<${type}>.() -> list<${type}>`, (list: CelList) =>
      sortedBy(list, list),
    ),
  ),
  '@sortByAssociatedKeys': orderedTypes.map((type) =>
    overload(`list_${type}_sortByAssociatedKeys`, `list<T>.(list<${type}>) -> list<T>`, sortedBy),
  ),
};

const contains = (list: CelList, value: CelValue): boolean => {
  for (const item of list) if (celEquals(item, value)) return true;
  return false;
};
const containsAll = (list: CelList, others: CelList): boolean => {
  for (const item of others) if (!contains(list, item)) return false;
  return true;
};

export const setLibrary: Library = {
  'sets.contains': [overload('list_sets_contains_list', '(list<T>, list<T>) -> bool', containsAll)],
  'sets.equivalent': [
    overload(
      'list_sets_equivalent_list',
      '(list<T>, list<T>) -> bool',
      (first: CelList, second: CelList) => containsAll(first, second) && containsAll(second, first),
    ),
  ],
  'sets.intersects': [
    overload(
      'list_sets_intersects_list',
      '(list<T>, list<T>) -> bool',
      (first: CelList, second: CelList) => {
        for (const item of first) if (contains(second, item)) return true;
        return false;
      },
    ),
  ],
};
