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

export interface Element {
  readonly type: number;
  readonly content: Buffer;
  /** The complete encoding, including the tag and length. */
  readonly whole: Buffer;
}

export class NotDer extends Error {}

export const elementsOf = (bytes: Buffer): readonly Element[] => [...eachElement(bytes)];

/** Parses elements lazily, because every two zero bytes form an element. */
export function* eachElement(bytes: Buffer): Generator<Element> {
  for (let at = 0; at < bytes.length;) {
    const start = at;
    const type = bytes[at] ?? 0;
    const first = bytes[at + 1] ?? 0x80;
    // In the long form, the first byte gives the number of length bytes.
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const from = at + 2 + lengthBytes;
    if (first === 0x80 || lengthBytes > 4 || from > bytes.length) throw new NotDer();
    const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
    at = from + length;
    if (at > bytes.length) throw new NotDer();
    yield { type, content: bytes.subarray(from, at), whole: bytes.subarray(start, at) };
  }
}

/** Returns an element's content. Throws DerError if it is missing or has another tag. */
export function contentOf(element: Element | undefined, type: number): Buffer {
  if (element?.type !== type) throw new NotDer();
  return element.content;
}

/** Decodes an OID to dotted notation, such as `2.5.4.3`. */
export function dottedOf(identifier: Buffer): string {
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
