// Writes protobuf fields back to front into one buffer. A message's length is then known before its
// tag is written, so no sizing pass or extra copy is needed.

const varintType = 0;
const fixed64Type = 1;
const lengthType = 2;

/** Shorter strings are written in a loop, which is faster than two native calls. */
const shortChars = 48;

/** Larger buffers are not reused. */
const maxRetainedBytes = 1024 * 1024;

/** Numbers up to here are shifted, not divided. */
const maxInt32 = 0x7fffffff;

export class BackwardsWriter {
  #bytes: Buffer;
  #at: number;

  constructor(sizeHint: number) {
    this.#bytes = Buffer.allocUnsafe(sizeHint);
    this.#at = sizeHint;
  }

  /** The number of bytes written so far. */
  get length(): number {
    return this.#bytes.length - this.#at;
  }

  /** A message, string or bytes field: `write` writes its content, last field first. */
  nested(field: number, write: () => void): void {
    const end = this.length;
    write();
    this.opening(field, this.length - end);
  }

  /** Writes the tag and length that precede a length-delimited field's content. */
  opening(field: number, length: number): void {
    this.#varint(length);
    this.#varint(field * 8 + lengthType);
  }

  /** Writes a string field, omitting it if it is empty or undefined. */
  text(field: number, value: string | undefined): void {
    if (value !== undefined && value !== '') this.string(field, value);
  }

  /** Writes a string field, even if it is empty. */
  string(field: number, value: string): void {
    if (value.length > shortChars || !this.#ascii(value)) {
      const length = Buffer.byteLength(value);
      this.#reserve(length);
      this.#bytes.write(value, this.#at);
      this.opening(field, length);
      return;
    }
    this.opening(field, value.length);
  }

  /** Writes bytes that are already encoded. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
  }

  /** Writes an int32 or int64. Negative values are sent as 64-bit two's complement. */
  integer(field: number, value: number | bigint): void {
    if (typeof value === 'bigint' || value < 0) this.#longVarint(BigInt(value));
    else this.#varint(value);
    this.#varint(field * 8 + varintType);
  }

  /** Writes a bool field, omitting it if it is false. */
  flag(field: number, value: boolean): void {
    if (value) this.integer(field, 1);
  }

  double(field: number, value: number): void {
    this.#reserve(8);
    this.#bytes.writeDoubleLE(value, this.#at);
    this.#varint(field * 8 + fixed64Type);
  }

  /** Returns a view of the bytes written so far. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  /** Returns a copy of the written bytes and resets the writer. */
  take(): Uint8Array {
    const taken = new Uint8Array(this.bytes());
    if (this.#bytes.length > maxRetainedBytes)
      this.#bytes = Buffer.allocUnsafeSlow(maxRetainedBytes >> 4);
    this.clear();
    return taken;
  }

  /** Discards the written bytes. */
  clear(): void {
    this.#at = this.#bytes.length;
  }

  /** Returns false, without writing, if the string is not ASCII. */
  #ascii(value: string): boolean {
    this.#reserve(value.length);
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) {
        this.#at += value.length;
        return false;
      }
      this.#bytes[this.#at + i] = code;
    }
    return true;
  }

  #varint(value: number): void {
    if (value < 0x80) {
      this.#reserve(1);
      this.#bytes[this.#at] = value;
      return;
    }
    let size = 1;
    for (let rest = value; rest >= 0x80; rest = shifted(rest)) size += 1;
    this.#reserve(size);
    let rest = value;
    for (let i = 0; i < size - 1; i++) {
      this.#bytes[this.#at + i] = (rest % 0x80) | 0x80;
      rest = shifted(rest);
    }
    this.#bytes[this.#at + size - 1] = rest;
  }

  #longVarint(value: bigint): void {
    const groups: number[] = [];
    let rest = BigInt.asUintN(64, value);
    for (; rest >= 0x80n; rest >>= 7n) groups.push(Number(rest & 0x7fn) | 0x80);
    groups.push(Number(rest));
    this.raw(Uint8Array.from(groups));
  }

  /** Moves the start down by `size` bytes, to be filled. */
  #reserve(size: number): void {
    if (this.#at < size) {
      const written = this.bytes();
      const grown = Buffer.allocUnsafe(this.#bytes.length * 2 + size);
      this.#at = grown.length - written.length;
      grown.set(written, this.#at);
      this.#bytes = grown;
    }
    this.#at -= size;
  }
}

const shifted = (value: number): number =>
  value <= maxInt32 ? value >>> 7 : Math.floor(value / 0x80);
