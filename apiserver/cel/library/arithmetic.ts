// The arithmetic, concatenation, logical, comparison and membership operators.
import { overload, type Library, type Overload, type Result } from '../checker/declarations.js';
import { join } from '../interpreter/collections.js';
import { compare, equal, type Ordered } from '../interpreter/equality.js';
import { Failure } from '../interpreter/error-value.js';
import { look } from '../interpreter/frame.js';
import { int, isUint, uintOverflow } from '../interpreter/numbers.js';
import { durationOf, timestampAt } from '../interpreter/time-parsing.js';
import {
  type Dictionary,
  type Duration,
  type List,
  type Timestamp,
  Uint,
  type Value,
} from '../interpreter/values.js';

const uint = (value: bigint): Result => (isUint(value) ? new Uint(value) : uintOverflow);

type Whole = (a: bigint, b: bigint) => bigint;

const ofInts = (id: string, run: Whole): Overload =>
  overload(`${id}_int64`, '(int, int) -> int', (a: bigint, b: bigint) => int(run(a, b)));
const ofUints = (id: string, run: Whole): Overload =>
  overload(`${id}_uint64`, '(uint, uint) -> uint', (a: Uint, b: Uint) =>
    uint(run(a.value, b.value)),
  );
const ofDoubles = (id: string, run: (a: number, b: number) => number): Overload =>
  overload(`${id}_double`, '(double, double) -> double', run);

const dividing =
  (message: string, run: Whole) =>
  (a: bigint, b: bigint): bigint | Failure =>
    b === 0n ? new Failure(message) : run(a, b);

const divide = dividing('division by zero', (a, b) => a / b);
const modulo = dividing('modulus by zero', (a, b) => a % b);
const checked = (value: bigint | Failure, check: (value: bigint) => Result): Result =>
  value instanceof Failure ? value : check(value);

const whole = (
  id: string,
  run: (a: bigint, b: bigint) => bigint | Failure,
): readonly Overload[] => [
  overload(`${id}_int64`, '(int, int) -> int', (a: bigint, b: bigint) => checked(run(a, b), int)),
  overload(`${id}_uint64`, '(uint, uint) -> uint', (a: Uint, b: Uint) =>
    checked(run(a.value, b.value), uint),
  ),
];

const ordered = ['bool', 'int', 'uint', 'double', 'string', 'bytes', 'timestamp', 'duration'];
const idNames: Readonly<Record<string, string>> = { int: 'int64', uint: 'uint64' };
const idName = (type: string): string => idNames[type] ?? type;
const numbers = ['int', 'uint', 'double'];

function comparison(id: string, holds: (order: number) => boolean): readonly Overload[] {
  const run = (a: Ordered, b: Ordered): boolean => {
    const order = compare(a, b);
    return order !== undefined && holds(order);
  };
  const mixed = numbers.flatMap((first) =>
    numbers
      .filter((second) => second !== first)
      .map((second) =>
        overload(`${id}_${idName(first)}_${idName(second)}`, `(${first}, ${second}) -> bool`, run),
      ),
  );
  return [
    ...ordered.map((type) => overload(`${id}_${idName(type)}`, `(${type}, ${type}) -> bool`, run)),
    ...mixed,
  ];
}

/** The number of list items that `in` can compare in one unit of traversal work. */
const comparedPerLook = 16;

const isIn = (value: Value, list: List): Result => {
  look(list.size / comparedPerLook);
  for (const item of list) if (equal(value, item)) return true;
  return false;
};

const hasKey = (key: Value, map: Dictionary): Result => {
  const found = map.get(key);
  return found instanceof Failure ? found : found !== undefined;
};

const bothBytes = (a: Uint8Array, b: Uint8Array): Uint8Array =>
  new Uint8Array(Buffer.concat([a, b]));

/** Declares an overload for the type checker. The interpreter implements it directly. */
const lazily = (id: string, text: string): Overload => overload(id, text, () => null);

export const operators: Library = {
  'cel.@mapInsert': [
    lazily('@mapInsert_map_key_value', '(map<K, V>, K, V) -> map<K, V>'),
    lazily('@mapInsert_map_map', '(map<K, V>, map<K, V>) -> map<K, V>'),
  ],
  '_?_:_': [lazily('conditional', '(bool, A, A) -> A')],
  '_&&_': [lazily('logical_and', '(bool, bool) -> bool')],
  '_||_': [lazily('logical_or', '(bool, bool) -> bool')],
  '@not_strictly_false': [lazily('not_strictly_false', '(bool) -> bool')],
  '!_': [overload('logical_not', '(bool) -> bool', (value: boolean) => !value)],
  '_==_': [overload('equals', '(A, A) -> bool', equal)],
  '_!=_': [overload('not_equals', '(A, A) -> bool', (a: Value, b: Value) => !equal(a, b))],
  '_<_': comparison('less', (order) => order < 0),
  '_<=_': comparison('less_equals', (order) => order <= 0),
  '_>_': comparison('greater', (order) => order > 0),
  '_>=_': comparison('greater_equals', (order) => order >= 0),
  '_+_': [
    overload('add_bytes', '(bytes, bytes) -> bytes', bothBytes),
    ofDoubles('add', (a, b) => a + b),
    overload(
      'add_duration_duration',
      '(duration, duration) -> duration',
      (a: Duration, b: Duration) => durationOf(a.nanos + b.nanos),
    ),
    overload(
      'add_duration_timestamp',
      '(duration, timestamp) -> timestamp',
      (a: Duration, b: Timestamp) => timestampAt(a.nanos + b.nanos, b.minutesEast),
    ),
    overload(
      'add_timestamp_duration',
      '(timestamp, duration) -> timestamp',
      (a: Timestamp, b: Duration) => timestampAt(a.nanos + b.nanos, a.minutesEast),
    ),
    ofInts('add', (a, b) => a + b),
    overload('add_list', '(list<A>, list<A>) -> list<A>', join),
    overload('add_string', '(string, string) -> string', (a: string, b: string) => a + b),
    ofUints('add', (a, b) => a + b),
  ],
  '_-_': [
    ofDoubles('subtract', (a, b) => a - b),
    overload(
      'subtract_duration_duration',
      '(duration, duration) -> duration',
      (a: Duration, b: Duration) => durationOf(a.nanos - b.nanos),
    ),
    ofInts('subtract', (a, b) => a - b),
    overload(
      'subtract_timestamp_duration',
      '(timestamp, duration) -> timestamp',
      (a: Timestamp, b: Duration) => timestampAt(a.nanos - b.nanos, a.minutesEast),
    ),
    overload(
      'subtract_timestamp_timestamp',
      '(timestamp, timestamp) -> duration',
      (a: Timestamp, b: Timestamp) => durationOf(a.nanos - b.nanos),
    ),
    ofUints('subtract', (a, b) => a - b),
  ],
  '_*_': [
    ofDoubles('multiply', (a, b) => a * b),
    ofInts('multiply', (a, b) => a * b),
    ofUints('multiply', (a, b) => a * b),
  ],
  '_/_': [ofDoubles('divide', (a, b) => a / b), ...whole('divide', divide)],
  '_%_': whole('modulo', modulo),
  '-_': [
    overload('negate_double', '(double) -> double', (a: number) => -a),
    overload('negate_int64', '(int) -> int', (a: bigint) => int(-a)),
  ],
  '@in': [
    overload('in_list', '(A, list<A>) -> bool', isIn),
    overload('in_map', '(A, map<A, B>) -> bool', hasKey),
  ],
};
