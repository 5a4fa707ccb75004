// Range checks for 64-bit integers. `bigint` is unbounded, so every result must be checked.
import { CelError } from './error-value.js';

export const minInt64 = -(2n ** 63n);
export const maxInt64 = 2n ** 63n - 1n;
export const maxUint64 = 2n ** 64n - 1n;

const intOverflow = new CelError('integer overflow');
const uintOverflow = new CelError('unsigned integer overflow');

export const checkedInt = (value: bigint): bigint | CelError =>
  value > maxInt64 || value < minInt64 ? intOverflow : value;

export const isUint = (value: bigint): boolean => value >= 0n && value <= maxUint64;

export { intOverflow, uintOverflow };
