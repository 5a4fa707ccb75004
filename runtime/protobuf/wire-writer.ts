// Writes protobuf fields back to front into one buffer. A message's length is then known before its
// tag is written, so no sizing pass or extra copy is needed.

const varintType = 0;
const fixed64Type = 1;
const lengthType = 2;

/** Shorter strings are written in a loop, which is faster than two native calls. */
const shortChars = 48;

/** Shorter byte arrays are copied in a loop, which is faster than calling `set`. */
const shortBytes = 32;

/** Larger buffers are not reused. */
const maxRetainedBytes = 4 * 1024 * 1024;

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
    this.varint(length);
    this.varint(field * 8 + lengthType);
  }

  /** Writes a string field, omitting it if it is empty or undefined. */
  text(field: number, value: string | undefined): void {
    if (value !== undefined && value !== '') this.string(field, value);
  }

  /** Writes a string field, even if it is empty. */
  string(field: number, value: string): void {
    this.opening(field, this.utf8(value));
  }

  /** Writes a string without a tag or length, and returns its length in bytes. */
  utf8(value: string): number {
    if (value.length > shortChars || !this.#ascii(value)) {
      const length = Buffer.byteLength(value);
      this.#reserve(length);
      this.#bytes.write(value, this.#at);
      return length;
    }
    return value.length;
  }

  /** Writes a bytes field, omitting it if it is empty. */
  data(field: number, value: Uint8Array): void {
    if (value.length === 0) return;
    this.raw(value);
    this.opening(field, value.length);
  }

  /** Writes bytes that are already encoded. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    const to = this.#bytes;
    const at = this.#at;
    if (bytes.length > shortBytes) to.set(bytes, at);
    else for (let i = 0; i < bytes.length; i++) to[at + i] = bytes[i] ?? 0;
  }

  /** Writes an int32 or int64. Negative values are sent as 64-bit two's complement. */
  integer(field: number, value: number | bigint): void {
    if (typeof value === 'bigint' || value < 0) this.bigint(BigInt(value));
    else this.varint(value);
    this.varint(field * 8 + varintType);
  }

  /** Writes an integer field, omitting it if it is zero. */
  nonZero(field: number, value: number | bigint): void {
    if (value !== 0 && value !== 0n) this.integer(field, value);
  }

  /** Writes a bool field, omitting it if it is false. */
  flag(field: number, value: boolean): void {
    if (value) this.integer(field, 1);
  }

  double(field: number, value: number): void {
    this.#reserve(8);
    this.#bytes.writeDoubleLE(value, this.#at);
    this.varint(field * 8 + fixed64Type);
  }

  /** Returns a view of the bytes written so far. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  /** Returns a copy of the written bytes and resets the writer. */
  take(): Uint8Array {
    const taken = new Uint8Array(this.bytes());
    this.clear();
    return taken;
  }

  /**
   * Works like `take`, but copies into `taken`, which must have the writer's length. The default
   * keeps a whole slab of Node's pool alive, so it must not be retained.
   */
  takeBuffer(taken: Buffer = Buffer.allocUnsafe(this.length)): Buffer {
    this.#bytes.copy(taken, 0, this.#at);
    this.clear();
    return taken;
  }

  /** Discards the written bytes. */
  clear(): void {
    if (this.#bytes.length > maxRetainedBytes)
      this.#bytes = Buffer.allocUnsafeSlow(maxRetainedBytes >> 6);
    this.#at = this.#bytes.length;
  }

  /** Returns false, without writing, if the string is not ASCII. */
  #ascii(value: string): boolean {
    this.#reserve(value.length);
    const to = this.#bytes;
    const at = this.#at;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) {
        this.#at += value.length;
        return false;
      }
      to[at + i] = code;
    }
    return true;
  }

  /** Writes a non-negative integer without a tag. */
  varint(value: number): void {
    if (value < 0x80) {
      this.#reserve(1);
      this.#bytes[this.#at] = value;
      return;
    }
    if (value > maxInt32) {
      // Shifts have only 32 bits, so the low 28 bits (four groups) are written separately.
      this.varint(Math.floor(value / 2 ** 28));
      this.#continuedGroups(value % 2 ** 28, 4);
      return;
    }
    const groups = ((31 - Math.clz32(value)) / 7) | 0;
    this.#reserve(1);
    this.#bytes[this.#at] = value >>> (7 * groups);
    this.#continuedGroups(value, groups);
  }

  /** Writes the low 64 bits of a signed or unsigned integer without a tag. */
  bigint(value: bigint): void {
    const low = Number(BigInt.asUintN(32, value));
    const high = Number(BigInt.asUintN(32, value >> 32n));
    if (high === 0) {
      this.varint(low);
      return;
    }
    // Write the value without its low 28 bits, and then those bits as four groups.
    this.varint(high * 16 + (low >>> 28));
    this.#continuedGroups(low, 4);
  }

  /** Writes the lowest `count` 7-bit groups of a varint, each with its continuation bit. */
  #continuedGroups(value: number, count: number): void {
    this.#reserve(count);
    const to = this.#bytes;
    const at = this.#at;
    for (let i = 0; i < count; i++) to[at + i] = (value >>> (7 * i)) | 0x80;
  }

  /** Moves the start down by `size` bytes, to be filled. */
  #reserve(size: number): void {
    if (this.#at < size) this.#grow(size);
    this.#at -= size;
  }

  #grow(size: number): void {
    const written = this.bytes();
    const grown = Buffer.allocUnsafe(this.#bytes.length * 2 + size);
    this.#at = grown.length - written.length;
    grown.set(written, this.#at);
    this.#bytes = grown;
  }
}
