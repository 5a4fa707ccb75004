// Reads and writes the protobuf wire format. The writer fills its buffer backwards, so a message's
// length is known when its prefix is written and no sizing pass is needed. Numbers above 2^53 are
// rounded on read, which no counter reaches.
import assert from 'node:assert/strict';

export const wireTypes = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;

/** The bytes are not a valid encoding of the message. */
export class WireError extends Error {
  constructor(message: string) {
    super(`proto: ${message}`);
    this.name = 'WireError';
  }
}

const two32 = 0x1_0000_0000;
/** A larger buffer is not reused for the next message. */
const maxRetainedBytes = 4 * 2 ** 20;
/** Shorter values are copied byte by byte, which is faster than calling `set`. */
const shortBytes = 32;

export class WireWriter {
  #buffer = Buffer.allocUnsafeSlow(2 ** 14);
  /** The written bytes run from this offset to the end of the buffer. */
  #offset = this.#buffer.length;

  /** The number of bytes written so far. */
  get length(): number {
    return this.#buffer.length - this.#offset;
  }

  /** Returns a copy of the output, after `headerBytes` of free space, and empties the writer. */
  take(headerBytes = 0): Buffer {
    const out = Buffer.allocUnsafe(headerBytes + this.length);
    this.#buffer.copy(out, headerBytes, this.#offset);
    if (this.#buffer.length > maxRetainedBytes) this.#buffer = Buffer.allocUnsafeSlow(2 ** 14);
    this.#offset = this.#buffer.length;
    return out;
  }

  /** Discards the output of a failed encoding. */
  reset(): void {
    this.#offset = this.#buffer.length;
  }

  /** `value` must be a non-negative integer. */
  varint(value: number): void {
    if (value < 0x80) {
      if (this.#offset < 1) this.#grow(1);
      this.#buffer[--this.#offset] = value;
      return;
    }
    const size = sizeOfVarint(value);
    if (this.#offset < size) this.#grow(size);
    let at = (this.#offset -= size);
    let rest = value;
    for (; rest >= two32 / 2; rest = Math.floor(rest / 0x80))
      this.#buffer[at++] = (rest % 0x80) | 0x80;
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[at++] = (rest & 0x7f) | 0x80;
    this.#buffer[at] = rest;
  }

  /** Writes a safe integer. A negative value takes ten bytes. */
  int64(value: number): void {
    assert(Number.isSafeInteger(value), 'counter out of range');
    if (value < 0) this.bigint(BigInt(value));
    else this.varint(value);
  }

  /** Writes the low 64 bits of a signed or unsigned value. */
  bigint(value: bigint): void {
    const low = Number(BigInt.asUintN(32, value));
    const high = Number(BigInt.asUintN(32, value >> 32n));
    if (high < 2 ** 21) {
      this.varint(high * two32 + low);
      return;
    }
    if (this.#offset < 10) this.#grow(10);
    // Seven bits per byte, lowest first. Four bytes come from `low`, the fifth from both halves.
    let rest = high >>> 3;
    const size = 5 + sizeOfVarint(rest);
    let at = (this.#offset -= size);
    for (let shift = 0; shift < 28; shift += 7)
      this.#buffer[at++] = ((low >>> shift) & 0x7f) | 0x80;
    this.#buffer[at++] = (low >>> 28) | ((high & 7) << 4) | 0x80;
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[at++] = (rest & 0x7f) | 0x80;
    this.#buffer[at] = rest;
  }

  raw(bytes: Uint8Array): void {
    if (this.#offset < bytes.length) this.#grow(bytes.length);
    const at = (this.#offset -= bytes.length);
    if (bytes.length > shortBytes) this.#buffer.set(bytes, at);
    else for (let i = 0; i < bytes.length; i++) this.#buffer[at + i] = bytes[i] ?? 0;
  }

  text(value: string): void {
    const size = Buffer.byteLength(value);
    if (this.#offset < size) this.#grow(size);
    this.#offset -= size;
    this.#buffer.write(value, this.#offset);
  }

  #grow(extra: number): void {
    const used = this.length;
    const bigger = Buffer.allocUnsafeSlow(Math.max(this.#buffer.length * 2, used + extra));
    this.#buffer.copy(bigger, bigger.length - used, this.#offset);
    this.#buffer = bigger;
    this.#offset = bigger.length - used;
  }
}

export class WireReader {
  readonly #bytes: Uint8Array;
  at: number;
  end: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.at = 0;
    this.end = bytes.length;
  }

  /** Reads an unsigned varint. Values above 2^53 are rounded. */
  varint(): number {
    let value = 0;
    for (let scale = 1, count = 0; count < 10; scale *= 0x80, count++) {
      const byte = this.#byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new WireError('integer overflow');
  }

  /** Reads a signed 64-bit varint as a number. */
  int64(): number {
    const start = this.at;
    const value = this.varint();
    if (value < 2 ** 53) return value;
    // A negative value is encoded close to 2^64, which a double cannot hold. Reread it exactly.
    this.at = start;
    return Number(this.bigint());
  }

  /** Reads a signed 64-bit varint exactly. */
  bigint(): bigint {
    const start = this.at;
    const value = this.varint();
    if (value < 2 ** 53) return BigInt(value);
    this.at = start;
    let exact = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.#byte();
      exact |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, exact);
    }
  }

  /** Reads a length-delimited field as a view into the input. */
  raw(): Uint8Array {
    const end = this.varint() + this.at;
    if (end > this.end) throw new WireError('unexpected EOF');
    const bytes = this.#bytes.subarray(this.at, end);
    this.at = end;
    return bytes;
  }

  /** Runs `read` with the reader limited to the next `length` bytes. */
  within<T>(length: number, read: (reader: this) => T): T {
    const { end } = this;
    if (this.at + length > end) throw new WireError('unexpected EOF');
    this.end = this.at + length;
    const result = read(this);
    this.end = end;
    return result;
  }

  text(): string {
    const bytes = this.raw();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
  }

  skip(wireType: number): void {
    if (wireType === wireTypes.varint) this.varint();
    else if (wireType === wireTypes.bytes) this.raw();
    else if (wireType === wireTypes.fixed64) this.at += 8;
    else if (wireType === wireTypes.fixed32) this.at += 4;
    else throw new WireError('cannot parse invalid wire-format data');
    if (this.at > this.end) throw new WireError('unexpected EOF');
  }

  #byte(): number {
    if (this.at >= this.end) throw new WireError('unexpected EOF');
    return this.#bytes[this.at++] ?? 0;
  }
}

function sizeOfVarint(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++;
  return size;
}
