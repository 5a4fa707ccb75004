/** Returns a pattern that matches the text literally, in a RegExp without the flags `u` and `v`. */
export const escapeRegExp = (text: string): string => text.replace(/\W/g, '\\$&');
