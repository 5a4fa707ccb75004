// Makes text safe to print: control characters could erase or forge output, and a URL may hold a secret.

/**
 * Replaces each control character (C0, DEL and C1 of ECMA-48) with caret notation, such as `^[` for
 * ESC, as kubectl does. A C1 character becomes its two-character ESC sequence.
 */
export const printable = (text: string): string =>
  text.replace(/\p{Cc}/gu, (control) => {
    const code = control.charCodeAt(0);
    return code < 0x80
      ? `^${String.fromCharCode(code ^ 0x40)}`
      : `^[${String.fromCharCode(code - 0x40)}`;
  });

/** Characters that are invisible, or that reorder the text around them (Unicode's UAX #9). */
export const invisibleCharacters = /[\u200b\u2028-\u202e\u2066-\u2069\ufeff]/g;

/** Replaces each invisible character with its code point, such as `<U+202E>`. */
export const showInvisible = (text: string): string =>
  text.replaceAll(
    invisibleCharacters,
    (it) => `<U+${it.charCodeAt(0).toString(16).toUpperCase()}>`,
  );

/**
 * Removes the user, the password and the query, which may be a token, from each URL in a text. A
 * colon or a comma between the URL and the next word stays.
 */
export const hideUrlSecrets = (text: string): string =>
  text.replace(/\/\/[^/\s]*@/g, '//').replace(/(:\/\/[^\s"?]*)\?[^\s"]*?(?=[:,]?\s|"|$)/g, '$1');

/** Returns the escape sequence of a UTF-16 code unit in JSON and YAML, such as `\u001b`. */
export const toUnicodeEscape = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Serializes a value with HTML characters escaped, as Go's encoding/json does. */
export const stringifyHtmlSafe = (value: unknown): string =>
  JSON.stringify(value).replace(/[<>&\u2028\u2029]/g, toUnicodeEscape);
