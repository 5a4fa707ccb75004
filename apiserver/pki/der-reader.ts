// Parses DER into a sequence of tag-length-value elements.

export const tag = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalTime: 0x18,
  /** Big-endian UTF-16. */
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

export interface DerElement {
  readonly type: number;
  readonly content: Buffer;
  /** The complete encoding, including the tag and length. */
  readonly whole: Buffer;
}

export class DerError extends Error {}

export const parseElements = (bytes: Buffer): readonly DerElement[] => [...eachElement(bytes)];

/** Parses elements lazily, because every two zero bytes form an element. */
export function* eachElement(bytes: Buffer): Generator<DerElement> {
  for (let offset = 0; offset < bytes.length;) {
    const start = offset;
    const type = bytes[offset] ?? 0;
    const first = bytes[offset + 1] ?? 0x80;
    // In the long form, the first byte gives the number of length bytes.
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const from = offset + 2 + lengthBytes;
    if (first === 0x80 || lengthBytes > 4 || from > bytes.length) throw new DerError();
    const length = lengthBytes === 0 ? first : bytes.readUIntBE(offset + 2, lengthBytes);
    offset = from + length;
    if (offset > bytes.length) throw new DerError();
    yield { type, content: bytes.subarray(from, offset), whole: bytes.subarray(start, offset) };
  }
}

/** Returns an element's content. Throws DerError if it is missing or has another tag. */
export function contentOf(element: DerElement | undefined, type: number): Buffer {
  if (element?.type !== type) throw new DerError();
  return element.content;
}

/** Decodes an OID to dotted notation, such as `2.5.4.3`. */
export function decodeOid(identifier: Buffer): string {
  const numbers: number[] = [];
  let number = 0;
  for (const byte of identifier) {
    number = number * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0;
  }
  const [joined = 0, ...rest] = numbers;
  const first = Math.min(Math.floor(joined / 40), 2);
  return [first, joined - first * 40, ...rest].join('.');
}
