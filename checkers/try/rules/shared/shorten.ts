// Shortens a text that a message quotes.

/** Messages must be shortened with this, so that the redactor recognizes a value that was cut off. */
export const shorten = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength)}…` : text;
