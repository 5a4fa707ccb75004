// Reads the first frames of a connection before Node's HTTP/2 server sees it. If the first request
// has a valid `:authority`, the connection needs no AuthorityRepairStream, which costs CPU time.
import type { Duplex } from 'node:stream';
import type { Clock } from '../../runtime/time/clock.ts';
import {
  findInvalidAuthority,
  flag,
  frameHeaderBytes,
  frameType,
  preface,
} from './http2-authority.ts';

/** An empty SETTINGS frame. Clients wait for the server's settings before their first request. */
const emptySettings = Buffer.from([0, 0, 0, frameType.settings, 0, 0, 0, 0, 0]);
/** A connection that sends no request for this long is handed over without one. */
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
  ready: (mayNeedRepair: boolean) => void,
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
    const mayNeedRepair =
      first?.type !== frameType.headers ||
      findInvalidAuthority(bytes.subarray(first.from, first.to)) !== undefined;
    socket.unshift(Buffer.concat([bytes.subarray(0, ack.from), bytes.subarray(ack.to)]));
    ready(mayNeedRepair);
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

export function read(socket: Duplex): Buffer | undefined {
  const chunk: unknown = socket.read();
  return Buffer.isBuffer(chunk) ? chunk : undefined;
}
