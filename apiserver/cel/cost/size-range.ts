// Interval arithmetic for size and cost estimates.
export interface Range {
  readonly least: number;
  readonly most: number;
}

export const exactly = (value: number): Range => ({ least: value, most: value });
export const unknown: Range = { least: 0, most: Infinity };

export const add = (...ranges: readonly Range[]): Range =>
  ranges.reduce(
    (sum, { least, most }) => ({ least: sum.least + least, most: sum.most + most }),
    exactly(0),
  );

export const union = (first: Range, second: Range): Range => ({
  least: Math.min(first.least, second.least),
  most: Math.max(first.most, second.most),
});

/** Multiplies, treating 0 * Infinity as 0. */
const times = (first: number, second: number): number =>
  first === 0 || second === 0 ? 0 : first * second;

export const multiply = (first: Range, second: Range): Range => ({
  least: times(first.least, second.least),
  most: times(first.most, second.most),
});

export const scale = ({ least, most }: Range, factor: number): Range => ({
  least: Math.ceil(least * factor),
  most: Math.ceil(most * factor),
});
