// Escapes untrusted text for a terminal, where control characters could erase or forge output.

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
