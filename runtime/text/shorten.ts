// Shortens a text that a message quotes.

/**
 * Keeps the first `maxLength` characters, and appends `ellipsis` if the text had more. The redactor
 * of reports recognizes a value that was cut off only by the default ellipsis.
 */
export const shorten = (text: string, maxLength: number, ellipsis = '…'): string =>
  text.length > maxLength ? text.slice(0, maxLength) + ellipsis : text;
