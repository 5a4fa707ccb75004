// The type conversion functions and `size`.
import {
  overload,
  type Implementation,
  type Library,
  type Overload,
  type Result,
} from '../checker/declarations.js';
import { Failure } from '../interpreter/error-value.js';
import { look } from '../interpreter/frame.js';
import { typeOfValue } from '../interpreter/runtime-type-check.js';
import { int, intOverflow, isUint, uintOverflow } from '../interpreter/numbers.js';
import { shownDouble } from '../interpreter/value-to-string.js';
import { textSize } from '../interpreter/string-length.js';
import {
  nanosPerSecond,
  parseDuration,
  parseTimestamp,
  shownDuration,
  shownTimestamp,
  split,
  timestampAt,
} from '../interpreter/time-parsing.js';
import type { Duration } from '../interpreter/values.js';
import {
  type Dictionary,
  type List,
  type Timestamp,
  TypeValue,
  Uint,
  type Value,
} from '../interpreter/values.js';

const same = (value: Value): Result => value;
const uint = (value: bigint): Result => (isUint(value) ? new Uint(value) : uintOverflow);
/**
 * Excludes both ends of the int64 range, because a double there may have been rounded into range.
 */
const isWithinInt = (value: number): boolean => value > -(2 ** 63) && value < 2 ** 63;

const conversionError = (type: string, from = 'string'): Failure =>
  new Failure(`type conversion error from '${from}' to '${type}'`);

/** Includes leading zeros. The limit exists because parsing a million digits is slow. */
const digitsMax = 100;

/** Reports every parse failure, including overflow, as a conversion error. */
const orError = (value: Result, type: string): Result =>
  value instanceof Failure ? conversionError(type) : value;

const intOfText = (text: string): Result =>
  /^[+-]?\d+$/.test(text) && text.length <= digitsMax
    ? orError(int(BigInt(text.replace('+', ''))), 'int')
    : conversionError('int');
const uintOfText = (text: string): Result =>
  /^\d+$/.test(text) && text.length <= digitsMax
    ? orError(uint(BigInt(text)), 'uint')
    : conversionError('uint');
const doubleOfText = (text: string): Result => {
  const special = /^([+-]?)(?:inf|infinity)$/i.exec(text);
  if (special) return special[1] === '-' ? -Infinity : Infinity;
  if (/^nan$/i.test(text)) return NaN;
  return /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text)
    ? Number(text)
    : conversionError('double');
};
const booleans = new Map([
  ...['1', 't', 'T', 'TRUE', 'true', 'True'].map((text) => [text, true] as const),
  ...['0', 'f', 'F', 'FALSE', 'false', 'False'].map((text) => [text, false] as const),
]);

const fatal = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/**
 * The number of characters converted per unit of work. Conversions are charged as work because,
 * with a dynamically typed argument, they cost 1 regardless of length.
 */
const convertedPerLook = 200;

const bytesOfText = (text: string): Uint8Array => {
  look(text.length / convertedPerLook);
  return new TextEncoder().encode(text);
};

const textOfBytes = (bytes: Uint8Array): Result => {
  look(bytes.length / convertedPerLook);
  try {
    return fatal.decode(bytes);
  } catch {
    return new Failure('invalid UTF-8 in bytes, cannot convert to string');
  }
};

const to = (
  name: string,
  rows: readonly (readonly [type: string, id: string, run: Implementation])[],
): readonly Overload[] => rows.map(([type, id, run]) => overload(id, `(${type}) -> ${name}`, run));

const sizes: readonly (readonly [type: string, run: Implementation])[] = [
  ['bytes', (value: Uint8Array) => BigInt(value.length)],
  ['list<A>', (value: List) => BigInt(value.size)],
  ['map<A, B>', (value: Dictionary) => BigInt(value.size)],
  ['string', (value: string) => BigInt(textSize(value))],
];
const word = (type: string): string => type.replace(/<.*/, '');

export const conversions: Library = {
  size: sizes.flatMap(([type, run]) => [
    overload(`size_${word(type)}`, `(${type}) -> int`, run),
    overload(`${word(type)}_size`, `${type}.() -> int`, run),
  ]),
  type: [overload('type', '(A) -> type<A>', (value: Value) => new TypeValue(typeOfValue(value)))],
  dyn: [overload('to_dyn', '(A) -> dyn', same)],
  bool: to('bool', [
    ['bool', 'bool_to_bool', same],
    ['string', 'string_to_bool', (text: string) => booleans.get(text) ?? conversionError('bool')],
  ]),
  bytes: to('bytes', [
    ['bytes', 'bytes_to_bytes', same],
    ['string', 'string_to_bytes', bytesOfText],
  ]),
  double: to('double', [
    ['double', 'double_to_double', same],
    ['int', 'int64_to_double', (value: bigint) => Number(value)],
    ['string', 'string_to_double', doubleOfText],
    ['uint', 'uint64_to_double', ({ value }: Uint) => Number(value)],
  ]),
  duration: to('duration', [
    ['duration', 'duration_to_duration', same],
    // This overload is declared, but always fails.
    ['int', 'int64_to_duration', () => conversionError('google.protobuf.Duration', 'int')],
    [
      'string',
      'string_to_duration',
      (text: string) => orError(parseDuration(text), 'google.protobuf.Duration'),
    ],
  ]),
  int: to('int', [
    ['int', 'int64_to_int64', same],
    [
      'double',
      'double_to_int64',
      (value: number) => (isWithinInt(value) ? BigInt(Math.trunc(value)) : intOverflow),
    ],
    ['duration', 'duration_to_int64', ({ nanos }: Duration) => nanos],
    ['string', 'string_to_int64', intOfText],
    ['timestamp', 'timestamp_to_int64', ({ nanos }: Timestamp) => BigInt(split(nanos).seconds)],
    ['uint', 'uint64_to_int64', ({ value }: Uint) => int(value)],
  ]),
  string: to('string', [
    ['string', 'string_to_string', same],
    ['bool', 'bool_to_string', String],
    ['bytes', 'bytes_to_string', textOfBytes],
    ['double', 'double_to_string', shownDouble],
    ['duration', 'duration_to_string', shownDuration],
    ['int', 'int64_to_string', String],
    ['timestamp', 'timestamp_to_string', shownTimestamp],
    ['uint', 'uint64_to_string', ({ value }: Uint) => String(value)],
  ]),
  timestamp: to('timestamp', [
    ['timestamp', 'timestamp_to_timestamp', same],
    ['int', 'int64_to_timestamp', (seconds: bigint) => timestampAt(seconds * nanosPerSecond)],
    [
      'string',
      'string_to_timestamp',
      (text: string) => orError(parseTimestamp(text), 'google.protobuf.Timestamp'),
    ],
  ]),
  uint: to('uint', [
    ['uint', 'uint64_to_uint64', same],
    [
      'double',
      'double_to_uint64',
      (value: number) =>
        value >= 0 && value < 2 ** 64 ? new Uint(BigInt(Math.trunc(value))) : uintOverflow,
    ],
    ['int', 'int64_to_uint64', uint],
    ['string', 'string_to_uint64', uintOfText],
  ]),
};
