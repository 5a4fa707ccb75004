// Repairs the `:authority` header of every request on a connection. A repair of the first request
// would not last: each `grpc-timeout` takes space in HPACK's dynamic table, so a client sends the
// authority again after some dozens of calls.
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { wrappedStreamOf } from '../../runtime/net/socket-internals.ts';
import { frameHeaderBytes, frameType, preface, repairAuthority } from './http2-authority.ts';

/** The default SETTINGS_MAX_FRAME_SIZE. Node.js closes a connection that exceeds it. */
const maxPayloadBytes = 16_384;

type Done = (error?: Error | null) => void;

/** Stands between a socket and the HTTP/2 server, which otherwise reads the socket natively. */
export class AuthorityRepairStream extends Duplex {
  readonly socket: Duplex;
  /** The beginning of a frame header or of a HEADERS frame. */
  #incomplete: Buffer = Buffer.alloc(0);
  /** The bytes to pass on before the next frame starts. */
  #skipBytes = preface.length;

  constructor(socket: Duplex) {
    super();
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      const repaired = this.#repair(chunk);
      if (repaired.length > 0 && !this.push(repaired)) socket.pause();
    });
    socket.once('end', () => this.push(null));
    socket.once('close', () => this.destroy());
  }

  /** Returns the bytes that can be passed on. */
  #repair(chunk: Buffer): Buffer {
    const bytes = this.#incomplete.length === 0 ? chunk : Buffer.concat([this.#incomplete, chunk]);
    let at = this.#skipBytes;
    while (at + frameHeaderBytes <= bytes.length) {
      const payloadBytes = bytes.readUIntBE(at, 3);
      const end = at + frameHeaderBytes + payloadBytes;
      if (bytes[at + 3] === frameType.headers && payloadBytes <= maxPayloadBytes) {
        if (end > bytes.length) break;
        repairAuthority(bytes.subarray(at, end));
      }
      at = end;
    }
    this.#skipBytes = Math.max(0, at - bytes.length);
    // The copy lets the rest of the chunk be freed.
    this.#incomplete = Buffer.from(bytes.subarray(at));
    return bytes.subarray(0, at);
  }

  override _read(): void {
    this.socket.resume();
  }

  override _writev(writes: { chunk: Buffer }[], done: Done): void {
    this.socket.write(Buffer.concat(writes.map(({ chunk }) => chunk)), done);
  }

  override _final(done: Done): void {
    this.socket.end(done);
  }

  /** The error is dropped, because the session treats a closed connection the same way. */
  override _destroy(_error: Error | null, done: Done): void {
    this.socket.destroy();
    done();
  }
}

/** Returns the TCP or TLS socket behind the socket of an HTTP/2 session. */
export function clientSocketOf(socket: Socket): Duplex {
  const stream = wrappedStreamOf(socket);
  return stream instanceof AuthorityRepairStream ? stream.socket : socket;
}
