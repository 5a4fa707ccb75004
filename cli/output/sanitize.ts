// Texts that others have written, on a terminal: a name or a message may hold orders to it, which clear what stands there or forge it.

/**
 * With each order (C0, DEL and C1 of ECMA-48) as people write it: `^[` for ESC, as kubectl has it. One of C1 stands for two
 * characters, of which ESC is the first.
 */
export const printable = (text: string): string =>
  text.replace(/\p{Cc}/gu, (order) => {
    const code = order.charCodeAt(0);
    return code < 0x80
      ? `^${String.fromCharCode(code ^ 0x40)}`
      : `^[${String.fromCharCode(code - 0x40)}`;
  });
