// The index operators for lists and maps, and the library of optional values.
import { overload, type Library, type CelResult, declareOnly } from '../checker/declarations.ts';
import { ArrayList } from '../interpreter/collections.ts';
import {
  CelError,
  noSuchKey,
  noSuchOverload,
  CelMap,
  Duration,
  CelList,
  optionalNone,
  Optional,
  Timestamp,
  Uint,
  type CelValue,
} from '../interpreter/values.ts';
import { valueToString } from '../interpreter/value-to-string.ts';

/** Converts an int, uint or integral double to an index. Returns undefined for other values. */
export function toListIndex(value: CelValue): number | undefined {
  const plain = value instanceof Uint ? value.value : value;
  if (typeof plain === 'bigint') return Number(plain);
  return typeof plain === 'number' && Number.isInteger(plain) ? plain : undefined;
}

function itemAt(list: CelList, key: CelValue): CelResult {
  const index = toListIndex(key);
  if (index === undefined) return new CelError(`unsupported index value: ${valueToString(key)}`);
  const item = list.at(index);
  return item === undefined ? new CelError(`index out of bounds: ${index}`) : item;
}

const valueAt = (map: CelMap, key: CelValue): CelResult => {
  const found = map.get(key);
  return found === undefined ? noSuchKey(valueToString(key)) : found;
};

const toOptional = (found: CelResult | undefined): CelResult =>
  found instanceof CelError ? found : found === undefined ? optionalNone : new Optional(found);

const optionalItemAt = (list: CelList, key: CelValue): CelResult => {
  const index = toListIndex(key);
  return toOptional(index === undefined ? undefined : list.at(index));
};

/** Lifts a lookup to an optional container, which may be empty. */
const throughOptional =
  (find: (container: never, key: CelValue) => CelResult) =>
  ({ value }: Optional, key: CelValue): CelResult => {
    if (value === undefined) return optionalNone;
    if (!(value instanceof CelList) && !(value instanceof CelMap)) return noSuchOverload;
    // Safe because the type checker matched the container type.
    const found = find(value as never, key);
    return found instanceof Optional || found instanceof CelError ? found : new Optional(found);
  };

const optionalValueAt = (map: CelMap, key: CelValue): CelResult => toOptional(map.get(key));

/** 0001-01-01T00:00:00Z, the zero value of Go's time.Time. */
const zeroTimeNanos = -62_135_596_800_000_000_000n;

const isZero = (value: CelValue): boolean => {
  if (value === null || value === false || value === '' || value === 0n || value === 0) return true;
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Uint8Array) return value.length === 0;
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === zeroTimeNanos;
  return (value instanceof CelList || value instanceof CelMap) && value.size === 0;
};

export const indexLibrary: Library = {
  '_[_]': [
    overload('index_list', '(list<A>, int) -> A', itemAt),
    overload('index_map', '(map<A, B>, A) -> B', valueAt),
  ],
};

export const optionalLibrary: Library = {
  'optional.of': [
    overload('optional_of', '(V) -> optional_type<V>', (value: CelValue) => new Optional(value)),
  ],
  'optional.ofNonZeroValue': [
    overload('optional_ofNonZeroValue', '(V) -> optional_type<V>', (value: CelValue) =>
      isZero(value) ? optionalNone : new Optional(value),
    ),
  ],
  'optional.none': [overload('optional_none', '() -> optional_type<V>', () => optionalNone)],
  'optional.unwrap': [
    overload('optional_unwrap', '(list<optional_type<V>>) -> list<V>', unwrapAll),
  ],
  unwrapOpt: [overload('optional_unwrapOpt', 'list<optional_type<V>>.() -> list<V>', unwrapAll)],
  value: [
    overload('optional_value', 'optional_type<V>.() -> V', (optional: CelValue) => {
      if (!(optional instanceof Optional)) return noSuchOverload;
      return optional.value === undefined
        ? new CelError('optional.none() dereference')
        : optional.value;
    }),
  ],
  hasValue: [
    overload('optional_hasValue', 'optional_type<V>.() -> bool', (optional: CelValue) =>
      optional instanceof Optional ? optional.value !== undefined : noSuchOverload,
    ),
  ],
  or: [
    declareOnly('optional_or_optional', 'optional_type<V>.(optional_type<V>) -> optional_type<V>'),
  ],
  orValue: [declareOnly('optional_orValue_value', 'optional_type<V>.(V) -> V')],
  first: [
    overload('list_first', 'list<V>.() -> optional_type<V>', (list: CelList) =>
      toOptional(list.at(0)),
    ),
  ],
  last: [
    overload('list_last', 'list<V>.() -> optional_type<V>', (list: CelList) =>
      toOptional(list.at(list.size - 1)),
    ),
  ],
  '_[_]': [
    overload(
      'optional_list_index_int',
      '(optional_type<list<V>>, int) -> optional_type<V>',
      throughOptional(optionalItemAt),
    ),
    overload(
      'optional_map_index_value',
      '(optional_type<map<K, V>>, K) -> optional_type<V>',
      throughOptional(optionalValueAt),
    ),
  ],
  '_[?_]': [
    overload('list_optindex_optional_int', '(list<V>, int) -> optional_type<V>', optionalItemAt),
    overload(
      'optional_list_optindex_optional_int',
      '(optional_type<list<V>>, int) -> optional_type<V>',
      throughOptional(optionalItemAt),
    ),
    overload('map_optindex_optional_value', '(map<K, V>, K) -> optional_type<V>', optionalValueAt),
    overload(
      'optional_map_optindex_optional_value',
      '(optional_type<map<K, V>>, K) -> optional_type<V>',
      throughOptional(optionalValueAt),
    ),
  ],
};

function unwrapAll(list: CelList): CelResult {
  const values: CelValue[] = [];
  for (const item of list)
    if (item instanceof Optional && item.value !== undefined) values.push(item.value);
  return new ArrayList(values);
}
