// Types and combinators from which the per-overload cost estimators are built.
import { add, exactly, scale, type Range } from './size-range.js';
import type { Type } from '../checker/types.js';

/** The estimate for one argument of a call. The receiver counts as the first argument. */
export interface Given {
  readonly cost: Range;
  readonly size: Range;
  /** The size of each item, if the argument is a list. */
  readonly itemSize: Range;
  /** The argument's value, if it is an integer literal. */
  readonly number: number | undefined;
  readonly type: Type;
}

export interface CallEstimate {
  /** The cost of the call, including its arguments. */
  readonly cost: Range;
  /** The size of the result. */
  readonly size?: Range | undefined;
}

export interface Asked {
  readonly costs: readonly Range[];
  readonly sizes: readonly Range[];
  readonly given: readonly Given[];
}

export type Estimate = (asked: Asked) => CallEstimate;

export const perCharacter = 0.1;
export const one = exactly(1);
export const none = exactly(0);
export const at = (ranges: readonly Range[], index: number): Range => ranges[index] ?? none;

export const costing =
  (own: (sizes: readonly Range[]) => Range, size?: (sizes: readonly Range[]) => Range): Estimate =>
  ({ costs, sizes }) => ({ cost: add(own(sizes), ...costs), size: size?.(sizes) });

export const traversal =
  (factor = 1, index = 0) =>
  (sizes: readonly Range[]): Range =>
    scale(at(sizes, index), factor * perCharacter);
export const sameSize = (sizes: readonly Range[]): Range => at(sizes, 0);
export const sum = (sizes: readonly Range[]): Range => add(at(sizes, 0), at(sizes, 1));

export const fixed = (cost: number): Estimate => costing(() => exactly(cost));
export const rows = (ids: string, estimate: Estimate): readonly (readonly [string, Estimate])[] =>
  ids.split(' ').map((id) => [id, estimate] as const);
