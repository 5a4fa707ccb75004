// English plurals for messages.

/** Returns the form of a noun that fits a count. */
export const inflect = (count: number, one: string, many = `${one}s`): string =>
  count === 1 ? one : many;

/** Returns `1 file` or `2000 files`. Scripts parse such counts, so the digits are not grouped. */
export const pluralize = (count: number, one: string, many?: string): string =>
  `${count} ${inflect(count, one, many)}`;
