// Protobuf fields written from the last to the first into one buffer: when a message's tag is due its length
// is known already, so nothing is measured first and nothing is copied twice.

const varintType = 0;
const fixed64Type = 1;
const lengthType = 2;

/** Shorter texts are written character by character: quicker than the two calls that others take. */
const shortChars = 48;

/** A bigger buffer is not kept for what is written next. */
const keptBytesMax = 1024 * 1024;

/** Numbers up to here are shifted, not divided. */
const int32Max = 0x7fffffff;

export class BackwardsWriter {
  #bytes: Buffer;
  #at: number;

  constructor(sizeHint: number) {
    this.#bytes = Buffer.allocUnsafe(sizeHint);
    this.#at = sizeHint;
  }

  /** Bytes so far: the difference of two readings is the length of what was written between them. */
  get length(): number {
    return this.#bytes.length - this.#at;
  }

  /** A message, string or bytes field: `write` writes its content, last field first. */
  nested(field: number, write: () => void): void {
    const end = this.length;
    write();
    this.opening(field, this.length - end);
  }

  /** What stands before the content of such a field. */
  opening(field: number, length: number): void {
    this.#varint(length);
    this.#varint(field * 8 + lengthType);
  }

  /** '' and undefined are the absence of the field. */
  text(field: number, value: string | undefined): void {
    if (value !== undefined && value !== '') this.string(field, value);
  }

  /** Also an empty one. */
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

  /** Fields that were written before, by another or this writer. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
  }

  /** Negative ones in two's complement of 64 bits, as int32 and int64 are sent. */
  integer(field: number, value: number | bigint): void {
    if (typeof value === 'bigint' || value < 0) this.#longVarint(BigInt(value));
    else this.#varint(value);
    this.#varint(field * 8 + varintType);
  }

  /** False is the absence of the field. */
  flag(field: number, value: boolean): void {
    if (value) this.integer(field, 1);
  }

  double(field: number, value: number): void {
    this.#reserve(8);
    this.#bytes.writeDoubleLE(value, this.#at);
    this.#varint(field * 8 + fixed64Type);
  }

  /** What was written so far. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  /** A copy of it; the writer begins anew. */
  take(): Uint8Array {
    const taken = new Uint8Array(this.bytes());
    if (this.#bytes.length > keptBytesMax) this.#bytes = Buffer.allocUnsafeSlow(keptBytesMax >> 4);
    this.clear();
    return taken;
  }

  /** Forgets what was written. */
  clear(): void {
    this.#at = this.#bytes.length;
  }

  /** False, and nothing written: the text has other characters. */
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
  value <= int32Max ? value >>> 7 : Math.floor(value / 0x80);
