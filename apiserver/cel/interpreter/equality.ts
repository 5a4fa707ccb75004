// CEL equality and ordering. Numbers compare by value across int, uint and double; other values of
// different types are never equal.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { runtimeTypeName } from '../checker/types.ts';
import {
  CelError,
  CelMap,
  Duration,
  OpaqueValue,
  CelList,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type CelValue,
} from './values.ts';
import { chargeTraversal } from './frame.ts';
import { charsPerWorkUnit, isLatin1 } from './string-length.ts';

/** The number of characters that V8 compares natively per unit of work. */
const comparedCharsPerWorkUnit = 2000;
/** The number of elements per unit of work. Smaller lists and maps are charged nothing extra. */
const elementsPerWorkUnit = 8;

export function celEquals(first: CelValue, second: CelValue): boolean {
  if (typeof first === 'string' && first.length > comparedCharsPerWorkUnit)
    chargeTraversal(first.length / comparedCharsPerWorkUnit);
  if (first === second) return true;
  if (typeof first === 'object' && first !== null) return areEqualObjects(first, second);
  // After `===`, a primitive can only equal a number of another type.
  if (second instanceof Uint) return celEquals(second, first);
  return (
    isNumber(first) &&
    isNumber(second) &&
    Number(first) === Number(second) &&
    typeof first !== typeof second
  );
}

const isNumber = (value: CelValue): value is bigint | number =>
  typeof value === 'bigint' || typeof value === 'number';

function areEqualObjects(
  first: Exclude<CelValue, null | boolean | bigint | number | string>,
  second: CelValue,
): boolean {
  chargeTraversal();
  if (first instanceof Uint)
    return celEquals(first.value, second instanceof Uint ? second.value : second);
  if (first instanceof CelList) return second instanceof CelList && areEqualLists(first, second);
  if (first instanceof CelMap) return second instanceof CelMap && areEqualMaps(first, second);
  if (first instanceof Uint8Array)
    return second instanceof Uint8Array && Buffer.compare(first, second) === 0;
  if (first instanceof Timestamp)
    return second instanceof Timestamp && first.nanos === second.nanos;
  if (first instanceof Duration) return second instanceof Duration && first.nanos === second.nanos;
  if (first instanceof TypeValue)
    return (
      second instanceof TypeValue && runtimeTypeName(first.type) === runtimeTypeName(second.type)
    );
  if (first instanceof Optional)
    return second instanceof Optional && areEqualOptionals(first, second);
  return second instanceof OpaqueValue && first.equals(second);
}

function areEqualLists(first: CelList, second: CelList): boolean {
  if (first.customEquals) return first.customEquals(second);
  if (first.size !== second.size) return false;
  chargeTraversal(Math.floor(first.size / elementsPerWorkUnit));
  for (let index = 0; index < first.size; index++) {
    const [left, right] = [first.at(index), second.at(index)];
    if (left === undefined || right === undefined || !celEquals(left, right)) return false;
  }
  return true;
}

function areEqualMaps(first: CelMap, second: CelMap): boolean {
  if (first.size !== second.size || first.hasSameUnknownFields?.(second) === false) return false;
  chargeTraversal(Math.floor(first.size / elementsPerWorkUnit));
  for (const key of first.keys()) {
    const [left, right] = [first.get(key), second.get(key)];
    if (left === undefined || left instanceof CelError) return false;
    if (right === undefined || right instanceof CelError || !celEquals(left, right)) return false;
  }
  return true;
}

const areEqualOptionals = ({ value: first }: Optional, { value: second }: Optional): boolean =>
  first === undefined || second === undefined ? first === second : celEquals(first, second);

export type Ordered = boolean | bigint | number | string | Uint | Uint8Array | Timestamp | Duration;

/** Compares two values of the same type, or two numbers. Returns undefined if either is NaN. */
export function celCompare(first: Ordered, second: Ordered): number | undefined {
  const [left, right] = [unwrap(first), unwrap(second)];
  if (typeof left === 'string' && typeof right === 'string') return compareStrings(left, right);
  if (left instanceof Uint8Array && right instanceof Uint8Array) return Buffer.compare(left, right);
  // An integer and a double are compared as doubles, as in Go.
  const [a, b] = typeof left === typeof right ? [left, right] : [Number(left), Number(right)];
  if (a < b) return -1;
  if (a > b) return 1;
  return a === b ? 0 : undefined;
}

const unwrap = (value: Ordered): boolean | bigint | number | string | Uint8Array => {
  if (value instanceof Uint) return value.value;
  return value instanceof Timestamp || value instanceof Duration ? value.nanos : value;
};

const maxShortStringLength = 100;

/** Compares strings by code point. JavaScript compares UTF-16 code units. */
function compareStrings(first: string, second: string): number {
  const length = Math.min(first.length, second.length);
  if (length > maxShortStringLength) {
    chargeTraversal(length / comparedCharsPerWorkUnit);
    // If either string is Latin-1, code unit order equals code point order.
    if (isLatin1(first) || isLatin1(second)) return compareAscending(first, second);
    chargeTraversal(length / charsPerWorkUnit);
  }
  for (let index = 0; index < length; index++) {
    const [left, right] = [first.charCodeAt(index), second.charCodeAt(index)];
    if (left === right) continue;
    const [leftIsSurrogate, rightIsSurrogate] = [isSurrogate(left), isSurrogate(right)];
    if (leftIsSurrogate !== rightIsSurrogate) return leftIsSurrogate ? 1 : -1;
    return left < right ? -1 : 1;
  }
  return first.length - second.length;
}

const isSurrogate = (unit: number): boolean => unit >= 0xd800 && unit <= 0xdfff;
