// The type conversion functions and `size`.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import {
  overload,
  type Implementation,
  type Library,
  type Overload,
  type CelResult,
} from '../checker/declarations.ts';
import {
  CelError,
  TypeValue,
  Uint,
  checkedInt,
  intOverflow,
  uintOverflow,
  type Duration,
  type CelMap,
  type CelList,
  type Timestamp,
  type CelValue,
  checkedUint,
} from '../interpreter/values.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { typeOfValue } from '../interpreter/runtime-type-check.ts';
import { doubleToString } from '../interpreter/value-to-string.ts';
import { codePointLength } from '../interpreter/string-length.ts';
import {
  nanosPerSecond,
  parseDuration,
  parseTimestamp,
  durationToString,
  timestampToString,
  splitNanos,
  checkedTimestamp,
} from '../interpreter/time-parsing.ts';

const identity = (value: CelValue): CelResult => value;
/**
 * Excludes both ends of the int64 range, because a double there may have been rounded into range.
 */
const isWithinInt = (value: number): boolean => value > -(2 ** 63) && value < 2 ** 63;

const conversionError = (type: string, from = 'string'): CelError =>
  new CelError(`type conversion error from '${from}' to '${type}'`);

/** Includes leading zeros. The limit exists because parsing a million digits is slow. */
const maxDigits = 100;

/** Reports every parse failure, including overflow, as a conversion error. */
const orError = (value: CelResult, type: string): CelResult =>
  value instanceof CelError ? conversionError(type) : value;

const stringToInt = (text: string): CelResult =>
  /^[+-]?\d+$/.test(text) && text.length <= maxDigits
    ? orError(checkedInt(BigInt(text.replace('+', ''))), 'int')
    : conversionError('int');
const stringToUint = (text: string): CelResult =>
  /^\d+$/.test(text) && text.length <= maxDigits
    ? orError(checkedUint(BigInt(text)), 'uint')
    : conversionError('uint');
const stringToDouble = (text: string): CelResult => {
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

const strictUtf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/**
 * The number of characters converted per unit of work. Conversions are charged as work because,
 * with a dynamically typed argument, they cost 1 regardless of length.
 */
const charsPerWorkUnit = 200;

const stringToBytes = (text: string): Uint8Array => {
  chargeTraversal(text.length / charsPerWorkUnit);
  return encodeUtf8(text);
};

const bytesToString = (bytes: Uint8Array): CelResult => {
  chargeTraversal(bytes.length / charsPerWorkUnit);
  try {
    return strictUtf8Decoder.decode(bytes);
  } catch {
    return new CelError('invalid UTF-8 in bytes, cannot convert to string');
  }
};

const conversionsTo = (
  name: string,
  entries: readonly (readonly [type: string, id: string, run: Implementation])[],
): readonly Overload[] =>
  entries.map(([type, id, run]) => overload(id, `(${type}) -> ${name}`, run));

const sizes: readonly (readonly [type: string, run: Implementation])[] = [
  ['bytes', (value: Uint8Array) => BigInt(value.length)],
  ['list<A>', (value: CelList) => BigInt(value.size)],
  ['map<A, B>', (value: CelMap) => BigInt(value.size)],
  ['string', (value: string) => BigInt(codePointLength(value))],
];
const baseTypeName = (type: string): string => type.replace(/<.*/, '');

export const conversionLibrary: Library = {
  size: sizes.flatMap(([type, run]) => [
    overload(`size_${baseTypeName(type)}`, `(${type}) -> int`, run),
    overload(`${baseTypeName(type)}_size`, `${type}.() -> int`, run),
  ]),
  type: [
    overload('type', '(A) -> type<A>', (value: CelValue) => new TypeValue(typeOfValue(value))),
  ],
  dyn: [overload('to_dyn', '(A) -> dyn', identity)],
  bool: conversionsTo('bool', [
    ['bool', 'bool_to_bool', identity],
    ['string', 'string_to_bool', (text: string) => booleans.get(text) ?? conversionError('bool')],
  ]),
  bytes: conversionsTo('bytes', [
    ['bytes', 'bytes_to_bytes', identity],
    ['string', 'string_to_bytes', stringToBytes],
  ]),
  double: conversionsTo('double', [
    ['double', 'double_to_double', identity],
    ['int', 'int64_to_double', (value: bigint) => Number(value)],
    ['string', 'string_to_double', stringToDouble],
    ['uint', 'uint64_to_double', ({ value }: Uint) => Number(value)],
  ]),
  duration: conversionsTo('duration', [
    ['duration', 'duration_to_duration', identity],
    // This overload is declared, but always fails.
    ['int', 'int64_to_duration', () => conversionError('google.protobuf.Duration', 'int')],
    [
      'string',
      'string_to_duration',
      (text: string) => orError(parseDuration(text), 'google.protobuf.Duration'),
    ],
  ]),
  int: conversionsTo('int', [
    ['int', 'int64_to_int64', identity],
    [
      'double',
      'double_to_int64',
      (value: number) => (isWithinInt(value) ? BigInt(Math.trunc(value)) : intOverflow),
    ],
    ['duration', 'duration_to_int64', ({ nanos }: Duration) => nanos],
    ['string', 'string_to_int64', stringToInt],
    [
      'timestamp',
      'timestamp_to_int64',
      ({ nanos }: Timestamp) => BigInt(splitNanos(nanos).seconds),
    ],
    ['uint', 'uint64_to_int64', ({ value }: Uint) => checkedInt(value)],
  ]),
  string: conversionsTo('string', [
    ['string', 'string_to_string', identity],
    ['bool', 'bool_to_string', String],
    ['bytes', 'bytes_to_string', bytesToString],
    ['double', 'double_to_string', doubleToString],
    ['duration', 'duration_to_string', durationToString],
    ['int', 'int64_to_string', String],
    ['timestamp', 'timestamp_to_string', timestampToString],
    ['uint', 'uint64_to_string', ({ value }: Uint) => String(value)],
  ]),
  timestamp: conversionsTo('timestamp', [
    ['timestamp', 'timestamp_to_timestamp', identity],
    ['int', 'int64_to_timestamp', (seconds: bigint) => checkedTimestamp(seconds * nanosPerSecond)],
    [
      'string',
      'string_to_timestamp',
      (text: string) => orError(parseTimestamp(text), 'google.protobuf.Timestamp'),
    ],
  ]),
  uint: conversionsTo('uint', [
    ['uint', 'uint64_to_uint64', identity],
    [
      'double',
      'double_to_uint64',
      (value: number) =>
        value >= 0 && value < 2 ** 64 ? new Uint(BigInt(Math.trunc(value))) : uintOverflow,
    ],
    ['int', 'int64_to_uint64', checkedUint],
    ['string', 'string_to_uint64', stringToUint],
  ]),
};
