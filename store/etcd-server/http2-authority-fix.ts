// Repairs the `:authority` header before Node's HTTP/2 server sees a connection. etcd 3.4 clients
// (etcdctl with `--endpoints=http://…`) send the whole URL. etcd accepts it, but Node resets the
// stream because a slash is not allowed (RFC 9113 §8.3.1). HPACK sends the value only in the first
// request, so replacing the slashes there, in place, fixes the whole connection.
import type { Duplex } from 'node:stream';
import type { Clock } from '../../runtime/clock.js';

export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

const frameHeaderBytes = 9;
const frameType = { headers: 1, settings: 4, ping: 6 } as const;
const flag = { ack: 1, padded: 8, priority: 0x20 } as const;
/** An empty SETTINGS frame. Clients wait for the server's settings before their first request. */
const emptySettings = Buffer.from([0, 0, 0, frameType.settings, 0, 0, 0, 0, 0]);
/** A connection that sends no request for this long is handed over unchanged. */
const idleMs = 5_000;
/** Before it receives our settings, a client may send 64 KiB of bodies plus request headers. */
const maxBufferedBytes = 256 * 1024;

/**
 * Calls `ready` when the connection can be handed over, with the bytes read so far unshifted.
 * Destroys connections that are not HTTP/2. `seen` holds the bytes that the caller has already
 * read.
 */
export function prepareHttp2Connection(
  socket: Duplex,
  seen: Buffer,
  clock: Clock,
  ready: () => void,
): void {
  const frames = new InitialFrames(seen);
  let isIdle = false;
  let isWritten = false;
  const onProgress = (): void => {
    for (let chunk = read(socket); chunk; chunk = read(socket)) frames.add(chunk);
    const { first, ack, bytes } = frames;
    const isLate = isIdle || bytes.length > maxBufferedBytes;
    // Wait for the first request or ping, up to the time and size limits.
    if (first === undefined && !isLate) return;
    // Node did not send the empty SETTINGS frame, so it must not see the ACK.
    if (ack === undefined) {
      if (isLate) socket.destroy();
      return;
    }
    // A client may acknowledge settings that it has not received. Wait for our write to finish,
    // because over TLS a concurrent write by Node's HTTP/2 crashes the process.
    if (!isWritten || socket.destroyed) return;
    cancel();
    socket.off('readable', onProgress);
    if (first?.type === frameType.headers) fixAuthority(bytes.subarray(first.from, first.to));
    socket.unshift(Buffer.concat([bytes.subarray(0, ack.from), bytes.subarray(ack.to)]));
    ready();
  };
  const cancel = clock.after(idleMs, () => {
    isIdle = true;
    onProgress();
  });
  socket.once('close', cancel);
  socket.on('readable', onProgress);
  socket.write(emptySettings, () => {
    isWritten = true;
    onProgress();
  });
}

interface Frame {
  readonly type: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Buffers and scans a client's first frames. The cost is linear even if they arrive byte by byte.
 */
class InitialFrames {
  #buffer = Buffer.alloc(0);
  #length = 0;
  /** The offset of the first incomplete frame. */
  #next = preface.length;
  /** The first HEADERS or PING frame. */
  first: Frame | undefined;
  /** The ACK of our SETTINGS frame. */
  ack: Frame | undefined;

  constructor(seen: Buffer) {
    this.add(seen);
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  add(chunk: Buffer): void {
    const length = this.#length + chunk.length;
    if (length > this.#buffer.length) {
      const grown = Buffer.alloc(2 * length);
      grown.set(this.bytes);
      this.#buffer = grown;
    }
    this.#buffer.set(chunk, this.#length);
    this.#length = length;
    this.#scan();
  }

  #scan(): void {
    const { bytes } = this;
    while (this.#next + frameHeaderBytes <= bytes.length) {
      const from = this.#next;
      const to = from + frameHeaderBytes + bytes.readUIntBE(from, 3);
      if (to > bytes.length) return;
      this.#next = to;
      const type = bytes.readUInt8(from + 3);
      const isAck = type === frameType.settings && (bytes.readUInt8(from + 4) & flag.ack) !== 0;
      if (isAck) this.ack ??= { type, from, to };
      if (type === frameType.headers || type === frameType.ping) this.first ??= { type, from, to };
    }
  }
}

/** Modifies a HEADERS frame in place. */
function fixAuthority(frame: Buffer): void {
  const flags = frame[4] ?? 0;
  let at = frameHeaderBytes;
  if (flags & flag.padded) at += 1;
  if (flags & flag.priority) at += 5;
  const value = findAuthority(frame.subarray(at));
  if (!value) return;
  if (!value.isHuffman) {
    const scheme = /^https?:\/\//.exec(value.bytes.toString('latin1'))?.[0];
    if (scheme !== undefined) value.bytes.write('--', scheme.length - 2, 'latin1');
    return;
  }
  for (const scheme of schemes) {
    if (!startsWithBits(value.bytes, scheme + slash + slash)) continue;
    writeBits(value.bytes, scheme.length, dash + dash);
  }
}

// HPACK Huffman codes (RFC 7541, appendix B). The dash and the slash have the same length.
const slash = '011000';
const dash = '010110';
const [h, t, p, s, colon] = ['100111', '01001', '101011', '01000', '1011100'];
const schemes = [`${h}${t}${t}${p}${colon}`, `${h}${t}${t}${p}${s}${colon}`];

const bitAt = (bytes: Buffer, at: number): string =>
  ((bytes[at >> 3] ?? 0) >> (7 - (at & 7))) & 1 ? '1' : '0';

function startsWithBits(bytes: Buffer, bits: string): boolean {
  if (bytes.length * 8 < bits.length) return false;
  for (let at = 0; at < bits.length; at++) if (bits[at] !== bitAt(bytes, at)) return false;
  return true;
}

function writeBits(bytes: Buffer, from: number, bits: string): void {
  for (let i = 0; i < bits.length; i++) {
    const index = (from + i) >> 3;
    const mask = 0x80 >> ((from + i) & 7);
    const byte = bytes[index] ?? 0;
    bytes[index] = bits[i] === '1' ? byte | mask : byte & ~mask;
  }
}

interface HpackString {
  readonly isHuffman: boolean;
  readonly bytes: Buffer;
}

const authorityIndex = 1;

/** Finds the literal `:authority` value in a header block (RFC 7541 §6), if there is one. */
function findAuthority(block: Buffer): HpackString | undefined {
  const reader = new HpackReader(block);
  while (!reader.isDone) {
    const first = reader.peek();
    if (first & 0x80) {
      reader.integer(7); // Indexed header field.
    } else if ((first & 0xe0) === 0x20) {
      reader.integer(5); // Dynamic table size update.
    } else {
      const name = reader.integer(first & 0x40 ? 6 : 4);
      if (name === 0) reader.text();
      const value = reader.text();
      if (name === authorityIndex) return value;
    }
  }
  return undefined;
}

class HpackReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#at >= this.#bytes.length;
  }

  peek(): number {
    return this.#bytes[this.#at] ?? 0;
  }

  integer(prefixBits: number): number {
    const max = 2 ** prefixBits - 1;
    let value = this.#byte() & max;
    if (value < max) return value;
    for (let factor = 1; factor <= 2 ** 28; factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (!(byte & 0x80)) break;
    }
    return value;
  }

  text(): HpackString {
    const isHuffman = (this.peek() & 0x80) !== 0;
    const length = this.integer(7);
    const bytes = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return { isHuffman, bytes };
  }

  #byte(): number {
    return this.#bytes[this.#at++] ?? 0;
  }
}

export function read(socket: Duplex): Buffer | undefined {
  const chunk: unknown = socket.read();
  return Buffer.isBuffer(chunk) ? chunk : undefined;
}
