// Encodes the DER values (ITU-T X.690) that certificates are built from.

export type Der = Uint8Array;

const encodeLength = (bytes: number): number[] => {
  if (bytes < 0x80) return [bytes];
  const digits: number[] = [];
  for (let remaining = bytes; remaining > 0; remaining >>>= 8) digits.unshift(remaining & 0xff);
  return [0x80 | digits.length, ...digits];
};

export function tagged(tag: number, ...content: readonly Der[]): Der {
  const body = Buffer.concat(content);
  return Buffer.concat([Uint8Array.of(tag, ...encodeLength(body.length)), body]);
}

export const sequence = (...items: readonly Der[]): Der => tagged(0x30, ...items);
export const set = (...items: readonly Der[]): Der => tagged(0x31, ...items);
export const booleanTrue: Der = Uint8Array.of(0x01, 1, 0xff);
/** Encodes an INTEGER from big-endian two's complement bytes. */
export const integer = (bytes: Der): Der => tagged(0x02, bytes);
export const octetString = (bytes: Der): Der => tagged(0x04, bytes);
export const utf8String = (value: string): Der => tagged(0x0c, Buffer.from(value));
/** Encodes a BIT STRING. `unused` is the number of padding bits at the end. */
export const bitString = (bytes: Der, unused = 0): Der =>
  tagged(0x03, Uint8Array.of(unused), bytes);
/** Wraps complete values in an EXPLICIT context-specific tag. */
export const explicit = (tag: number, ...items: readonly Der[]): Der =>
  tagged(0xa0 | tag, ...items);
/** Encodes primitive content with an IMPLICIT context-specific tag. */
export const implicit = (tag: number, bytes: Der): Der => tagged(0x80 | tag, bytes);

/**
 * Encodes a dotted OID such as `2.5.29.17`. The first two arcs share a byte, and the others use
 * base 128 with continuation bits.
 */
export function oid(dotted: string): Der {
  const [first = 0, second = 0, ...laterArcs] = dotted.split('.').map(Number);
  const bytes = laterArcs.flatMap((arc) => {
    const digits = [arc & 0x7f];
    for (let remaining = arc >>> 7; remaining > 0; remaining >>>= 7)
      digits.unshift(0x80 | (remaining & 0x7f));
    return digits;
  });
  return tagged(0x06, Uint8Array.of(first * 40 + second, ...bytes));
}

/** Encodes a UTCTime through 2049 and a GeneralizedTime after that (RFC 5280 §4.1.2.5). */
export function time(ms: number): Der {
  const digits = new Date(ms).toISOString().replace(/\.\d+|[-:T]/g, '');
  return digits < '2050'
    ? tagged(0x17, Buffer.from(digits.slice(2)))
    : tagged(0x18, Buffer.from(digits));
}
