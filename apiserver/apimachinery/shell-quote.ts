/** A text as a shell reads it back: as it is, or in quotes where it must be. */
export const shellWord = (text: string): string =>
  /^[\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
