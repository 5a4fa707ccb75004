// The ASCII characters that the scanners of JSON look for. Each value is both a UTF-8 byte and a
// UTF-16 code unit, and the letters are lowercase. esbuild inlines these constants only as long as
// this file imports nothing.
export const newline = 0x0a;
export const space = 0x20;
export const quote = 0x22;
export const comma = 0x2c;
export const minus = 0x2d;
export const zero = 0x30;
export const colon = 0x3a;
export const openBracket = 0x5b;
export const backslash = 0x5c;
export const closeBracket = 0x5d;
export const letterA = 0x61;
export const letterL = 0x6c;
export const letterN = 0x6e;
export const letterU = 0x75;
export const letterZ = 0x7a;
export const openBrace = 0x7b;
export const closeBrace = 0x7d;
