// Range checks for 64-bit integers. `bigint` is unbounded, so every result must be checked.
import { Failure } from './error-value.js';

export const intMin = -(2n ** 63n);
export const intMax = 2n ** 63n - 1n;
export const uintMax = 2n ** 64n - 1n;

const intOverflow = new Failure('integer overflow');
const uintOverflow = new Failure('unsigned integer overflow');

export const int = (value: bigint): bigint | Failure =>
  value > intMax || value < intMin ? intOverflow : value;

export const isUint = (value: bigint): boolean => value >= 0n && value <= uintMax;

export { intOverflow, uintOverflow };
