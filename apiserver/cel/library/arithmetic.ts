// The arithmetic, concatenation, logical, comparison and membership operators.
import {
  overload,
  type Library,
  type Overload,
  type CelResult,
  declareOnly,
} from '../checker/declarations.ts';
import { concatLists } from '../interpreter/collections.ts';
import { celCompare, celEquals, type Ordered } from '../interpreter/equality.ts';
import {
  CelError,
  type Uint,
  checkedInt,
  type CelMap,
  type Duration,
  type CelList,
  type Timestamp,
  type CelValue,
  checkedUint,
} from '../interpreter/values.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { checkedDuration, checkedTimestamp } from '../interpreter/time-parsing.ts';

type IntegerOp = (a: bigint, b: bigint) => bigint;

const intOverload = (id: string, run: IntegerOp): Overload =>
  overload(`${id}_int64`, '(int, int) -> int', (a: bigint, b: bigint) => checkedInt(run(a, b)));
const uintOverload = (id: string, run: IntegerOp): Overload =>
  overload(`${id}_uint64`, '(uint, uint) -> uint', (a: Uint, b: Uint) =>
    checkedUint(run(a.value, b.value)),
  );
const doubleOverload = (id: string, run: (a: number, b: number) => number): Overload =>
  overload(`${id}_double`, '(double, double) -> double', run);

const divisionOverloads = (id: string, byZero: string, run: IntegerOp): readonly Overload[] => [
  overload(`${id}_int64`, '(int, int) -> int', (a: bigint, b: bigint) =>
    b === 0n ? new CelError(byZero) : checkedInt(run(a, b)),
  ),
  overload(`${id}_uint64`, '(uint, uint) -> uint', (a: Uint, b: Uint) =>
    b.value === 0n ? new CelError(byZero) : checkedUint(run(a.value, b.value)),
  ),
];

const ordered = ['bool', 'int', 'uint', 'double', 'string', 'bytes', 'timestamp', 'duration'];
const idNames: Readonly<Record<string, string>> = { int: 'int64', uint: 'uint64' };
const idName = (type: string): string => idNames[type] ?? type;
const numbers = ['int', 'uint', 'double'];

function comparison(id: string, holds: (order: number) => boolean): readonly Overload[] {
  const run = (a: Ordered, b: Ordered): boolean => {
    const order = celCompare(a, b);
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
const comparisonsPerWorkUnit = 16;

const isIn = (value: CelValue, list: CelList): CelResult => {
  chargeTraversal(list.size / comparisonsPerWorkUnit);
  for (const item of list) if (celEquals(value, item)) return true;
  return false;
};

const hasKey = (key: CelValue, map: CelMap): CelResult => {
  const found = map.get(key);
  return found instanceof CelError ? found : found !== undefined;
};

const concatBytes = (a: Uint8Array, b: Uint8Array): Uint8Array =>
  new Uint8Array(Buffer.concat([a, b]));

export const operatorLibrary: Library = {
  'cel.@mapInsert': [
    declareOnly('@mapInsert_map_key_value', '(map<K, V>, K, V) -> map<K, V>'),
    declareOnly('@mapInsert_map_map', '(map<K, V>, map<K, V>) -> map<K, V>'),
  ],
  '_?_:_': [declareOnly('conditional', '(bool, A, A) -> A')],
  '_&&_': [declareOnly('logical_and', '(bool, bool) -> bool')],
  '_||_': [declareOnly('logical_or', '(bool, bool) -> bool')],
  '@not_strictly_false': [declareOnly('not_strictly_false', '(bool) -> bool')],
  '!_': [overload('logical_not', '(bool) -> bool', (value: boolean) => !value)],
  '_==_': [overload('equals', '(A, A) -> bool', celEquals)],
  '_!=_': [
    overload('not_equals', '(A, A) -> bool', (a: CelValue, b: CelValue) => !celEquals(a, b)),
  ],
  '_<_': comparison('less', (order) => order < 0),
  '_<=_': comparison('less_equals', (order) => order <= 0),
  '_>_': comparison('greater', (order) => order > 0),
  '_>=_': comparison('greater_equals', (order) => order >= 0),
  '_+_': [
    overload('add_bytes', '(bytes, bytes) -> bytes', concatBytes),
    doubleOverload('add', (a, b) => a + b),
    overload(
      'add_duration_duration',
      '(duration, duration) -> duration',
      (a: Duration, b: Duration) => checkedDuration(a.nanos + b.nanos),
    ),
    overload(
      'add_duration_timestamp',
      '(duration, timestamp) -> timestamp',
      (a: Duration, b: Timestamp) => checkedTimestamp(a.nanos + b.nanos, b.minutesEast),
    ),
    overload(
      'add_timestamp_duration',
      '(timestamp, duration) -> timestamp',
      (a: Timestamp, b: Duration) => checkedTimestamp(a.nanos + b.nanos, a.minutesEast),
    ),
    intOverload('add', (a, b) => a + b),
    overload('add_list', '(list<A>, list<A>) -> list<A>', concatLists),
    overload('add_string', '(string, string) -> string', (a: string, b: string) => a + b),
    uintOverload('add', (a, b) => a + b),
  ],
  '_-_': [
    doubleOverload('subtract', (a, b) => a - b),
    overload(
      'subtract_duration_duration',
      '(duration, duration) -> duration',
      (a: Duration, b: Duration) => checkedDuration(a.nanos - b.nanos),
    ),
    intOverload('subtract', (a, b) => a - b),
    overload(
      'subtract_timestamp_duration',
      '(timestamp, duration) -> timestamp',
      (a: Timestamp, b: Duration) => checkedTimestamp(a.nanos - b.nanos, a.minutesEast),
    ),
    overload(
      'subtract_timestamp_timestamp',
      '(timestamp, timestamp) -> duration',
      (a: Timestamp, b: Timestamp) => checkedDuration(a.nanos - b.nanos),
    ),
    uintOverload('subtract', (a, b) => a - b),
  ],
  '_*_': [
    doubleOverload('multiply', (a, b) => a * b),
    intOverload('multiply', (a, b) => a * b),
    uintOverload('multiply', (a, b) => a * b),
  ],
  '_/_': [
    doubleOverload('divide', (a, b) => a / b),
    ...divisionOverloads('divide', 'division by zero', (a, b) => a / b),
  ],
  '_%_': divisionOverloads('modulo', 'modulus by zero', (a, b) => a % b),
  '-_': [
    overload('negate_double', '(double) -> double', (a: number) => -a),
    overload('negate_int64', '(int) -> int', (a: bigint) => checkedInt(-a)),
  ],
  '@in': [
    overload('in_list', '(A, list<A>) -> bool', isIn),
    overload('in_map', '(A, map<A, B>) -> bool', hasKey),
  ],
};
