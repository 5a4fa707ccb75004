// Helpers for the tests of limits and of incremental work.

export const range = (length) => Array.from({ length }, (_, index) => index);

/** Returns a map with the keys k0, k1 and so on. */
export const mapOf = (size, value = 'v') =>
  Object.fromEntries(range(size).map((index) => [`k${index}`, value]));

export const nest = (depth, wrap, value = {}) => range(depth).reduce((inner) => wrap(inner), value);

export const countYields = (steps) => [...steps].length;
