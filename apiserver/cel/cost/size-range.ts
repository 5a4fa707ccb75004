// Interval arithmetic for size and cost estimates.
export interface SizeRange {
  readonly min: number;
  readonly max: number;
}

export const exactly = (value: number): SizeRange => ({ min: value, max: value });
export const unbounded: SizeRange = { min: 0, max: Infinity };

export const add = (...ranges: readonly SizeRange[]): SizeRange =>
  ranges.reduce((sum, { min, max }) => ({ min: sum.min + min, max: sum.max + max }), exactly(0));

export const union = (first: SizeRange, second: SizeRange): SizeRange => ({
  min: Math.min(first.min, second.min),
  max: Math.max(first.max, second.max),
});

/** Multiplies, treating 0 * Infinity as 0. */
const times = (first: number, second: number): number =>
  first === 0 || second === 0 ? 0 : first * second;

export const multiply = (first: SizeRange, second: SizeRange): SizeRange => ({
  min: times(first.min, second.min),
  max: times(first.max, second.max),
});

export const scale = ({ min, max }: SizeRange, factor: number): SizeRange => ({
  min: Math.ceil(min * factor),
  max: Math.ceil(max * factor),
});
