// The index operators for lists and maps, and the library of optional values.
import { overload, type Library, type Overload, type Result } from '../checker/declarations.js';
import { Items } from '../interpreter/collections.js';
import { Failure, noSuchKey, noSuchOverload } from '../interpreter/error-value.js';
import { shownValue } from '../interpreter/value-to-string.js';
import {
  Dictionary,
  Duration,
  List,
  none,
  Optional,
  Timestamp,
  Uint,
  type Value,
} from '../interpreter/values.js';

/** Converts an int, uint or integral double to an index. Returns undefined for other values. */
export function indexOf(value: Value): number | undefined {
  const plain = value instanceof Uint ? value.value : value;
  if (typeof plain === 'bigint') return Number(plain);
  return typeof plain === 'number' && Number.isInteger(plain) ? plain : undefined;
}

function itemAt(list: List, place: Value): Result {
  const index = indexOf(place);
  if (index === undefined) return new Failure(`unsupported index value: ${shownValue(place)}`);
  const item = list.at(index);
  return item === undefined ? new Failure(`index out of bounds: ${index}`) : item;
}

const valueAt = (map: Dictionary, key: Value): Result => {
  const found = map.get(key);
  return found === undefined ? noSuchKey(shownValue(key)) : found;
};

const maybe = (found: Result | undefined): Result =>
  found instanceof Failure ? found : found === undefined ? none : new Optional(found);

const maybeItemAt = (list: List, place: Value): Result => {
  const index = indexOf(place);
  return maybe(index === undefined ? undefined : list.at(index));
};

/** Lifts a lookup to an optional container, which may be empty. */
const within =
  (find: (container: never, key: Value) => Result) =>
  ({ value }: Optional, key: Value): Result => {
    if (value === undefined) return none;
    if (!(value instanceof List) && !(value instanceof Dictionary)) return noSuchOverload;
    // Safe because the type checker matched the container type.
    const found = find(value as never, key);
    return found instanceof Optional || found instanceof Failure ? found : new Optional(found);
  };

const maybeValueAt = (map: Dictionary, key: Value): Result => maybe(map.get(key));

/** 0001-01-01T00:00:00Z, the zero value of Go's time.Time. */
const firstMoment = -62_135_596_800_000_000_000n;

const isZero = (value: Value): boolean => {
  if (value === null || value === false || value === '' || value === 0n || value === 0) return true;
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Uint8Array) return value.length === 0;
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === firstMoment;
  return (value instanceof List || value instanceof Dictionary) && value.size === 0;
};

const lazily = (id: string, text: string): Overload => overload(id, text, () => null);

export const access: Library = {
  '_[_]': [
    overload('index_list', '(list<A>, int) -> A', itemAt),
    overload('index_map', '(map<A, B>, A) -> B', valueAt),
  ],
};

export const optionals: Library = {
  'optional.of': [
    overload('optional_of', '(V) -> optional_type<V>', (value: Value) => new Optional(value)),
  ],
  'optional.ofNonZeroValue': [
    overload('optional_ofNonZeroValue', '(V) -> optional_type<V>', (value: Value) =>
      isZero(value) ? none : new Optional(value),
    ),
  ],
  'optional.none': [overload('optional_none', '() -> optional_type<V>', () => none)],
  'optional.unwrap': [
    overload('optional_unwrap', '(list<optional_type<V>>) -> list<V>', unwrapAll),
  ],
  unwrapOpt: [overload('optional_unwrapOpt', 'list<optional_type<V>>.() -> list<V>', unwrapAll)],
  value: [
    overload('optional_value', 'optional_type<V>.() -> V', (optional: Value) => {
      if (!(optional instanceof Optional)) return noSuchOverload;
      return optional.value === undefined
        ? new Failure('optional.none() dereference')
        : optional.value;
    }),
  ],
  hasValue: [
    overload('optional_hasValue', 'optional_type<V>.() -> bool', (optional: Value) =>
      optional instanceof Optional ? optional.value !== undefined : noSuchOverload,
    ),
  ],
  or: [lazily('optional_or_optional', 'optional_type<V>.(optional_type<V>) -> optional_type<V>')],
  orValue: [lazily('optional_orValue_value', 'optional_type<V>.(V) -> V')],
  first: [
    overload('list_first', 'list<V>.() -> optional_type<V>', (list: List) => maybe(list.at(0))),
  ],
  last: [
    overload('list_last', 'list<V>.() -> optional_type<V>', (list: List) =>
      maybe(list.at(list.size - 1)),
    ),
  ],
  '_[_]': [
    overload(
      'optional_list_index_int',
      '(optional_type<list<V>>, int) -> optional_type<V>',
      within(maybeItemAt),
    ),
    overload(
      'optional_map_index_value',
      '(optional_type<map<K, V>>, K) -> optional_type<V>',
      within(maybeValueAt),
    ),
  ],
  '_[?_]': [
    overload('list_optindex_optional_int', '(list<V>, int) -> optional_type<V>', maybeItemAt),
    overload(
      'optional_list_optindex_optional_int',
      '(optional_type<list<V>>, int) -> optional_type<V>',
      within(maybeItemAt),
    ),
    overload('map_optindex_optional_value', '(map<K, V>, K) -> optional_type<V>', maybeValueAt),
    overload(
      'optional_map_optindex_optional_value',
      '(optional_type<map<K, V>>, K) -> optional_type<V>',
      within(maybeValueAt),
    ),
  ],
};

function unwrapAll(list: List): Result {
  const values: Value[] = [];
  for (const item of list)
    if (item instanceof Optional && item.value !== undefined) values.push(item.value);
  return new Items(values);
}
