// Quotes text for the shell commands that frontdesk prints.

/** Quotes a string as one shell word, if it needs quoting. */
export const shellQuote = (text: string): string =>
  /^[\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
