// Reads the protobuf wire format (developers.google.com/protocol-buffers/docs/encoding): tags,
// varints and length-delimited fields. Every read is bounds-checked.

/** The bytes are not a valid encoding of the message. */
export class WireError extends Error {
  constructor(message: string) {
    super(`proto: ${message}`);
    this.name = 'WireError';
  }
}

export const wireType = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;

const maxVarintBytes = 10;

/** A varint of up to this many bytes fits exactly in a number. */
const maxNumberBytes = 7;

/** Avoids TextDecoder, which is slow for short strings and drops a leading byte order mark. */
export const decodeWireString = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();

export class WireReader {
  readonly #bytes: Uint8Array;
  /** A view of the same bytes, for decoding strings. */
  #buffer: Buffer | undefined;
  #at = 0;
  #end: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  /** The number of bytes read. */
  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  tag(): { field: number; wire: number } {
    const tag = Number(this.varint());
    return { field: Math.floor(tag / 8), wire: tag % 8 };
  }

  /** Reads an unsigned 64-bit varint. Only long encodings are returned as bigint. */
  varint(): number | bigint {
    let value = 0;
    let factor = 1;
    for (let i = 0; i < maxNumberBytes; i++) {
      const byte = this.#byte();
      if (byte < 0x80) return value + byte * factor;
      value += (byte & 0x7f) * factor;
      factor *= 0x80;
    }
    return this.#longVarint(BigInt(value));
  }

  /** Reads an int32 or int64. Negative values are sent as 64-bit two's complement. */
  signed(): number | bigint {
    const value = this.varint();
    return typeof value === 'number' ? value : BigInt.asIntN(64, value);
  }

  /** Reads an unsigned varint as a number, which rounds values above 2^53. */
  number(): number {
    const value = this.varint();
    return typeof value === 'number' ? value : Number(value);
  }

  double(): number {
    const slice = this.#take(8);
    return new DataView(slice.buffer, slice.byteOffset, 8).getFloat64(0, true);
  }

  bytes(): Uint8Array {
    return this.#take(this.number());
  }

  /** Reads a length-delimited field as text. */
  string(encoding: 'utf8' | 'base64' = 'utf8'): string {
    const length = this.number();
    if (length === 0) return '';
    if (length > this.#end - this.#at) throw new WireError('unexpected EOF');
    this.#buffer ??= Buffer.from(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.length);
    return this.#buffer.toString(encoding, this.#at, (this.#at += length));
  }

  /** Works like `string`, but returns undefined and reads nothing if the bytes are not UTF-8. */
  validString(): string | undefined {
    const start = this.#at;
    const text = this.string();
    if (!text.includes('\ufffd')) return text;
    this.#at = start;
    if (Buffer.from(text).equals(this.bytes())) return text;
    this.#at = start;
    return undefined;
  }

  /** Reads a length-delimited field by calling `read` with the reader limited to its content. */
  nested<T>(read: (reader: this) => T): T {
    const length = this.number();
    const end = this.#end;
    if (length > end - this.#at) throw new WireError('unexpected EOF');
    this.#end = this.#at + length;
    const result = read(this);
    this.#end = end;
    return result;
  }

  skip(wire: number): void {
    switch (wire) {
      case wireType.varint:
        this.varint();
        return;
      case wireType.fixed64:
        this.#take(8);
        return;
      case wireType.bytes:
        this.bytes();
        return;
      case wireType.fixed32:
        this.#take(4);
        return;
      default:
        throw new WireError(`illegal wireType ${wire}`);
    }
  }

  #longVarint(low: bigint): bigint {
    let value = low;
    for (let i = maxNumberBytes; i < maxVarintBytes; i++) {
      const byte = this.#byte();
      value |= BigInt(byte & 0x7f) << BigInt(7 * i);
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw new WireError('integer overflow');
  }

  #byte(): number {
    if (this.#at >= this.#end) throw new WireError('unexpected EOF');
    return this.#bytes[this.#at++] ?? 0;
  }

  #take(length: number): Uint8Array {
    if (length > this.#end - this.#at) throw new WireError('unexpected EOF');
    const slice = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return slice;
  }
}
