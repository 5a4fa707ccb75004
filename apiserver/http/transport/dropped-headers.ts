// Detects the request headers that Node.js drops from an HTTP/2 request without an error.
//
// Node.js drops a header with an invalid name or a control character. Without its Impersonate-User,
// a request would run with the caller's own permissions. So the fields of each header block are
// counted, and compared with those delivered.
// Counting needs only HPACK's framing (RFC 7541, section 6), and no Huffman decoding. nghttp2 reads
// the same bytes, and closes the connection if they are malformed.

const prefaceBytes = 24;
const frameHeaderBytes = 9;
const frameTypes = { headers: 0x1, continuation: 0x9 } as const;
const frameFlags = { endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;
const priorityBytes = 5;

/** nghttp2 accepts only half as many frames in one header block. */
const maxFragments = 18;
/** This exceeds the number of requests that fit into the buffers between the socket and nghttp2. */
const maxPendingStreams = 10_000;

const noBytes: Buffer = Buffer.alloc(0);

/** One instance serves one connection. */
export class DroppedHeaderDetector {
  readonly #counter = new FieldCounter();
  readonly #countsByStream = new Map<number, number>();
  #lastStreamId = 0;
  /** The rest of the preface, or of a frame without headers. */
  #bytesToSkip = prefaceBytes;
  #incompleteFrame = noBytes;
  #fragments: Buffer[] = [];

  /** Takes every byte that the client sends, before the HTTP/2 session does. */
  read(chunk: Buffer): void {
    const bytes =
      this.#incompleteFrame.length === 0 ? chunk : Buffer.concat([this.#incompleteFrame, chunk]);
    let at = this.#bytesToSkip;
    while (at + frameHeaderBytes <= bytes.length) {
      const end = at + frameHeaderBytes + bytes.readUIntBE(at, 3);
      const type = bytes[at + 3];
      if (type === frameTypes.headers || type === frameTypes.continuation) {
        if (end > bytes.length) break;
        this.#readFrame(bytes.subarray(at, end));
      }
      at = end;
    }
    this.#bytesToSkip = Math.max(0, at - bytes.length);
    this.#incompleteFrame = at < bytes.length ? bytes.subarray(at) : noBytes;
  }

  /** Returns true if `rawHeaders` lacks a header that the client sent. */
  hasDropped(streamId: number, rawHeaders: readonly string[]): boolean {
    const sent = this.#countsByStream.get(streamId);
    // The session delivers streams in order, and skips those that it refuses.
    for (const id of this.#countsByStream.keys()) {
      if (id > streamId) break;
      this.#countsByStream.delete(id);
    }
    return sent !== rawHeaders.length / 2;
  }

  #readFrame(frame: Buffer): void {
    if (this.#fragments.length < maxFragments) this.#fragments.push(fragmentOf(frame));
    if ((frame.readUInt8(4) & frameFlags.endHeaders) === 0) return;
    const count = this.#counter.count(Buffer.concat(this.#fragments));
    this.#fragments = [];
    const streamId = frame.readUInt32BE(5) & 0x7fff_ffff;
    // A stream's second header block holds its trailers.
    if (streamId <= this.#lastStreamId) return;
    this.#lastStreamId = streamId;
    if (this.#countsByStream.size < maxPendingStreams) this.#countsByStream.set(streamId, count);
  }
}

/** Returns the part of a header block that a frame carries (RFC 9113, section 6.2). */
function fragmentOf(frame: Buffer): Buffer {
  const flags = frame[3] === frameTypes.headers ? frame.readUInt8(4) : 0;
  const isPadded = (flags & frameFlags.padded) !== 0;
  const hasPriority = (flags & frameFlags.priority) !== 0;
  const start = frameHeaderBytes + (isPadded ? 1 : 0) + (hasPriority ? priorityBytes : 0);
  const paddingBytes = isPadded ? (frame[frameHeaderBytes] ?? 0) : 0;
  return frame.subarray(start, frame.length - paddingBytes);
}

class FieldCounter {
  #block = noBytes;
  #at = 0;

  count(block: Buffer): number {
    this.#block = block;
    this.#at = 0;
    let count = 0;
    while (this.#at < block.length) {
      const first = block.readUInt8(this.#at);
      const isTableSizeUpdate = first >> 5 === 0b001;
      if (isTableSizeUpdate) {
        this.#readInteger(5);
        continue;
      }
      count++;
      this.#skipField(first);
    }
    this.#block = noBytes;
    return count;
  }

  #skipField(first: number): void {
    const isIndexed = first >> 7 === 0b1;
    if (isIndexed) {
      this.#readInteger(7);
      return;
    }
    const joinsTable = first >> 6 === 0b01;
    const nameIndex = this.#readInteger(joinsTable ? 6 : 4);
    if (nameIndex === 0) this.#skipString();
    this.#skipString();
  }

  #skipString(): void {
    const length = this.#readInteger(7);
    this.#at += length;
  }

  #readInteger(prefixBits: number): number {
    const maxPrefix = (1 << prefixBits) - 1;
    let value = this.#readByte() & maxPrefix;
    let hasMore = value === maxPrefix;
    for (let weight = 1; hasMore; weight *= 0x80) {
      const byte = this.#readByte();
      value += (byte & 0x7f) * weight;
      hasMore = byte >= 0x80;
    }
    return value;
  }

  #readByte(): number {
    return this.#block[this.#at++] ?? 0;
  }
}
