// Types and combinators from which the per-overload cost estimators are built.
import { add, exactly, scale, type SizeRange } from './size-range.ts';
import type { Type } from '../checker/types.ts';

/** The estimate for one argument of a call. The receiver counts as the first argument. */
export interface ArgEstimate {
  readonly cost: SizeRange;
  readonly size: SizeRange;
  /** The size of each item, if the argument is a list. */
  readonly itemSize: SizeRange;
  /** The argument's value, if it is an integer literal. */
  readonly number: number | undefined;
  readonly type: Type;
}

export interface CallEstimate {
  /** The cost of the call, including its arguments. */
  readonly cost: SizeRange;
  readonly size?: SizeRange | undefined;
}

export interface CallArgs {
  readonly costs: readonly SizeRange[];
  readonly sizes: readonly SizeRange[];
  readonly args: readonly ArgEstimate[];
}

export type CallEstimator = (call: CallArgs) => CallEstimate;

/** The cost of reading one character or byte, as in cel-go. */
export const traversalCostFactor = 0.1;
export const one = exactly(1);
export const zero = exactly(0);
/** Returns the size or cost of the argument at `index`, where a receiver is 0, or zero if absent. */
export const rangeAt = (ranges: readonly SizeRange[], index: number): SizeRange =>
  ranges[index] ?? zero;

/** Builds an estimator from functions that map argument sizes to the cost and the result size. */
export const estimator =
  (
    callCost: (sizes: readonly SizeRange[]) => SizeRange,
    size?: (sizes: readonly SizeRange[]) => SizeRange,
  ): CallEstimator =>
  ({ costs, sizes }) => ({ cost: add(callCost(sizes), ...costs), size: size?.(sizes) });

/** The cost of reading the argument at `argIndex`, `passes` times. */
export const traversalCost =
  ({ passes = 1, argIndex = 0 } = {}) =>
  (sizes: readonly SizeRange[]): SizeRange =>
    scale(rangeAt(sizes, argIndex), passes * traversalCostFactor);
export const sameSize = (sizes: readonly SizeRange[]): SizeRange => rangeAt(sizes, 0);
export const sumOfSizes = (sizes: readonly SizeRange[]): SizeRange =>
  add(rangeAt(sizes, 0), rangeAt(sizes, 1));

export const fixedCost = (cost: number): CallEstimator => estimator(() => exactly(cost));
/** Builds table entries for a space-separated list of overload IDs. */
export const forOverloads = (
  ids: string,
  estimate: CallEstimator,
): readonly (readonly [string, CallEstimator])[] =>
  ids.split(' ').map((id) => [id, estimate] as const);
