// CEL equality and ordering. Numbers compare by value across int, uint and double; other values of
// different types are never equal.
import { runtimeName } from '../checker/types.js';
import { Failure } from './error-value.js';
import { look } from './frame.js';
import { charactersPerLook, isNarrow } from './string-length.js';
import {
  Dictionary,
  Duration,
  Foreign,
  List,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from './values.js';

/** The number of characters that V8 compares natively per unit of work. */
const comparedPerLook = 2000;
/** The number of elements per unit of work. Smaller lists and maps are charged nothing extra. */
const membersPerLook = 8;

export function equal(first: Value, second: Value): boolean {
  if (typeof first === 'string' && first.length > comparedPerLook)
    look(first.length / comparedPerLook);
  if (first === second) return true;
  if (typeof first === 'object' && first !== null) return areEqualObjects(first, second);
  if (second instanceof Uint) return equal(second, first);
  return (
    isNumber(first) &&
    isNumber(second) &&
    Number(first) === Number(second) &&
    typeof first !== typeof second
  );
}

const isNumber = (value: Value): value is bigint | number =>
  typeof value === 'bigint' || typeof value === 'number';

function areEqualObjects(
  first: Exclude<Value, null | boolean | bigint | number | string>,
  second: Value,
): boolean {
  look();
  if (first instanceof Uint)
    return equal(first.value, second instanceof Uint ? second.value : second);
  if (first instanceof List) return second instanceof List && areEqualLists(first, second);
  if (first instanceof Dictionary)
    return second instanceof Dictionary && areEqualMaps(first, second);
  if (first instanceof Uint8Array)
    return second instanceof Uint8Array && Buffer.compare(first, second) === 0;
  if (first instanceof Timestamp)
    return second instanceof Timestamp && first.nanos === second.nanos;
  if (first instanceof Duration) return second instanceof Duration && first.nanos === second.nanos;
  if (first instanceof TypeValue)
    return second instanceof TypeValue && runtimeName(first.type) === runtimeName(second.type);
  if (first instanceof Optional)
    return second instanceof Optional && areEqualOptions(first, second);
  return second instanceof Foreign && first.equals(second);
}

function areEqualLists(first: List, second: List): boolean {
  if (first.isSame) return first.isSame(second);
  if (first.size !== second.size) return false;
  look(Math.floor(first.size / membersPerLook));
  for (let index = 0; index < first.size; index++) {
    const [left, right] = [first.at(index), second.at(index)];
    if (left === undefined || right === undefined || !equal(left, right)) return false;
  }
  return true;
}

function areEqualMaps(first: Dictionary, second: Dictionary): boolean {
  if (first.size !== second.size || first.hasSameRest?.(second) === false) return false;
  look(Math.floor(first.size / membersPerLook));
  for (const key of first.keys()) {
    const [left, right] = [first.get(key), second.get(key)];
    if (left === undefined || left instanceof Failure) return false;
    if (right === undefined || right instanceof Failure || !equal(left, right)) return false;
  }
  return true;
}

const areEqualOptions = ({ value: first }: Optional, { value: second }: Optional): boolean =>
  first === undefined || second === undefined ? first === second : equal(first, second);

export type Ordered = boolean | bigint | number | string | Uint | Uint8Array | Timestamp | Duration;

/** Compares two values of the same type, or two numbers. Returns undefined if either is NaN. */
export function compare(first: Ordered, second: Ordered): number | undefined {
  const [left, right] = [plain(first), plain(second)];
  if (typeof left === 'string' && typeof right === 'string') return compareTexts(left, right);
  if (left instanceof Uint8Array && right instanceof Uint8Array) return Buffer.compare(left, right);
  // An integer and a double are compared as doubles, as in Go.
  const [a, b] = typeof left === typeof right ? [left, right] : [Number(left), Number(right)];
  if (a < b) return -1;
  if (a > b) return 1;
  return a === b ? 0 : undefined;
}

const plain = (value: Ordered): boolean | bigint | number | string | Uint8Array => {
  if (value instanceof Uint) return value.value;
  return value instanceof Timestamp || value instanceof Duration ? value.nanos : value;
};

const shortText = 100;

/** Compares strings by code point. JavaScript compares UTF-16 code units. */
function compareTexts(first: string, second: string): number {
  const length = Math.min(first.length, second.length);
  if (length > shortText) {
    look(length / comparedPerLook);
    // If either string is Latin-1, code unit order equals code point order.
    if (isNarrow(first) || isNarrow(second)) return first < second ? -1 : first > second ? 1 : 0;
    look(length / charactersPerLook);
  }
  for (let index = 0; index < length; index++) {
    const [left, right] = [first.charCodeAt(index), second.charCodeAt(index)];
    if (left === right) continue;
    const [leftIsHalf, rightIsHalf] = [isSurrogate(left), isSurrogate(right)];
    if (leftIsHalf !== rightIsHalf) return leftIsHalf ? 1 : -1;
    return left < right ? -1 : 1;
  }
  return first.length - second.length;
}

const isSurrogate = (unit: number): boolean => unit >= 0xd800 && unit <= 0xdfff;
