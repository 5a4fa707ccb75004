/**
 * Returns a pattern that matches the text literally, in a RegExp without the flags `u` and `v`. VS
 * Code's runtime lacks `RegExp.escape` (see editors/README.md).
 */
export const escapeRegExp = (text: string): string => text.replace(/\W/g, '\\$&');
