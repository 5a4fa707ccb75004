// The comparator for sorting numbers, bigints and strings.

/** Orders strings by UTF-16 code unit, regardless of the locale. */
export const compareAscending = <T extends string | number | bigint>(a: T, b: T): -1 | 0 | 1 =>
  a < b ? -1 : a > b ? 1 : 0;
