/** Quotes a string as one shell word, if it needs quoting. */
export const shellWord = (text: string): string =>
  /^[\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
