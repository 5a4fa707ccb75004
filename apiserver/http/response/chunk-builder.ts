// Collects strings and bytes into buffers sized for efficient socket writes.

const chunkBytes = 128 * 1024;
const firstChunkBytes = 16 * 1024;
/** A full chunk leaves this much for its last item, so that the buffer rarely has to grow. */
const spareBytes = 16 * 1024;
const noBytes = Buffer.alloc(0);
const maxBytesPerCodeUnit = 3;
/** The maximum size of a varint length below 4 GiB. */
const maxLengthBytes = 5;

export class ChunkBuilder {
  #chunk = noBytes;
  /** The size of the next buffer. */
  #minBytes: number;
  #used = 0;
  readonly #reuseBuffer: boolean;

  /**
   * With `reuseBuffer`, a chunk from `take` is valid only until the next append. Touching fresh
   * memory costs more than copying into it.
   *
   * @param expectedBytes The total length. If that is unknown, the first buffer is small, because
   * large ones for short lists cause garbage collections.
   */
  constructor(reuseBuffer = false, expectedBytes = firstChunkBytes) {
    this.#reuseBuffer = reuseBuffer;
    this.#minBytes = Math.min(expectedBytes + maxLengthBytes, chunkBytes);
  }

  /** True once there is enough data for one write. */
  get isFull(): boolean {
    return this.#used >= chunkBytes - spareBytes;
  }

  text(text: string): void {
    this.#reserve(text.length * maxBytesPerCodeUnit);
    this.#used += this.#chunk.write(text, this.#used);
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#chunk.set(bytes, this.#used);
    this.#used += bytes.length;
  }

  /** Appends a protobuf field: tag, varint length and content. `number` must be below 16. */
  field(number: number, content: Uint8Array): void {
    this.#reserve(maxLengthBytes + 1 + content.length);
    this.#chunk[this.#used++] = number * 8 + 2;
    let remaining = content.length;
    for (; remaining >= 0x80; remaining >>>= 7)
      this.#chunk[this.#used++] = (remaining & 0x7f) | 0x80;
    this.#chunk[this.#used++] = remaining;
    this.#chunk.set(content, this.#used);
    this.#used += content.length;
  }

  /** Returns the collected bytes and resets the builder. */
  take(): Uint8Array {
    const taken = this.#chunk.subarray(0, this.#used);
    if (!this.#reuseBuffer) this.#chunk = noBytes;
    this.#used = 0;
    return taken;
  }

  #reserve(length: number): void {
    const needed = this.#used + length;
    if (needed <= this.#chunk.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#chunk.length * 2, this.#minBytes));
    this.#minBytes = chunkBytes;
    grown.set(this.#chunk.subarray(0, this.#used));
    this.#chunk = grown;
  }
}
